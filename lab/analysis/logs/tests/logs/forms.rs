use logs::{FACTS_MAX, Kind, is_log};

use super::{REMOVED, lines, read, read_with};

const XML: &str = "<Event xmlns='x'><System><Provider Name='Microsoft-Windows-FailoverClustering'/>\
    <EventID>1135</EventID><TimeCreated SystemTime='2024-03-25T14:05:09.000000000Z'/>\
    <Computer>n1.corp.example</Computer></System>\
    <EventData><Data Name='NodeName'>n2</Data></EventData></Event>";

/// Event 1135 as people have it. `TEXT` is its message, and `SOURCE` its provider.
const FORMS: &[&str] = &[
    "[System] 00000a10.00000b24::2024/03/25-14:05:09.000 DBG   TEXT",
    "  812 00000a10.00000b24::2024/03/25-14:05:09.000 ERR TEXT",
    "> n1_cluster.log:812:a10.b24::2024/03/25-14:05:09.000 TEXT",
    "Log Name:      System\nSource:        SOURCE\nDate:          \u{200e}3/25/2024 2:05:09 PM\n\
     Event ID:      1135\nLevel:         Critical\nComputer:      n1\nDescription:\nTEXT\n\nMore \
     advice.",
    "Event ID: 1135\n\nDate: 25.03.2024 14:05:09\n\nDescription: TEXT",
    "Protokollname: System\nQuelle: SOURCE\nDatum: 25.03.2024 14:05:09\nEreignis-ID: 1135\n\
     Beschreibung:\nDer Knoten 'n2' fehlt.",
    "Event Type: Warning\nEvent Source: ClusSvc\nEvent ID: 1135\nDate: 3/25/2024\nTime: 2:05:09 \
     PM\n\
     Description:\nCluster node n2 was removed from the active list.",
    "Event[0]:\n  Log Name: System\n  Source: SOURCE\n  Date: 2024-03-25T14:05:09.000\n  \
     Event ID: 1135\n  Description: \nTEXT",
    "TimeCreated  : 3/25/2024 2:05:09 PM\nProviderName : SOURCE\nId           : 1135\n\
     Message      : The node 'n2' was removed\n               from the active membership.",
    "Level,Date and Time,Source,Event ID,Task Category\n\
     Critical,3/25/2024 2:05:09 PM,SOURCE,1135,Node Mgr,\"TEXT\n\nMore, and \"\"more\"\".\"",
    "Level,Date and Time,Source,Event ID,Task Category,\n\
     Critical,3/25/2024 2:05:09 PM,SOURCE,1135,Node Mgr,TEXT",
    "Level\tDate and Time\tSource\tEvent ID\tTask Category\nCritical\t25/03/2024 \
     14:05:09\tSOURCE\t1135\tNode Mgr\tTEXT",
    "#TYPE System.Diagnostics.Eventing.Reader.EventLogRecord\n\
     \"Message\";\"Id\";\"Level\";\"ProviderName\";\"TimeCreated\"\n\
     \"TEXT\";\"1135\";\"1\";\"SOURCE\";\"25.03.2024 14:05:09\"",
    "   ProviderName: SOURCE\n\nTimeCreated    Id LevelDisplayName Message\n-----------    -- \
     ---------------- -------\n\
     3/25/2024 2:05:09 PM 1135 Critical The node 'n2' was remo...",
    "Critical   3/25/2024 2:05:09 PM   SOURCE   1135   Node Mgr   TEXT",
    "3/25/2024,2:05:09 PM,Critical,n1.corp.example,1135,SOURCE,Node Mgr,TEXT",
    XML,
];

fn text_of(form: &str) -> String {
    let text = form.replace(
        "TEXT",
        "The node 'n2' was removed from the active membership.",
    );
    text.replace("SOURCE", "Microsoft-Windows-FailoverClustering")
}

fn utf16(text: &str, to_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    text.encode_utf16().flat_map(to_bytes).collect()
}

#[test]
fn every_form_of_an_event_is_the_same_fact_in_every_encoding() {
    for form in FORMS {
        let text = text_of(form);
        let marked = format!("\u{feff}{}\r\n", text.replace('\n', "\r\n"));
        let saved = [
            text.clone().into_bytes(),
            text.replace('\n', "\r").into_bytes(),
            marked.clone().into_bytes(),
            utf16(&marked, u16::to_le_bytes),
            utf16(&marked, u16::to_be_bytes),
        ];
        for bytes in saved {
            let logs = read(&bytes);
            assert_eq!(lines(&logs), [REMOVED], "{text}");
            assert_eq!(
                (logs.files[0].rows, logs.files[0].not_understood),
                (1, 0),
                "{text}"
            );
            assert_eq!(logs.facts[0].event, Some(1135));
        }
    }
}

#[test]
fn utf16_without_a_mark_is_named_as_the_cause() {
    let logs = read(utf16(&text_of(FORMS[0]), u16::to_le_bytes));
    assert!(logs.is_empty() && logs.others.is_empty());
    assert!(logs.notes[0].contains("UTF-16 without its byte order mark"));
}

#[test]
fn a_table_of_events_may_have_a_title_and_any_separator() {
    let table = "Events of March\nLevel,Date and Time,Source,Event ID,Task Category\n\
        Critical,2024-03-25 14:05:09,SOURCE,1135,Node Mgr,\
        Cluster node 'n2' was removed from the active failover cluster membership.\n";
    for separator in [",", ";", "\t", "|"] {
        let logs = read(text_of(table).replace(',', separator));
        assert_eq!(lines(&logs), [REMOVED], "{separator}");
    }
}

#[test]
fn a_copied_event_is_one_fact_with_the_time_of_its_xml() {
    let copied = text_of(FORMS[3]).replace("2:05:09", "6:05:09");
    let logs = read(format!(
        "{copied}\nEvent Xml:\n{}",
        XML.replace("><", ">\n  <")
    ));
    assert_eq!(
        (lines(&logs), logs.is_utc),
        (vec![REMOVED.to_owned()], true)
    );
    assert_eq!(logs.facts[0].node.as_deref(), Some("n1"));
}

#[test]
fn xml_in_one_long_line_loses_no_event() {
    let logs = read(format!(
        "<?xml version=\"1.0\"?><Events>{}</Events>",
        XML.repeat(3_000)
    ));
    assert_eq!((logs.facts.len(), logs.files[0].not_understood), (3_000, 0));
}

#[test]
fn get_eventlog_has_the_number_in_its_instance_id_and_no_year() {
    let logs = read(
        "   Index Time          EntryType   Source                 InstanceID Message\n\
         13820 Jan 17 19:16  Error       Microsoft-Windows...         1135 Cluster node 'n2' was \
         rem...\n\
         13819 Jan 17 19:15  Information Service Control M...   1073748860 The SQL Server (A) \
         service entered the stopped state.\n\
         13818 Jan 17 19:14  Error       Microsoft-Windows...         1135 Something else has \
         this number.",
    );
    let known = lines(&logs).into_iter();
    let wanted = [
        "01-17 19:14:00.000 \"Something else has this number\"",
        "01-17 19:15:00.000 the service SQL Server (A) is stopped",
        "01-17 19:16:00.000 a node is removed from the membership: n2",
    ];
    assert_eq!(Vec::from_iter(known), wanted);
    assert_eq!(logs.files[0].errors_not_understood, 1);
}

#[test]
fn the_number_of_another_provider_and_stock_text_are_no_facts() {
    let other = read("Error 3/25/2024 2:05:09 PM Schannel 1135 None It has failed.");
    assert_eq!(other.facts[0].kind, Kind::OtherError);
    let advice = "Source: SOURCE\nEvent ID: 1177\nDescription: Perhaps network 'x' is down.";
    assert_eq!(read(text_of(advice)).facts[0].kind, Kind::QuorumLost);
}

#[test]
fn tables_tie_numbers_addresses_and_resources_to_names() {
    let logs = read(
        "[=== Cluster ===]\nCurrent node: name (oak) id (2)\n\n\
         [=== Resources ===]\nObjectId,ObjectName,resourceType\nr1,\"Disk, big\",Physical Disk\n\n\
         [=== Groups ===]\nObjectId,ObjectName,resources\ng1,files,r1 r2\n\n\
         [=== Nodes ===]\nName,Id,NodeNumber\nelm,x,1\n\n\
         [=== Network Interfaces ===]\nName,NodeId,Address\ne,x,10.0.0.1\n\n[=== Cluster Logs \
         ===]\n\
         0a10.0b24::2024/03/25-14:05:09.000 INFO  [IM] Marking Route from 10.0.0.2:~3343~ to \
         10.0.0.1:~3343~ as down\n\
         0a10.0b24::2024/03/25-14:05:19.000 WARN  [RHS] Resource Disk, big IsAlive has indicated \
         failure.\n\
         0a10.0b24::2024/03/25-14:05:20.000 INFO  [RCM] TransitionToState(IP (a) b) \
         Online-->Failed.\n\
         0c00.0b24::2024/03/25-14:07:20.000 INFO  [CORE] a new process",
    );
    let values = |fact: &logs::Fact| {
        [&fact.node, &fact.subject, &fact.role]
            .map(|it| it.as_deref().unwrap_or("-"))
            .join("|")
    };
    let wanted = [
        "oak|elm|-",
        "oak|Disk, big|files",
        "oak|IP (a) b|-",
        "oak|-|-",
    ];
    assert_eq!(Vec::from_iter(logs.facts.iter().map(values)), wanted);
    assert_eq!(logs.facts[3].kind, Kind::ServiceRestarted);
}

#[test]
fn only_numbers_are_a_list_of_nodes_and_a_name_may_have_spaces() {
    let rows = "0a10.0b24::2024/03/25-14:05:09.000 INFO  [CORE] New View is <ViewChanged \
                joiners=() downers=(2 3) newView=1(1)\n\
                0a10.0b24::2024/03/25-14:06:09.000 INFO  [NODE] Connection to Node SQL B is broken";
    for (file, writer) in [
        ("Copy of n1_cluster.log", Some("Copy of n1")),
        ("n1 (2)_cluster.log", Some("n1")),
        ("_cluster.log", None),
    ] {
        let logs = read_with(&[(file, rows.as_bytes())], logs::Options::default());
        let subjects = Vec::from_iter(logs.facts.iter().map(|fact| fact.subject.as_deref()));
        assert_eq!(subjects, [Some("node 2, node 3"), Some("SQL B")]);
        assert_eq!(logs.facts[0].node.as_deref(), writer);
        assert_eq!(logs.nodes.len(), 1 + usize::from(writer.is_some()));
    }
}

#[test]
fn a_listing_is_no_log_and_is_handed_on() {
    let listing = "Name : n1\nId   : 1\nState : Up\n\nName : n2\nId   : 2\nState : Up\n";
    let logs = read(listing);
    assert!(logs.is_empty() && !is_log(listing.as_bytes()) && is_log(XML.as_bytes()));
    assert_eq!(logs.others, [(0, listing.as_bytes().to_vec())]);
}

#[test]
fn beyond_the_limit_routine_facts_are_dropped_with_a_note() {
    let row =
        |text: &str| format!("0a.0b::2024/03/25-14:05:09.000 INFO  [RHS] Resource r {text}\n");
    let text = row("IsAlive has indicated failure") + &row("has come online").repeat(FACTS_MAX + 1);
    let logs = read(text);
    assert!(logs.facts.len() < FACTS_MAX && logs.notes[0].contains("were dropped"));
    assert_eq!(logs.facts[0].kind, Kind::HealthCheckFailed);
}

#[test]
fn an_event_keeps_its_code_in_each_form() {
    for text in [
        "Error Event ID 1042\nservice 'a' has ended, error 5",
        "Event 1042: Service 'a' has ended, error 5",
        "3/25/2024 2:05:09 PM 1042 Error service 'a' has ended\n\n                  error 5",
        "<Event><EventID>1042</EventID><Data>a</Data><Data>5</Data></Event>",
        "<Event><EventID>1042</EventID><Data>a</Data><Data>5</Data><Message>Fel</Message></Event>",
        "<Event><Provider Name='FailoverClustering'/><EventID>2051</EventID><Level>2</Level>\
         <Data>[RES] Queue &lt;a&gt;: It ends, status 5</Data></Event>",
        "<Event><Provider Name='FailoverClustering'/><EventID>5</EventID><Level>2</Level>\
         <Data>[RES] Queue &lt;a&gt;: It ends, status 5</Data></Event>",
    ] {
        let fact = read(text).facts.remove(0);
        assert_eq!(
            (fact.subject.as_deref(), fact.code().map(|it| it.value)),
            (Some("a"), Some(5)),
            "{text}"
        );
    }
}
