//! From logs to incidents. The rows are our own, in the forms that Windows writes.

/// Returns a lab file with these nodes on one network. `rest` continues the key `cluster`.
macro_rules! lab_of {
    ($nodes:literal, $rest:literal) => {
        concat!(
            "lab: 6\nname: lan\nnetworks: { lan: { subnet: 10.1.1.0/24 } }\nnodes: { '",
            $nodes,
            "': { networks: [lan] } }\ncluster:\n  name: CLU1\n  address: 10.1.1.100\n",
            $rest
        )
    };
}

mod aftermath;
mod broken;
mod commands;
mod damaged;
mod downtime;
mod labs;
mod last_resorts;
mod mixed;
mod outages;
mod pasted;
mod present;
mod reasons;
mod reassurance;
mod recovery;
mod replays;
mod returns;
mod rows;
mod saved;
mod several;
mod unknown;
mod way_back;

use std::io::Cursor;

use logs::{Logs, Options, Reader};
use why::Report;

fn logs_of_files(files: &[(String, Vec<u8>)]) -> Logs {
    let mut reader = Reader::default();
    for (name, bytes) in files {
        reader.read(name, Cursor::new(bytes)).unwrap();
    }
    reader.finish(Options::default())
}

fn report_of_files(files: &[(String, Vec<u8>)]) -> Report {
    Report::of(&logs_of_files(files), None)
}
