//! Reads the saved inputs in `fuzz/seeds`, for the tests that replay them.

use std::fs;
use std::path::Path;

/// Calls `play` with every saved input of a fuzz target.
pub fn each(target: &str, play: impl Fn(&[u8])) {
    let above = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors();
    let folder = above
        .map(|it| it.join("fuzz/seeds").join(target))
        .find(|it| it.is_dir())
        .expect("a folder of kept inputs");
    let files = fs::read_dir(folder).expect("a folder that can be read");
    let paths: Vec<_> = files.map(|it| it.expect("an entry").path()).collect();
    assert!(!paths.is_empty(), "nothing is kept for {target}");
    for path in paths {
        println!("{}", path.display());
        play(&fs::read(path).expect("an input that can be read"));
    }
}
