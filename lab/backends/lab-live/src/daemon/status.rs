//! Adds what only a lab of real processes has to its [`Status`].

use admin_api::Status;
use lab_session::Session;

use crate::Live;

pub(super) fn of(session: &Session<Live>) -> Status {
    let (live, mut status) = (session.world(), admin_server::status::of(session));
    live.folder().identify(&mut status);
    status.ports = live.port_status();
    for (station, machine, stage) in live.boot_stages() {
        let is_checked = machine.software.boot.active_healthcheck().is_some();
        status.machines[station].health = stage
            .label()
            .filter(|_| is_checked || stage.problem().is_some())
            .map(str::to_owned);
    }
    for node in &mut status.nodes {
        let id = live.plan.names.node(&node.name);
        node.process = id.and_then(|it| live.process_of(it));
        node.container = id.and_then(|it| live.container_of(it)).map(str::to_owned);
    }
    for (shown, disk) in status.disks.iter_mut().zip(&live.plan.disks) {
        shown.portal = live.portal_of(disk).map(|it| it.to_string());
        shown.target = live.target_name_of(disk);
        shown.chap = live.plan.arrays.get(disk.array).is_some_and(|it| it.chap);
    }
    status
}
