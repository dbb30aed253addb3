//! Serves the cluster service's connection to the machine's NIC agent. The connection uses the same
//! protocol as one to the fabric, the lab's software switch.

use std::sync::Arc;
use std::time::Duration;

use base::NodeId;
use runtime::fabric::{FromFabric, ToFabric};
use runtime::stream;
use rustix::process::Pid;
use tokio::net::unix::{OwnedReadHalf, OwnedWriteHalf};
use tokio::net::{UnixListener, UnixStream};
use tokio::sync::{mpsc, watch};
use tokio::task::JoinSet;

use crate::agent::Machine;
use crate::{joins, service};

/// Accepts the connection of each successive incarnation of the cluster service.
pub(crate) async fn serve(machine: Arc<Machine>, listener: UnixListener) {
    loop {
        let stream = stream::accept(&listener).await;
        tokio::spawn(serve_incarnation(Arc::clone(&machine), stream));
    }
}

async fn serve_incarnation(machine: Arc<Machine>, stream: UnixStream) {
    let process = stream
        .peer_cred()
        .ok()
        .and_then(|it| Pid::from_raw(it.pid()?));
    let (mut reader, writer) = stream.into_split();
    let Ok(Some(ToFabric::Hello { node })) = stream::read(&mut reader).await else {
        return;
    };
    machine.datagrams.forget_service();
    // These tasks are aborted when the service disconnects.
    let mut tasks = JoinSet::new();
    tasks.spawn(write_to_service(writer, machine.attach()));
    let hang_timeout = watch::Sender::new(None);
    if let Some(process) = process {
        let machine = Arc::clone(&machine);
        let timeout = hang_timeout.subscribe();
        tasks.spawn(service::watch(machine, (node, process), timeout));
    }
    for (network, address) in machine.datagrams.addresses() {
        tasks.spawn(joins::listen(Arc::clone(&machine), network, address));
    }
    carry_out(&machine, node, reader, &hang_timeout).await;
}

async fn write_to_service(mut writer: OwnedWriteHalf, mut heard: mpsc::Receiver<FromFabric>) {
    while let Some(message) = heard.recv().await {
        if stream::write(&mut writer, &message).await.is_err() {
            return;
        }
    }
}

async fn carry_out(
    machine: &Machine,
    node: NodeId,
    mut reader: OwnedReadHalf,
    hang_timeout: &watch::Sender<Option<Duration>>,
) {
    while let Ok(Some(message)) = stream::read(&mut reader).await {
        match message {
            ToFabric::Send { network, to, bytes } => {
                to.iter()
                    .for_each(|to| machine.datagrams.send(node, (network, to), &bytes));
            }
            ToFabric::HangTimeout(timeout) => drop(hang_timeout.send_replace(timeout)),
            ToFabric::Packet(packet) => machine.receive_packet(&packet),
            ToFabric::Adapter(addresses) => {
                if let Err(error) = machine.set_virtual_adapter(addresses).await {
                    let text = format!("cannot set the virtual adapter's addresses: {error}");
                    machine.report_error(text).await;
                }
            }
            ToFabric::Share { .. } => machine.ask_fabric(message).await,
            // A cluster service never sends these here.
            ToFabric::Hello { .. }
            | ToFabric::Machine { .. }
            | ToFabric::Ethernet { .. }
            | ToFabric::Log(_)
            | ToFabric::Error(_) => {
                return;
            }
        }
    }
}
