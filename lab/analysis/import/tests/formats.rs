//! One cluster in the forms in which people have it, and input that has to be refused.

use import::{Input, Model, Problem};

const TABLES: &str = "\
PS C:\\> Get-ClusterNode

Name State Type
---- ----- ----
oak  Up    Node
elm  Down  Node

PS C:\\> Get-ClusterNetwork

Name State             Role
---- -----             ----
lan     Up ClusterAndClient

PS C:\\> Get-ClusterGroup

Name          OwnerNode State
----          --------- -----
Cluster Group oak       Online
Main Ledger   oak       Online

PS C:\\> Get-ClusterResource

Name               State  OwnerGroup    ResourceType
----               -----  ----------    ------------
File Share Witness Online Cluster Group File Share Witness
books              Online Main Ledger   Generic Application
";

fn lab_of(files: &[Vec<u8>]) -> Result<String, Problem> {
    let input = |bytes: &Vec<u8>| Input {
        name: "in".to_owned(),
        bytes: bytes.clone(),
    };
    let listed = import::read(&files.iter().map(input).collect::<Vec<_>>())?;
    let lab = Model::of(&listed, None).lab_file(None)?;
    Ok(lab
        .lines()
        .filter(|it| !it.starts_with('#'))
        .collect::<Vec<_>>()
        .join("\n"))
}

#[track_caller]
fn assert_same(files: &[&str]) {
    let files: Vec<Vec<u8>> = files.iter().map(|it| it.as_bytes().to_vec()).collect();
    assert_eq!(lab_of(&files), lab_of(&[TABLES.into()]));
}

#[track_caller]
fn assert_refused(text: &str, line: usize, words: &str) {
    let problem = lab_of(&[text.into()]).unwrap_err();
    assert!(
        problem.place.starts_with(&format!("in:{line}:")) && problem.message.contains(words),
        "{problem}"
    );
}

#[test]
fn the_quorum_listing_names_the_cluster() {
    let quorum = "Cluster QuorumResource\n------- --------------\nGROVE   File Share Witness\n";
    let lab = lab_of(&[TABLES.into(), quorum.into()]).unwrap();
    assert!(lab.contains("name: GROVE"), "{lab}");
}

#[test]
fn tables_as_they_are_pasted_give_one_lab() {
    let lines = |change: fn(&str) -> String| TABLES.lines().map(change).collect::<String>();
    assert_same(&[&TABLES.replace('\n', "\r\n")]);
    assert_same(&[&TABLES.repeat(2)]);
    assert_same(&[&TABLES.replace(' ', "\u{a0}")]);
    assert_same(&[&TABLES.replace("\n\n", "\n")]);
    assert_same(&[&TABLES.replace("PS C:", "[oak]: PS C:")]);
    assert_same(&[&TABLES.replace("elm  Down", "\nelm  Down")]);
    assert_same(&[&TABLES.replace(
        "elm  Down",
        "WARNING: slow\nName State Type\n---- ----- ----\nelm  Down",
    )]);
    assert_same(&[&lines(|it| format!("{it}\n\n"))]);
    assert_same(&[&lines(|it| format!("    {it}   \n"))]);
    assert_same(&[&lines(|it| format!("\u{1b}[32;1m{it}\u{1b}[0m\n"))]);
    assert_same(&[&lines(|it| {
        if it.starts_with("PS") {
            "\n".into()
        } else {
            format!("{it}\n")
        }
    })]);
    assert_same(&[&format!(
        "PS> Get-VM\n\nName State\n---- -----\nweb  Running\n\n{TABLES}"
    )]);
    let utf16: Vec<u8> = format!("\u{feff}{TABLES}")
        .encode_utf16()
        .flat_map(u16::to_le_bytes)
        .collect();
    assert_eq!(lab_of(&[utf16]), lab_of(&[TABLES.into()]));
}

#[test]
fn cut_and_wrapped_cells_are_put_together() {
    let row = "books              Online Main Ledger   Generic Application";
    assert_same(&[&TABLES.replace(row, "books              Online Main Led...   Generic Appl…")]);
    let wrapped = concat!(
        "books              Online Main          Generic\n",
        "                          Ledger        Application"
    );
    assert_same(&[&TABLES.replace(row, wrapped)]);
}

#[test]
fn csv_json_and_clixml_give_the_same_lab() {
    let nodes = "#TYPE Microsoft.FailoverClusters.PowerShell.ClusterNode\n\
                 \"Name\",\"State\"\n\"oak\",\"Up\"\n\"elm\",\"Down\"\n";
    let networks = "sep=;\nName;State;Role\nlan;Up;ClusterAndClient\n;;\n";
    let groups = r#"[{"Name":"Cluster Group","OwnerNode":{"Name":"oak","State":0},"State":0},
        {"Name":"Main Ledger","OwnerNode":"oak","State":{"value":0,"Value":"Online"}}]"#;
    let resource = |name: &str, group: &str, kind: &str| {
        format!(
            r#"<Obj><Props><S N="Name">{name}</S><Obj N="State"><ToString>Online</ToString>
            <I32>2</I32></Obj><S N="OwnerGroup">{group}</S>
            <Obj N="ResourceType"><Props><S N="Name">{kind}</S></Props></Obj></Props></Obj>"#
        )
    };
    let witness = resource(
        "File Share Witness",
        "Cluster_x0020_Group",
        "File Share Witness",
    );
    let resources = format!(
        "<Objs>{witness}{}</Objs>",
        resource("books", "Main&#32;Ledger", "Generic Application")
    );
    assert_same(&[nodes, networks, groups, &resources]);
}

#[test]
fn ambiguous_input_is_refused_at_its_line() {
    let cut = include_str!("../../../../fixtures/listings/cut-groups.txt");
    assert_refused(cut, 34, "the window was too narrow");
    let cut = "\"Name\",\"State\"\r\n\"oak\",\"Up\"\r\n\"elm\",\"Do";
    assert_refused(cut, 3, "ends inside a quoted value");
    let last = "journal            Online Main Ledger   Generic Service";
    for length in 1..last.find("Generic").unwrap() {
        assert_refused(&format!("{TABLES}{}", &last[..length]), 27, "cut off");
    }
    assert_same(&[TABLES.trim_end()]);
    assert_refused(
        &TABLES.replace("Generic Application", "Generic S…"),
        26,
        "too narrow to tell the type",
    );
    assert_refused(
        &TABLES.replace("elm  Down ", "elm  Aus  "),
        6,
        "`Aus` is not a state",
    );
    assert_refused(
        &TABLES.replace("Ledger   oak", "Ledger   ash"),
        19,
        "the node `ash` is not listed",
    );
    assert_refused(
        &format!("{TABLES}{}", TABLES.replace("Down", "Up  ")),
        32,
        "State is Up here, and Down in in:6",
    );
    let owners = "\nClusterObject OwnerNodes\n------------- ----------\nbooks         {oak...}\n";
    assert_refused(
        &format!("{TABLES}{owners}"),
        30,
        "OwnerNodes is not complete",
    );
    assert_refused(
        "[{\"Name\": \"oak\",\n \"State\": }]",
        2,
        "JSON cannot be read",
    );
    assert_refused(
        &format!("<Objs>\n{}", "<Obj>".repeat(100_000)),
        2,
        "nested too deeply",
    );
    assert_refused("{\"looksalive\": 7}", 1, "version 7");
}

#[test]
fn damaged_listings_give_a_lab_or_a_message_about_the_input() {
    let listing = include_bytes!("../../../../fixtures/listings/two-subnets.txt");
    let pieces = [
        "", " ", "\n", "…", "...", "{", "${x}", "\"", "--", "日本", "all", ":", "/", "\u{1b}[",
        "0", "\t",
    ];
    let mut rng = base::Rng::new(1, 0);
    for _ in 0..test_depth::choose(100, 1_500) {
        let mut bytes = listing.to_vec();
        for _ in 0..rng.between(1, 3) {
            let at = usize::try_from(rng.below(bytes.len() as u64 - 8)).unwrap();
            let piece = rng.pick(&pieces).unwrap();
            bytes.splice(
                at..at + piece.chars().count() * usize::from(rng.below(4) > 0),
                piece.bytes(),
            );
        }
        if let Err(problem) = lab_of(std::slice::from_ref(&bytes)) {
            assert!(problem.place.starts_with("in"), "{problem}");
        }
    }
}

#[test]
fn utf16_without_a_mark_is_refused_with_that_cause() {
    let unmarked = TABLES.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let problem = lab_of(&[unmarked]).unwrap_err();
    assert!(problem.hint.contains("UTF-16 without its byte order mark"));
}

const SHEETS: [&str; 4] = [
    "Name,State\noak,Up\nelm,Down\n",
    "Name,State,Role\nlan,Up,ClusterAndClient\n",
    "Name,Owner Node,State\nCluster Group,oak,Online\n\nMain Ledger,oak,Online\n",
    "Name,State,Owner Group,Resource Type\n\
     File Share Witness,Online,Cluster Group,File Share Witness\n\
     books,Online,Main Ledger,Generic Application\n",
];

#[test]
fn a_title_a_separator_and_spaces_in_headings_change_neither_lab_nor_notes() {
    let notes = |sheets: &[String]| {
        let input = |sheet: &String| Input {
            name: "in".to_owned(),
            bytes: sheet.clone().into(),
        };
        let listed = import::read(&Vec::from_iter(sheets.iter().map(input))).unwrap();
        listed.notes.all().count()
    };
    let titles = [
        "",
        "Cluster inventory\n",
        "Inventory,,\n,,\n",
        "Inventory, March\n\nby Ann\n",
    ];
    for title in titles {
        for separator in [",", ";", "\t", "|"] {
            let sheets = SHEETS.map(|sheet| format!("{title}{}", sheet.replace(',', separator)));
            assert_same(&sheets.each_ref().map(String::as_str));
            assert_eq!(
                notes(&sheets),
                notes(&SHEETS.map(String::from)),
                "{sheets:?}"
            );
        }
    }
}

#[test]
fn tables_below_one_title_are_all_read() {
    let sheets = SHEETS.map(|sheet| sheet.replace("\n\n", "\n")).join("\n");
    assert_same(&[&format!("Inventory\n{sheets}")]);
    assert_same(&[&format!("Inventory\n{}", sheets.replace(',', "\t"))]);
}

#[test]
fn a_no_break_space_inside_a_name_stays() {
    let bytes = TABLES.replace("Main Ledger", "Main\u{a0}Ledger").into();
    let listed = import::read(&[Input {
        name: "in".to_owned(),
        bytes,
    }])
    .unwrap();
    let mut groups = listed.snapshot.groups.iter();
    assert!(groups.any(|group| group.name == "Main\u{a0}Ledger"));
}

#[test]
fn a_calculated_column_does_not_hide_its_command() {
    let table = "\n\nName State  OwnerNode\n---- -----  ---------\nData Online oak\n";
    let lab = |command: &str| lab_of(&[format!("{TABLES}\nPS C:\\> {command}{table}").into()]);
    let calculated = "Get-ClusterSharedVolume | ft Name,State,@{n='OwnerNode';e={$_.OwnerNode}}";
    assert_eq!(lab(calculated), lab("Get-ClusterSharedVolume"));
    assert_ne!(lab(calculated), lab("Get-ClusterGroup"));
}

#[test]
fn a_question_is_a_clause() {
    use import::Fact::{
        ClusterSettings, QuorumModel, RestartPolicy, RoleSettings, Tiers, VirtualDisks,
    };
    for fact in [
        ClusterSettings,
        QuorumModel,
        RestartPolicy,
        RoleSettings,
        Tiers,
        VirtualDisks,
    ] {
        assert!(fact.question().ends_with(" has"), "{fact:?}");
    }
}

#[test]
fn half_a_zip_is_to_be_copied_again() {
    let half = std::io::Cursor::new([&b"PK\x03\x04"[..], &[0; 100]].concat());
    let problem = import::unzip("half.zip", half).err().unwrap();
    assert!(
        problem.message.ends_with("incomplete or damaged"),
        "{problem}"
    );
    assert_eq!(problem.hint, "copy it again");
}

#[test]
fn a_cluster_with_too_many_roles_is_refused_by_that_limit() {
    let roles = (0..8_192).map(|number| format!("g{number},oak,Online\n"));
    let more = format!("Name,OwnerNode,State\n{}", String::from_iter(roles));
    let problem = lab_of(&[TABLES.into(), more.into()]).unwrap_err();
    assert!(problem.message.contains("at most 8192 roles"), "{problem}");
}

#[test]
fn input_that_would_fill_the_memory_is_refused_by_its_limit() {
    let values = "more than 5000000 values";
    let long = "x".repeat(500_000);
    let repeated = "<Ref RefId=\"1\"/>".repeat(700);
    let object = format!("<Obj RefId=\"1\"><MS><S N=\"{long}\"/></MS></Obj>");
    for (text, limit) in test_depth::sample(
        3,
        [
            (format!("[{{\"a\":[{}1]}}]", "1,".repeat(5_000_000)), values),
            (format!("<Objs>{object}{repeated}</Objs>"), values),
            (format!("Name,{long}\n{}", "a,b\n".repeat(700)), values),
            (format!("{}\n", long.repeat(3)), "more than 1 MiB"),
            ("{\"looksalive\":6}".repeat(60_000), "1000000 objects"),
        ],
    ) {
        let problem = lab_of(&[text.into()]).unwrap_err();
        assert!(problem.message.contains(limit), "{problem}");
    }
}

#[test]
fn a_cluster_with_too_many_properties_is_refused_by_that_limit() {
    let roles = (0..200).map(|number| format!("g{number},oak,Online,1\n"));
    let long = "x".repeat(500_000);
    let roles = String::from_iter(roles);
    let more = format!("Name,OwnerNode,State,{long}\n{roles}");
    let problem = lab_of(&[TABLES.into(), more.into()]).unwrap_err();
    assert!(problem.message.contains("1500000 values"), "{problem}");
}

#[test]
fn the_services_of_a_large_cluster_are_written_once() {
    let nodes = (0..50).map(|number| format!("n{number},Up,Node\n"));
    let services = (0..200).map(|number| format!("s{number},Online,Main Ledger,Generic Service\n"));
    let nodes = format!("Name,State,Type\n{}", String::from_iter(nodes));
    let services = format!(
        "Name,State,OwnerGroup,ResourceType\n{}",
        String::from_iter(services)
    );
    let lab = lab_of(&[TABLES.into(), nodes.into(), services.into()]).unwrap();
    assert_eq!(lab.matches("sleep 31536000").count(), 200);
}
