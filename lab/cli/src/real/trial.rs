//! Tries a small lab in containers, to learn what the engine can really give.

use std::time::{Duration, Instant};

use lab_live::Backend;

/// How long a container that has started may take to reach the lab.
const READY_MAX: Duration = Duration::from_secs(10);

const LAB: &str = "lab: 6
name: doctor
directory: none
networks: { lan: { subnet: 192.0.2.0/24 } }
nodes: { n1: { networks: [lan] } }
";
const WITHOUT_DISK: &str = "cluster: { name: TRIAL }";
const WITH_DISK: &str = "storage: { san: { kind: iscsi, luns: { data: 64MiB } } }
cluster:
  name: TRIAL
  roles: { r: { resources: { d: { type: physical-disk, lun: san/data, mount: /srv/data } } } }
";

/// Starts a lab of one node, runs a command in its container, and removes the lab.
///
/// # Errors
/// The reason why that did not work.
pub(super) fn run(has_disk: bool) -> Result<(), String> {
    let text = [LAB, if has_disk { WITH_DISK } else { WITHOUT_DISK }].concat();
    let lab = lab_file::check("doctor.lab.yaml", text.as_bytes()).lab;
    let lab = lab.ok_or("the trial lab is invalid")?;
    let live = super::local::build_silently(&lab, 1, Backend::Docker);
    let live = live.map_err(|why| format!("{why:#}"))?;
    let ours = std::env::current_exe().map_err(|why| why.to_string())?;
    let launch = live
        .folder()
        .launch("n1", vec![lab_live::docker::PROGRAM.to_owned()]);
    let launch = launch.map_err(|why| why.to_string())?;
    let until = Instant::now() + READY_MAX;
    while let Err(why) = launch.check(&ours) {
        if Instant::now() >= until {
            let root = lab_live::root().display().to_string();
            return Err(format!(
                "a container cannot use the sockets in {root}: {why}"
            ));
        }
        std::thread::sleep(Duration::from_millis(50));
    }
    Ok(())
}

#[test]
fn both_trial_labs_are_valid() {
    for rest in [WITH_DISK, WITHOUT_DISK] {
        let text = [LAB, rest].concat();
        assert!(
            lab_file::check("x.lab.yaml", text.as_bytes()).is_good(),
            "{rest}"
        );
    }
}
