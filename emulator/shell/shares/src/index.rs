//! An index of the names in one folder of a FAT volume. The file system searches a folder from its
//! start, which makes the copy of many files take quadratic time.

use std::collections::HashMap;
use std::io;

use fatfs::{Dir, DirEntry, DirIter};

use crate::disk::Window;

/// The positions of a folder's entries. They stay valid until an entry is removed or renamed.
pub(crate) struct Index<'a> {
    /// The folder's path.
    pub(crate) path: Vec<String>,
    pub(crate) folder: Dir<'a, Window>,
    /// For each name in lower case, an iterator whose next item is its entry. The entry itself
    /// would be outdated by each write.
    positions: HashMap<String, DirIter<'a, Window>>,
    /// The entries that have not been read yet.
    rest: DirIter<'a, Window>,
}

impl<'a> Index<'a> {
    pub(crate) fn new(path: Vec<String>, folder: Dir<'a, Window>) -> Self {
        Self {
            path,
            rest: folder.iter(),
            folder,
            positions: HashMap::new(),
        }
    }

    /// Returns the entry with this name, in any case. It misses one that was created in the gap of
    /// a removed entry, among those that it has read.
    pub(crate) fn find(&mut self, name: &str) -> io::Result<Option<DirEntry<'a, Window>>> {
        let wanted = name.to_lowercase();
        if let Some(position) = self.positions.get(&wanted) {
            return position.clone().next().transpose();
        }
        loop {
            // `rest` must not pass the end, where the next file may be created.
            let mut after = self.rest.clone();
            let Some(entry) = after.next().transpose()? else {
                return Ok(None);
            };
            let name = entry.file_name().to_lowercase();
            let is_wanted = name == wanted;
            let position = std::mem::replace(&mut self.rest, after);
            self.positions.entry(name).or_insert(position);
            if is_wanted {
                return Ok(Some(entry));
            }
        }
    }
}
