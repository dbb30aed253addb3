//! Adds what only a lab of real processes has to its [`Status`].

use admin_api::Status;
use lab_session::Session;

use crate::live::{BootState, Live, iqn};

pub(super) fn of(session: &Session<Live>) -> Status {
    let live = session.world();
    let mut status = admin_server::status::of(session);
    live.folder().identify(&mut status);
    status.ports = live.ports.status(&live.plan);
    for BootState {
        station,
        machine,
        stage,
    } in live.boots.states(&live.plan)
    {
        let is_checked = machine.software.boot.active_healthcheck().is_some();
        status.machines[station].health = stage
            .label()
            .filter(|_| is_checked || stage.problem().is_some())
            .map(str::to_owned);
    }
    for node in &mut status.nodes {
        let id = live.plan.names.node(&node.name);
        node.process = id.and_then(|it| live.machines.process_of(it, live));
        node.container = id
            .and_then(|it| live.machines.server(it)?.machine.container())
            .map(str::to_owned);
    }
    for (shown, disk) in status.disks.iter_mut().zip(&live.plan.disks) {
        let target = live.targets.all().get(disk.array);
        let array = live.plan.arrays.get(disk.array);
        shown.portal = target.map(|it| it.reach.from_here.to_string());
        shown.target = array.map(iqn);
        shown.chap = array.is_some_and(|it| it.chap);
    }
    status
}
