//! Files as Windows and spreadsheets save them. Reading changes no name.

use why::Report;

use super::logs_of_files;
use super::pasted::read;

/// Returns the rows of cluster.log in which a resource fails for good.
fn failure(resource: &str) -> String {
    let changes = [
        "Online-->ProcessingFailure",
        "ProcessingFailure-->[WaitingToTerminate to Failed]",
        "[Terminating to Failed]-->Failed",
    ];
    let row = |(second, change)| {
        format!(
            "00000a1c.00000b2c::2024/03/05-10:00:0{second}.000 INFO  [RCM] \
             TransitionToState({resource}) {change}.\n"
        )
    };
    (0..).zip(changes).map(row).collect()
}

#[test]
fn logs_and_listings_get_one_code_page_in_any_order() {
    let texts = [
        "Name,OwnerNode,State\nCluster Group,n1,Online\nУчёт,n1,Failed\n",
        "Name,State\nn1,Up\nn2,Up\n",
        &failure("Бухгалтерия"),
        "Name,State,Role\nlan,Up,ClusterAndClient\n",
        "Name,State,OwnerGroup,ResourceType\nCloud Witness,Online,Cluster Group,Cloud Witness\n\
         Бухгалтерия,Failed,Учёт,Generic Service\n",
    ];
    let saved = |(number, text): (u32, &str)| {
        let (bytes, ..) = encoding_rs::WINDOWS_1251.encode(text);
        (format!("file{number}"), bytes.into_owned())
    };
    let mut files = Vec::from_iter((0..).zip(texts).map(saved));
    for _ in 0..files.len() {
        files.rotate_left(1);
        let mut logs = logs_of_files(&files);
        let cluster = why::listed_cluster(&mut logs);
        let printed = format!("{:400}", Report::of(&logs, cluster.as_ref()));
        assert!(
            printed.contains("Start-ClusterGroup -Name 'Учёт'"),
            "{printed}"
        );
    }
}

#[test]
fn an_unreadable_date_is_quoted() {
    let source = "Microsoft-Windows-FailoverClustering";
    let message = "Cluster node 'n2' was removed from the active failover cluster membership.";
    for date in ["45366.41667", "15. März 2024"] {
        for text in [
            format!("Level,Date and Time,Source,Event ID\nCritical,{date},{source},1135,{message}"),
            format!("\nSource: {source}\nDate: {date}\nEvent ID: 1135\nDescription: {message}"),
        ] {
            let notes = read(text).notes.concat();
            assert!(notes.contains(&format!("log:2: `{date}`")), "{notes}");
            assert!(!notes.contains("no times"), "{notes}");
        }
    }
}

#[test]
fn a_name_is_read_as_it_was_written() {
    let event = |name| {
        format!(
            "Date: 2024-03-05 10:00:00\nEvent ID: 1069\nDescription: Cluster resource ‘{name}’ of \
             type ‘Physical Disk’ in clustered role ‘web’ failed."
        )
    };
    for name in [
        "Disque d’archives",
        "SQL  Data",
        "共有\u{3000}1",
        "Disk\u{a0}1",
        "a\u{200c}b",
    ] {
        for text in [failure(name), event(name)] {
            let logs = logs_of_files(&[("log".to_owned(), text.into())]);
            assert_eq!(logs.facts[0].subject.as_deref(), Some(name));
        }
        let printed = format!("{:400}", read(failure(name)));
        let command = format!("Start-ClusterResource -Name '{}'", name.replace('’', "’’"));
        assert!(printed.contains(&command), "{printed}");
    }
}
