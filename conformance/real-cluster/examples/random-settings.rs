//! `random-settings SEED RELEASE NETWORK...` prints random settings for a stand-in, a line each:
//! `KIND|OBJECT|PROPERTY|VALUE`.

#[path = "../src/tests/tuned/draw.rs"]
mod draw;

use std::error::Error;
use std::io::{Write, stdout};

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let [_, seed, release, networks @ ..] = arguments.as_slice() else {
        return Err("usage: random-settings SEED RELEASE NETWORK...".into());
    };
    for it in draw::settings(seed.parse()?, release.parse()?, networks) {
        writeln!(
            stdout(),
            "{}|{}|{}|{}",
            it.kind,
            it.object,
            it.name,
            it.value
        )?;
    }
    Ok(())
}
