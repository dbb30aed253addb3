//! `looksalive gc`: removes the leftovers of killed labs.

use lab_live::Collected;
use serde_json::{Value, json};

use crate::running::last_report;
use crate::terminal::exit::Exit;
use crate::terminal::format::Format;
use crate::terminal::output;

/// Removes what killed labs have left behind. `has_ledgers` says that a real cluster has leftovers.
pub(crate) fn gc(format: Format, has_ledgers: bool) -> anyhow::Result<Exit> {
    let mut collected = lab_live::collect(&lab_live::roots());
    let logs = last_report::collect().unwrap_or_else(|why| {
        collected.errors.push(format!("{why:#}"));
        0
    });
    let text = match format {
        Format::Json => format!("{:#}\n", document(&collected, logs)),
        Format::Text => render(&collected, logs, has_ledgers),
    };
    output::print(&text)?;
    let kept = collected.labs.iter().any(|it| it.kept.is_some());
    collected.errors.iter().for_each(|it| output::error(it));
    let kept = kept || !collected.errors.is_empty();
    Ok(if kept { Exit::NotBuilt } else { Exit::Good })
}

fn document(collected: &Collected, logs: usize) -> Value {
    let labs = collected.labs.iter().map(|it| {
        json!({
            "uid": it.uid.as_str(),
            "processes": it.processes,
            "folder": it.folder,
            "kept": it.kept,
        })
    });
    let labs: Vec<_> = labs.collect();
    let stopped = Vec::from_iter(collected.stopped.iter().map(lab_live::Uid::as_str));
    json!({
        "version": 1,
        "removed": labs,
        "stopped": stopped,
        "images": collected.images,
        "failed_starts": logs,
        "errors": collected.errors,
    })
}

fn render(collected: &Collected, logs: usize, has_ledgers: bool) -> String {
    let line = |it: &lab_live::Removed| {
        if let Some(why) = &it.kept {
            return format!("{} stays: {why}\n", it.uid);
        }
        let folder = if it.folder { " and its folder" } else { "" };
        format!("removed {}: {} processes{folder}\n", it.uid, it.processes)
    };
    let mut lines: String = collected.labs.iter().map(line).collect();
    for uid in &collected.stopped {
        lines +=
            &format!("{uid} is stopped, and its data stays; `looksalive down {uid}` deletes it\n");
    }
    match collected.images {
        0 => {}
        1 => lines.push_str("removed 1 image\n"),
        images => lines.push_str(&format!("removed {images} images\n")),
    }
    match logs {
        0 => {}
        1 => lines.push_str("removed the logs of 1 failed start\n"),
        _ => lines.push_str(&format!("removed the logs of {logs} failed starts\n")),
    }
    if lines.is_empty() && collected.errors.is_empty() && !has_ledgers {
        lines.push_str("nothing was left behind\n");
    }
    lines
}
