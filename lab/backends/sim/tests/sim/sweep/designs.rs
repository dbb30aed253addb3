//! The designs of the sweep: each template of `new`, with each witness and one or two networks.

use std::collections::BTreeSet;
use std::path::Path;

use lab_file::edit::{Document, without_scenario};
use lab_file::model::Lab;

const WITNESSES: [(&str, &str); 4] = [
    ("none", "none"),
    ("disk", "{ disk: san/quorum }"),
    ("share", r"'\\FS01\witness'"),
    ("cloud", "{ cloud: account }"),
];

/// Returns all designs. Each has a name such as `file-server-disk-2`.
pub(super) fn all() -> Vec<Lab> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../topologies/templates");
    let entries = std::fs::read_dir(folder).unwrap();
    let mut all = Vec::new();
    for path in BTreeSet::from_iter(entries.map(|it| it.unwrap().path())) {
        let template = without_scenario(&std::fs::read_to_string(path).unwrap()).unwrap();
        for witness in WITNESSES {
            all.extend([1, 2].map(|networks| design(&template, witness, networks).unwrap()));
        }
    }
    all
}

fn design(template: &str, (kind, witness): (&str, &str), networks: u8) -> Result<Lab, String> {
    let mut lab = Document::parse(template)?;
    let name = format!("{}-{kind}-{networks}", lab.get(&["name"]).unwrap());
    lab.remove(&["workload"]);
    lab.set(&["name"], &name)?;
    lab.set(&["lab"], &lab_file::SCHEMA_VERSION.to_string())?;
    lab.set(&["cluster", "witness"], witness)?;
    lab.remove(&["storage", "san", "luns", "quorum"]);
    if kind == "disk" {
        lab.set(&["storage", "san", "kind"], "iscsi")?;
        lab.set(&["storage", "san", "luns", "quorum"], "1GiB")?;
    }
    if networks == 2 {
        let members = checked(&lab)?.cluster.members;
        lab.set(
            &["networks", "private"],
            "{ subnet: 10.99.0.0/24, role: cluster }",
        )?;
        for node in &members {
            let path = ["nodes", node, "networks"];
            let own = lab.names(&path).join(", ");
            lab.set(&path, &format!("[{own}, private]"))?;
        }
    }
    checked(&lab)
}

fn checked(lab: &Document) -> Result<Lab, String> {
    let checked = lab_file::check("sweep.lab.yaml", lab.text().as_bytes());
    let problems = lab_file::render::render(&checked, false);
    checked.lab.ok_or(problems)
}
