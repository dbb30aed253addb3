use super::*;

const LAB: &str = r#"lab: 6
name: secrets
vars:
  db_password: { default: "Tr0ub\"4<d>'or&" }  # was Tr0ub"4<d>'or&
  login: { default: sesame-open }
  token_wait: { default: 5s, type: duration }
  region: { default: north-1 }
networks: { lan: { subnet: 10.0.0.0/24 } }
defaults:
  networks: [lan]
  env:
    PGPASSWORD: &short pw
    API_TOKEN: "${var.login}"
    TLS_KEY: |
      first/line+1
      second/line+2
    POSTGRES_PASSWORD: postgres
    SAME_SECRET: *short
    PASSWORD_FILE: /run/password
nodes: { postgres: {} }
directory: { ad: { domain: corp.example, users: { anna: Dom.85ee } } }
cluster: { name: CLU, address: 10.0.0.100 }
scenario:
  - { do: exec, node: postgres, command: "psql -U sa -P 'Hunter.22'" }
  - expect:
      exec: >
        X=1 curl
        https://me:plainword@db/
      node: postgres
"#;

#[test]
fn a_name_says_whether_its_value_is_secret() {
    for name in [
        "PGPASSWORD",
        "db-pass",
        "apiKey",
        "SECRET_KEY_BASE",
        "MYSQL_PWD",
        "token2",
        "pw",
    ] {
        assert!(is_secret(name), "{name}");
    }
    for name in [
        "PATH",
        "bypass",
        "PASSWORD_FILE",
        "KEYBOARD",
        "token_ttl",
        "passes",
        "",
    ] {
        assert!(!is_secret(name), "{name}");
    }
}

#[test]
fn a_lab_without_its_secrets_is_valid_and_keeps_its_lines() {
    for lab in [LAB.to_owned(), LAB.replace('\n', "\r\n")] {
        let text = redacted(&lab).text;
        for secret in [
            "Tr0ub",
            "Dom.85",
            "sesame",
            " pw",
            "line+",
            "PASSWORD: postgres",
        ] {
            assert!(!text.contains(secret), "{secret}: {text}");
        }
        for public in [
            "north-1",
            "5s",
            "{ postgres: {} }",
            "/run/password",
            "${var.login}",
        ] {
            assert!(text.contains(public), "{public}: {text}");
        }
        assert_eq!(text.lines().count(), LAB.lines().count());
        let checked = crate::check("secrets", text.as_bytes());
        assert!(checked.is_good(), "{text}{:?}", checked.diagnostics);
    }
}

/// Returns the masks of a lab with one password.
fn masks_of(password: &str) -> Masks {
    let password = crate::write::quoted(password);
    let lab = format!("name: my-lab\nnodes: {{ 'node[1-3]': {{ env: {{ PW: {password} }} }} }}\n");
    Secrets::of_text(&lab).masks
}

#[test]
fn a_secret_is_masked_however_it_is_quoted() {
    let masks = redacted(LAB).masks;
    for (form, masked) in [
        (r#"Tr0ub"4<d>'or&"#, r#"xxxxx"xxxx'xxx"#),
        (r#"Tr0ub\"4\u003cd>'or&"#, r#"xxxxx\"xxxxxxxxx'xxx"#),
        (r#"Tr0ub\\\"4<d>'\''or&"#, r#"xxxxx\\\"xxxx'\''xxx"#),
        (
            "Tr0ub&quot;4&lt;d&gt;&apos;or&amp;",
            "xxxxx&quot;xxxxxxxxxx&apos;xxxxxxx",
        ),
        (
            "Tr0ub&#34;4&#60;d&#62;&#39;or&#38;",
            "xxxxx&#34;xxxxxxxxxxxx&#39;xxxxxxx",
        ),
        ("second/line+2", "xxxxxxxxxxxxx"),
        ("second%2Fline%2B2", "xxxxxxxxxxxxxxxxx"),
        ("second/li...", "xxxxxxxxx..."),
    ] {
        assert_eq!(masks.hide(&format!("-p{form} ")), format!("-p{masked} "));
    }
    assert_eq!(masks_of("<!a1>").hide("&lt;!a1&gt;"), "xxxxxxxxxxx");
    assert_eq!(masks_of("пароль").hide("пароль"), "xxxxxxxxxxxx");
    let wide = |it: &str| Vec::from_iter(it.encode_utf16().flat_map(u16::to_le_bytes));
    assert_eq!(
        masks.hide_bytes(&wide("(sesame-open)")),
        wide("(xxxxxxxxxxx)")
    );
}

#[test]
fn a_common_password_changes_no_result() {
    let pad = "A".repeat(30);
    let report = serde_json::json!({
        "verdict": "passed", "state": "Online", "name": "my-lab", "at": 0.123456, "good": true,
        "seeds": [654321, 12.625], "node": "node2", "data": format!("{pad}aB3d{pad}"),
        "verdict_at": null, "text": "a\nb1 \"c\"",
    });
    let passwords = r#"pass passed Online verdict true true, null 123456 654321 12.625 aB3d my-lab
        node2 1 e " ": "name" good:true 0.123456,"#;
    for password in passwords.split_whitespace() {
        for report in [format!("{report}"), format!("{report:#}")] {
            assert_eq!(masks_of(password).hide(&report), report, "{password}");
        }
    }
    let escaped = masks_of("anb1").hide(&report.to_string()).into_owned();
    assert!(serde_json::from_str::<serde_json::Value>(&escaped).is_ok());
    let markup = r#"<testcase classname="a" time="654321"></testcase>"#;
    for password in ["testcase", "classname", "654321"] {
        assert_eq!(masks_of(password).hide(markup), markup);
    }
    assert_eq!(masks_of("verdict").hide("-pverdict."), "-pxxxxxxx.");
    assert_eq!(masks_of("123456").hide("got 123456"), "got xxxxxx");
    let mut masks = masks_of("Freeze");
    masks.spare_words_of(&["do: freeze"]);
    assert_eq!(masks.hide("Freeze"), "Freeze");
}

#[test]
fn a_password_is_found_by_its_form() {
    for (text, password) in [
        ("postgres://app:§@db/app", "p@s:1"),
        ("postgres://app:§@db/@app", "p/s"),
        ("Password=§;Server=db", "two words"),
        ("redis://:§@db,other", "pw"),
        ("iscsi://lab%§@host/iqn/0", "chap-secret"),
        ("app:§@tcp(db)/app", "pw"),
        ("Server=db;User Id=sa;Password=§", "a,b&c"),
        ("Server=db; Password = § ;Encrypt=no", "two words"),
        ("Driver=x;PWD={§};UID=sa", "a;b"),
        ("tool \"Server=db;Pwd=§\" --fast", "pw"),
        ("jdbc:mysql://db:3306/a?user=b&password=§&ssl=1", "pw"),
        ("mount -o user=a,password=§,vers=3", "pw"),
        ("cd /; PGPASSWORD=§ psql; true", "pw"),
        ("sqlcmd -P § -Q x", "pw"),
        ("sqlcmd -U sa -P §", "1234"),
        ("sqlcmd -U sa -P§", "a.b"),
        ("sh -c 'sqlcmd -P \"§\"'", "two words"),
        ("sh -c 'sqlcmd -P §'", "pw"),
        ("(sqlcmd -P §); true", "$ecret1"),
        ("tool --password §; true", "pw"),
        ("tool --db-password='§'", "a b"),
        ("mysql -u root -p§", "pw!"),
        ("curl -u me:§ http://db", "pw"),
        ("psql -c \"create user a password '§'\"", "pw"),
        (r#"{"user":"a","password": "§"}"#, "pw"),
    ] {
        let with = text.replace('§', password);
        assert_eq!(without_passwords(&with, "§"), text);
    }
    for open in [
        "http://db:8080/a@b postgres:17@sha256:ab ssh://me@host",
        "mysql -P 3306 -p db; grep -P '^a'; iptables -P INPUT DROP",
        "sqlcmd -P $PW -P \"${PW}\" -P ${var.pw} -P $(cat pw) -P",
        "psql --no-password db --password -h db",
        "sort --key=2; postgres -c password_encryption=md5",
        "test $password == a; PASSWORD= tool; echo 'bad password ' ä",
    ] {
        assert_eq!(without_passwords(open, "§"), open);
    }
}

#[test]
fn a_weak_password_is_hidden_in_its_place_and_the_lab_stays_valid() {
    let lab = r#"lab: 6
name: weak
vars: { login: { default: Q1 }, url: { default: "db://a:Q2@b" }, port: { default: 3306 } }
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes:
  n1:
    networks: [lan]
    Env: { DSN: 'Server=db;Password=''Q3''', URL: "${var.url}", PW: Q4 }
    cmd: [tool, --password, Q5]
    exec: mysql -P ${var.port}
    ports: ["${var.port}"]
    # API_TOKEN: Q6.old
    build: { args: { NPM_TOKEN: Q7 } }
cluster: { name: CLU, address: 10.0.0.100 }
scenario:
  - { do: exec, node: n1, command: "sqlcmd -P ${var.login} \"Pwd=Q8\"" }
  - do: exec
    node: n1
    command: |
      true
      sqlcmd -P Q9
"#;
    let Redacted { text, masks } = redacted(lab);
    assert!(
        !text.contains('Q') && text.contains("-P ${var.login}"),
        "{text}"
    );
    assert_eq!(text.lines().count(), lab.lines().count());
    assert!(crate::check("weak", text.as_bytes()).is_good(), "{text}");
    assert_eq!(redacted(&text).text, text);
    assert_eq!(masks.hide("-P Q1, Q1, -P Q10"), "-P xx, Q1, -P Q10");
}

#[test]
fn the_errors_of_a_file_that_does_not_load_have_no_secret() {
    let long = format!("x: {{ PASSWORD: {}, a: \"b }}", "QQ.1".repeat(40));
    for line in [
        "nodes: { n1: { env: { PASSWORD: QQ }, netwroks: [] } }",
        "nodes: { n1: { enviroment: { PASSWORD: QQ } } }",
        "nodes: { n1: { env: [PASSWORD=QQ] } }",
        "nodes: { n1: { env: { PASSWORD: \"QQ }, a: b } }",
        "nodes: { n1: { env: { PASSWORD: @QQ,QQ } } }",
        "nodes:\n  n1:\n    env:\n      PASSWORD: QQ: QQ",
        "nodes:\n  n1:\n    env:\n      PASSWORD: *QQ",
        "nodes:\n  n1:\n    env:\n      PASSWORD: {QQ",
        "nodes:\n  n1:\n    env:\n      A: b\n      PASSWORD:QQ\n      C: d",
        "nodes:\n  n1:\n    env:\n      A: b\n      PASSWORD QQ\n      C: d",
        "nodes:\n  n1:\n    env:\n      URL: db://a:QQ@b: c",
        "nodes: { n1: { cmd: [tool, -P, QQ.1]] } }",
        "nodes: { n1: { env: { PASSWORD: 'a${QQ}' } } }",
        "vars: { db_password: QQ }",
        "vars: { db_password: { defualt: QQ } }",
        "vars: { db_password: { default: QQ, enum: [a] } }",
        "vars:\n  db_password:\n    default: %QQ",
        "vars: { a: { default: !QQ } }\nx: { env: { PW: \"${var.a}\" } }",
        "directory: { ad: { users: { anna: `QQ } } }",
        &long,
    ] {
        let part = format!("lab: 6\nname: a\n{line}\n");
        let files = [("a", "lab: 6\ninclude: b\n"), ("b", &part)];
        for name in ["a", "b"] {
            let shown = crate::render::render(&crate::check_among(name, &files), false);
            assert!(
                !shown.is_empty() && !shown.contains("QQ"),
                "{line}\n{shown}"
            );
        }
    }
}

#[test]
fn a_secret_of_the_wrong_type_is_not_quoted() {
    let lab = "lab: 6\nname: a\nvars: { token: { default: 1, type: int } }\n";
    let overrides = [("token".to_owned(), "Hunter.22".to_owned())].into();
    let checked = crate::check_with("a", lab.as_bytes(), &overrides);
    let shown = crate::render::render(&checked, false);
    assert!(shown.contains("found `xxxxxxxxx`"), "{shown}");
}

proptest::proptest! {
    #[test]
    fn no_text_upsets_the_search(
        parts in proptest::collection::vec(
            concat!(
                r"PASSWORD|-P|-u|curl|mysql|-p|-U|env|vars|\$\{var\.|a://|@tcp\(|",
                r#"[ \n=:;@,{}\[\]"'\\#%ä…a1]|[ =:]"#,
            ),
            0..24,
        ),
    ) {
        let text = parts.concat();
        let checked = crate::check("a", text.as_bytes());
        let _shown = crate::render::render(&checked, false);
        let _lab = redacted(&text);
        let json = serde_json::json!({ "a": [text, "b"] }).to_string();
        let masked = checked.secrets.masks.hide(&json);
        proptest::prop_assert_eq!(masked.len(), json.len());
        proptest::prop_assert!(serde_json::from_str::<serde_json::Value>(&masked).is_ok());
    }
}

#[test]
fn a_command_is_named_by_its_program() {
    for (line, program) in [
        ("sqlcmd -P x", "sqlcmd"),
        ("PGPASSWORD=x psql", "psql"),
        ("PGPASSWORD='x y' psql", "…"),
        (r"& 'C:\bin\tool.exe' x", r"C:\bin\tool.exe"),
        ("(echo;x)", "echo"),
    ] {
        assert_eq!(program_of(line), program);
    }
    let step = "{ do: exec, node: n1, command: \"tool -P x\", undo: y";
    assert_eq!(
        cut_at_arguments(step),
        "{ do: exec, node: n1, command: tool …"
    );
    assert_eq!(cut_at_arguments("do: move, role: db"), "do: move, role: db");
    let Redacted { text, masks } = without_arguments(LAB);
    assert!(text.contains("psql …") && text.contains("curl …"), "{text}");
    assert!(
        !text.contains("Hunter") && !text.contains("plainword"),
        "{text}"
    );
    assert_eq!(text.lines().count(), LAB.lines().count());
    assert_eq!(masks.hide("near Hunter.22"), "near xxxxxxxxx");
}
