//! The pause of its array that a listed cluster survives.

use import::Model;
use serde_json::json;

use crate::windows::{Cluster, Witness};
use crate::{audit, read, run};

fn cluster() -> Cluster {
    Cluster::new("2022", 2, 1, Witness::Disk).server("File Server", "FS1", 1)
}

fn pause(text: &str) -> (u64, &'static str, bool) {
    let pause = &audit(text).storage_pauses[0];
    (pause.seconds, pause.timer, pause.assumed)
}

#[test]
fn the_shortest_timer_of_any_node_counts_and_the_imported_lab_agrees() {
    let mut file = cluster().file;
    file["StorageTimers"] = json!([
        { "Name": "N1", "PDORemovePeriod": "90", "MaxRequestHoldTime": null },
        { "Name": "N2", "PDORemovePeriod": null, "MaxRequestHoldTime": "45" },
    ]);
    assert_eq!(pause(&file.to_string()), (45, "MaxRequestHoldTime", false));
    let lab = Model::of(&read(&file.to_string()), None)
        .setup_file()
        .unwrap();
    let design = lab.split("\nscenario:").next().unwrap();
    for (seconds, fails) in [(44, false), (47, true)] {
        let fault = format!("{{ path: {{ array: san }}, do: drop, for: {seconds}s }}");
        let report = run(&format!(
            "{design}\nscenario: [{{ fault: {fault}, run: 1m }}]"
        ));
        assert_eq!(
            report.log.events().iter().any(|it| it.id == Some(1069)),
            fails
        );
    }
}

#[test]
fn link_down_time_is_not_relied_on_and_a_health_check_limits_a_long_hold() {
    for (period, wanted) in [
        ("30", (30, "PDORemovePeriod", false)),
        ("-1", (300, "DeadlockTimeout", false)),
    ] {
        let mut file = cluster().file;
        let row = json!({ "PDORemovePeriod": period, "LinkDownTime": "15" });
        file["StorageTimers"] = json!([row, row]);
        assert_eq!(pause(&file.to_string()), wanted);
    }
}

#[test]
fn timers_are_assumed_unless_every_node_lists_them() {
    let session = cluster().session(false);
    assert_eq!(pause(&session), (20, "PDORemovePeriod", true));
    let pasted = "\nPS C:\\> Get-MPIOSetting\n\nPathVerificationState : Disabled\n\
                  PDORemovePeriod       : 120\nDiskTimeoutValue      : 60\n\n";
    assert_eq!(
        pause(&(session.clone() + pasted)),
        (120, "PDORemovePeriod", true)
    );
    let report = audit(&(session + pasted + pasted))
        .closing_lines()
        .join(" ");
    assert!(
        report.contains("less than 120 s (PDORemovePeriod), or 60 s if"),
        "{report}"
    );
}
