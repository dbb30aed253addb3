//! The containers, volumes and images of a kept lab.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;

use crate::bench::Bench;
use crate::docker::engine;
use crate::docker::images::{Image, SLEEP, only_sleep};
use crate::software::{bench, shell, succeeds};

/// Imports a version of an image whose volume has a file, and another volume in it.
fn image(name: &str, version: &str) -> Image {
    let volumes = "&changes=VOLUME+/var/db&changes=VOLUME+/var/db/wal";
    Image::import(name, volumes, |root: &Path| {
        only_sleep(root);
        for tool in "sh cat chmod chown ls rm stat".split(' ') {
            symlink("sleep", root.join("bin").join(tool)).unwrap();
        }
        fs::create_dir_all(root.join("var/db")).unwrap();
        fs::write(root.join("var/db/seed"), "").unwrap();
        fs::write(root.join("version"), version).unwrap();
    })
}

fn lab_of(image: &Image) -> Bench {
    bench("docker", "", &format!("image: '{}'", image.0), SLEEP)
}

fn tags_of(uid: &str) -> usize {
    let images = engine::ask("GET", "/images/json").to_string();
    images.matches(&format!("looksalive-kept:{uid}")).count()
}

pub(crate) fn a_volume_is_as_it_was_after_a_restore_and_an_update() {
    let old = image("volume", "old");
    let bench = lab_of(&old);
    let uid = bench.up();
    assert_eq!(tags_of(&uid), 1, "a build must not take the only tag");
    let write = "cd /var/db && rm seed && echo 1 >rows && chown 70:71 . rows && chmod 700 .";
    shell(&bench, "n1", write).unwrap();
    let read = "cd /var/db && echo $(cat /version) $(ls) $(stat -c %u:%g . rows) $(stat -c %a .)";
    succeeds(&bench, &["snapshot", "save", "one"]);
    let _new = image("volume", "new");
    bench.up();
    assert_eq!(
        shell(&bench, "n1", read).unwrap(),
        "new rows wal 70:71 70:71 700"
    );
    succeeds(&bench, &["restore", "one"]);
    assert_eq!(
        shell(&bench, "n1", read).unwrap(),
        "old rows wal 70:71 70:71 700"
    );
    succeeds(&bench, &["down", &uid]);
    assert_eq!(tags_of(&uid), 0);
}

pub(crate) fn a_pruned_container_is_refused_and_its_volume_is_salvaged() {
    let image = image("pruned", "only");
    let bench = lab_of(&image);
    let uid = bench.up();
    shell(&bench, "n1", "echo rows >/var/db/rows").unwrap();
    succeeds(&bench, &["stop"]);
    engine::ask("DELETE", &format!("/containers/looksalive-{uid}-n1"));
    let dry_run = [&bench.up_line()[..], &["--dry-run"]].concat();
    for command in [&dry_run[..], &["start"], &["snapshot", "save", "one"]] {
        let refused = bench.run(command);
        let errors = String::from_utf8_lossy(&refused.stderr);
        assert!(errors.contains("the container of n1"), "{errors}");
        assert_eq!(refused.status.code(), Some(3));
    }
    succeeds(&bench, &["start", "--accept-loss"]);
    assert_eq!(shell(&bench, "n1", "cat /var/db/rows").unwrap(), "rows");
}
