//! Writes the static page: the lessons, the builder and the audit in one file without a server.

use page::course;
use page::html::{Contents, page};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [file, module] = arguments.as_slice() else {
        return Err("usage: site FILE MODULE".into());
    };
    let module = std::fs::read(module)?;
    let contents = Contents {
        labs: course::cards(),
        teach: true,
        inside: Some(&module),
        ..Contents::default()
    };
    Ok(std::fs::write(file, page(&contents)?)?)
}
