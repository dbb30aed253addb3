//! Describes the files that have lost unsynced data in a failed round of a drill.

use base::Timestamp;
use lab_backend::LostFile;

/// The most files that are named.
const FILES_MAX: usize = 8;

/// Returns a line for each file, after a line break, and advice for those that were last written
/// before the drill `began`.
pub(super) fn describe<'a>(files: impl Iterator<Item = &'a LostFile>, began: Timestamp) -> String {
    let mut files = Vec::from_iter(files);
    files.sort_by_key(|it| it.changed);
    let mut text = String::new();
    for file in files.iter().take(FILES_MAX) {
        let LostFile { machine, path, .. } = file;
        let result = match (file.size_after, file.size_before) {
            (None, _) => "is gone".to_owned(),
            (Some(0), 1..) => "is empty".to_owned(),
            (Some(after), before) if after != before => format!("has {after} of {before} bytes"),
            _ => "lacks its last change".to_owned(),
        };
        let age = match file.changed < began {
            true => "; it dates from the first start",
            false => "",
        };
        text += &format!("\n{machine} lost unsynced data: {path} {result}{age}");
    }
    if let more @ 1.. = files.len().saturating_sub(FILES_MAX) {
        text += &format!("\n{more} more files lost unsynced data");
    }
    if let Some(LostFile { machine, disk, .. }) = files.first().filter(|it| it.changed < began) {
        text += &format!(
            "\nto drill the server beyond its first start, add a step for each server before the \
             drill: {{ do: exec, node: {machine}, command: sync -f {disk} }}"
        );
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(path: &str, size_after: Option<u64>, changed: u64) -> LostFile {
        LostFile {
            machine: "n1".to_owned(),
            disk: "/srv".to_owned(),
            path: path.to_owned(),
            size_before: 9,
            size_after,
            changed: Timestamp(changed),
            lost: Timestamp(100),
        }
    }

    #[test]
    fn only_files_from_before_the_drill_get_the_advice_to_sync() {
        let files = [file("/srv/log", Some(4), 60), file("/srv/id", Some(0), 1)];
        let text = describe(files.iter(), Timestamp(50));
        let lines = Vec::from_iter(text.lines().skip(1));
        assert!(lines[0].ends_with("/srv/id is empty; it dates from the first start"));
        assert!(lines[1].ends_with("/srv/log has 4 of 9 bytes"));
        assert!(lines[2].ends_with("{ do: exec, node: n1, command: sync -f /srv }"));
        assert!(!describe(files[..1].iter(), Timestamp(50)).contains("sync -f"));
    }
}
