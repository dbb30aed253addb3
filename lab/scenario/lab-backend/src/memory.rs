//! Reads the peak memory use of processes from the operating system.

use std::fs;

/// Returns the peak resident memory in bytes of the process with this id, or else of this process.
/// `None` if the operating system does not report it.
#[must_use]
pub fn most_of(process: Option<u32>) -> Option<u64> {
    let process = process.map_or("self".to_owned(), |it| it.to_string());
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let line = status
        .lines()
        .find_map(|line| line.strip_prefix("VmHWM:"))?;
    let kib: u64 = line.trim().strip_suffix("kB")?.trim().parse().ok()?;
    Some(kib * 1_024)
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn a_process_has_used_what_it_holds() {
        let held = vec![7_u8; 32 << 20];
        let most = most_of(None).unwrap();
        assert!(most > held.len() as u64, "{most}");
        assert_eq!(most_of(Some(u32::MAX)), None);
    }
}
