//! The table of machines and roles that `up` and `inspect` print.

use admin_api::Status;
use admin_api::status::PortStatus;

pub(crate) fn render(status: &Status) -> String {
    let ports = |is_own: &dyn Fn(&PortStatus) -> bool| {
        let own = status.ports.iter().filter(|it| is_own(it));
        Vec::from_iter(own.map(|it| format!("{}->{}/{}", it.host, it.port, it.protocol)))
    };
    let heading = |titles: [&str; 5]| titles.map(|it| vec![it.to_owned()]);
    let mut rows = vec![heading(["MACHINE", "STATE", "ADDRESSES", "PORTS", "ROLES"])];
    for machine in &status.machines {
        let name = Some(&machine.name);
        let health = machine
            .health
            .as_ref()
            .map(|it| format!(" ({it})"))
            .unwrap_or_default();
        let roles = status.groups.iter().filter(|it| it.owner.as_ref() == name);
        rows.push([
            vec![machine.name.clone()],
            vec![format!("{}{health}", machine.state)],
            machine.addresses.clone(),
            ports(&|it| it.role.is_none() && it.machine.as_ref() == name),
            roles.map(|it| it.name.clone()).collect(),
        ]);
    }
    if status.nodes.is_empty() {
        return aligned(&rows);
    }
    rows.extend([
        heading([""; 5]),
        heading(["ROLE", "STATE", "ADDRESSES", "PORTS", "OWNER"]),
    ]);
    for role in &status.groups {
        rows.push([
            vec![role.name.clone()],
            role.state.iter().map(ToString::to_string).collect(),
            role.addresses.clone(),
            ports(&|it| it.role.as_ref() == Some(&role.name)),
            Vec::from_iter(role.owner.clone()),
        ]);
    }
    aligned(&rows)
}

/// Formats rows whose cells have any number of lines.
fn aligned(rows: &[[Vec<String>; 5]]) -> String {
    let widths: [usize; 5] = std::array::from_fn(|column| {
        rows.iter()
            .flat_map(|it| &it[column])
            .map(|it| it.chars().count())
            .max()
            .unwrap_or(0)
    });
    let mut text = String::new();
    for row in rows {
        for line in 0..row.iter().map(Vec::len).max().unwrap_or(0) {
            let cells = row.iter().zip(widths).map(|(cell, width)| {
                format!("{:width$}", cell.get(line).map_or("", String::as_str))
            });
            text += Vec::from_iter(cells).join("  ").trim_end();
            text.push('\n');
        }
    }
    text
}
