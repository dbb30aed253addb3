//! Persists the node's incarnation number, which increases by one at each start.

use std::fs;
use std::io;
use std::path::Path;

use base::Incarnation;

/// The file in the node's folder that holds the number. It outlives the cluster database, so that
/// an evicted node's next incarnation is not mistaken for an old one.
const FILE: &str = "incarnation";

/// Returns the next incarnation number, after persisting it so that it is never reused.
pub(crate) fn next(folder: &Path) -> io::Result<Incarnation> {
    let last = match fs::read_to_string(folder.join(FILE)) {
        Ok(text) => text.trim().parse().map_err(|_| damaged(folder))?,
        Err(error) if error.kind() == io::ErrorKind::NotFound => 0,
        Err(error) => return Err(error),
    };
    let next = last + 1;
    durable::write(&folder.join(FILE), next.to_string().as_bytes())?;
    Ok(Incarnation(next))
}

fn damaged(folder: &Path) -> io::Error {
    let file = folder.join(FILE);
    let why = format!(
        "{} holds no number; a node cannot start without it",
        file.display()
    );
    io::Error::new(io::ErrorKind::InvalidData, why)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_incarnation_has_a_number_of_its_own() {
        let folder = tempfile::tempdir().unwrap();
        let incarnations = [(); 3].map(|()| next(folder.path()).unwrap());
        assert_eq!(
            incarnations,
            [Incarnation(1), Incarnation(2), Incarnation(3)]
        );
    }

    #[test]
    fn a_damaged_number_is_an_error_and_not_a_first_incarnation() {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join(FILE), "x").unwrap();
        assert!(next(folder.path()).is_err());
    }
}
