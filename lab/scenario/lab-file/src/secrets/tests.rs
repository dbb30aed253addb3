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

#[test]
fn a_secret_is_masked_however_it_is_quoted() {
    let masks = redacted(LAB).masks;
    for form in [
        r#"Tr0ub"4<d>'or&"#,
        r#"Tr0ub\"4\u003cd>'or&"#,
        "Tr0ub&quot;4&lt;d&gt;&apos;or&amp;",
        "Tr0ub&#34;4&#60;d&#62;&#39;or&#38;",
        "second/line+2",
    ] {
        assert_eq!(
            masks.hide(&format!("-p{form}.")),
            format!("-p{}.", "x".repeat(form.len()))
        );
    }
    let wide = |it: &str| Vec::from_iter(it.encode_utf16().flat_map(u16::to_le_bytes));
    assert_eq!(
        masks.hide_bytes(&wide("(sesame-open)")),
        wide("(xxxxxxxxxxx)")
    );
}

#[test]
fn a_common_password_changes_no_result() {
    let mut masks = Masks::default();
    masks.add(
        [
            "pass", "passed", "verdict", "true", "postgres", "123456", "aB3d",
        ],
        "postgres",
    );
    let pad = "A".repeat(30);
    let report = format!(
        r#"{{"verdict": "passed", "postgres": true, "at": 0.123456, "d": "{pad}aB3d{pad}"}}"#
    );
    assert_eq!(masks.hide(&report), report);
    assert_eq!(masks.hide("-pverdict, 123456"), "-pxxxxxxx, xxxxxx");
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
