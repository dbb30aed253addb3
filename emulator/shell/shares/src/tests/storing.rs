//! An operation that fails changes nothing, and one that succeeds is stored.

use std::io;
use std::sync::Arc;

use parking_lot::Mutex;
use smb_server::{FileInfo, Handle, SmbResult};

use super::*;
use crate::disk::BlockDisk;

/// A disk in memory, which refuses all writes after a number of them. Clones share it.
#[derive(Clone)]
pub(super) struct Memory(Arc<Mutex<(Vec<u8>, usize)>>);

impl Memory {
    pub(super) fn new(bytes: usize) -> Self {
        let mut disk = Self::of(vec![0; bytes]);
        lay_out_blank(&mut disk, "data").unwrap();
        disk
    }

    /// Returns a disk as releases up to 0.2 formatted it: its root has 512 entries.
    pub(super) fn of_earlier_release(bytes: usize) -> Self {
        let mut bytes = Self::new(bytes).bytes();
        let start = ::volume::partition(&bytes[..512]).unwrap().lba as usize * 512;
        let volume = io::Cursor::new(&mut bytes[start..]);
        fatfs::format_volume(volume, fatfs::FormatVolumeOptions::new()).unwrap();
        Self::of(bytes)
    }

    pub(super) fn of(bytes: Vec<u8>) -> Self {
        Self(Arc::new(Mutex::new((bytes, usize::MAX))))
    }

    pub(super) fn bytes(&self) -> Vec<u8> {
        self.0.lock().0.clone()
    }

    pub(super) async fn share(&self) -> (AccessChecked, crate::volume::Unmounted) {
        let (volume, unmounted) = Volume::mount(Box::new(self.clone())).await.unwrap();
        let share = AccessChecked::volume(Fat::new(volume, SmbPath::root()), 0, Asker::default());
        (share.await.unwrap(), unmounted)
    }
}

impl BlockDisk for Memory {
    fn block_bytes(&self) -> u32 {
        512
    }
    fn blocks(&self) -> u64 {
        self.0.lock().0.len() as u64 / 512
    }
    fn read(&mut self, lba: u64, into: &mut [u8]) -> io::Result<()> {
        let at = usize::try_from(lba).unwrap() * 512;
        into.copy_from_slice(&self.0.lock().0[at..][..into.len()]);
        Ok(())
    }
    fn write(&mut self, lba: u64, from: &[u8]) -> io::Result<()> {
        let at = usize::try_from(lba).unwrap() * 512;
        let mut disk = self.0.lock();
        disk.1 = disk.1.checked_sub(1).ok_or(ErrorKind::PermissionDenied)?;
        disk.0[at..][..from.len()].copy_from_slice(from);
        Ok(())
    }
    fn sync(&mut self) -> io::Result<()> {
        Ok(())
    }
}

pub(super) async fn open(
    share: &dyn ShareBackend,
    name: &str,
    intent: OpenIntent,
    directory: bool,
) -> SmbResult<Box<dyn Handle>> {
    let opened = share.open(&path(name), options(intent, directory)).await;
    opened.map(|it| it.0)
}

async fn stat(share: &dyn ShareBackend, name: &str) -> FileInfo {
    let (file, _) = share
        .open(&path(name), OpenOptions::default())
        .await
        .unwrap();
    file.stat().await.unwrap()
}

/// Returns the free space in bytes.
pub(super) async fn free(share: &dyn ShareBackend) -> u64 {
    let info = share.volume_info().await.unwrap();
    let unit = info.sectors_per_allocation_unit * info.bytes_per_sector;
    info.actual_available_allocation_units * u64::from(unit)
}

/// Fills the disk with the file `ballast`, but for so many bytes.
pub(super) async fn fill(share: &dyn ShareBackend, left: u64) {
    let file = open(share, "ballast", OpenIntent::Create, false)
        .await
        .unwrap();
    file.truncate(free(share).await - left).await.unwrap();
}

#[tokio::test]
async fn a_rename_to_a_name_that_fat_lacks_or_into_itself_leaves_the_disk_as_it_was() {
    let disk = Memory::new(2 << 20);
    let (share, _) = disk.share().await;
    open(&share, "d", OpenIntent::Create, true).await.unwrap();
    put(&share, "d\\party.jpg", b"precious").await;
    let before = disk.bytes();
    for name in ["party 🎉.jpg", "a\u{7f}", "a\u{ffff}", &"ä".repeat(128)] {
        let refused = share.rename(&path("d\\party.jpg"), &path(name), true).await;
        assert!(matches!(refused, Err(SmbError::NameInvalid)), "{refused:?}");
    }
    let refused = share.rename(&path("d"), &path("D\\e"), true).await;
    assert!(
        matches!(refused, Err(SmbError::AccessDenied)),
        "{refused:?}"
    );
    assert!(disk.bytes() == before);
    assert_eq!(content(&share, "d\\party.jpg").await, b"precious");
}

#[tokio::test]
async fn a_disk_that_is_lost_during_a_rename_has_the_file_under_one_of_its_names() {
    let disk = Memory::new(2 << 20);
    let (share, _) = disk.share().await;
    for folder in ["d", "e"] {
        open(&share, folder, OpenIntent::Create, true)
            .await
            .unwrap();
        put(&share, &format!("{folder}\\old"), folder.as_bytes()).await;
        put(&share, &format!("{folder}\\gap"), &[1; 9_000]).await;
    }
    put(&share, "old", b"root").await;
    for (from, to) in [("old", "d\\new"), ("d\\old", "new"), ("d\\old", "e\\old")] {
        let data = content(&share, from).await;
        for writes in 0.. {
            let disk = Memory::of(disk.bytes());
            let (share, _) = disk.share().await;
            disk.0.lock().1 = writes;
            let renamed = share.rename(&path(from), &path(to), true).await;
            let (next, _) = Memory::of(disk.bytes()).share().await;
            let is_left = open(&next, from, OpenIntent::Open, false).await.is_ok();
            assert_eq!(content(&next, if is_left { from } else { to }).await, data);
            if renamed.is_ok() {
                assert!(writes > 1 && !is_left);
                break;
            }
        }
    }
}

#[tokio::test]
async fn the_times_of_files_and_folders_are_stored_or_refused() {
    // 2009-07-25 23:00:00 UTC, and the years 1970 and 2200.
    const TIME: u64 = 128_930_364_000_000_000;
    const OUTSIDE: [u64; 2] = [116_444_736_000_000_000, 189_025_920_000_000_000];
    let disk = Memory::new(2 << 20);
    let (share, _) = disk.share().await;
    let times = |created, written| FileTimes {
        creation_time: Some(created),
        last_write_time: Some(written),
        ..FileTimes::default()
    };
    for (name, is_folder) in [("file", false), ("folder", true)] {
        let new = open(&share, name, OpenIntent::Create, is_folder)
            .await
            .unwrap();
        let odd = TIME + 11_239_999;
        new.set_times(times(odd, odd)).await.unwrap();
        let accessed = FileTimes {
            last_access_time: Some(TIME),
            ..FileTimes::default()
        };
        for wrong in [times(TIME, OUTSIDE[0]), times(OUTSIDE[1], TIME), accessed] {
            let refused = new.set_times(wrong).await;
            assert!(
                matches!(refused, Err(SmbError::NotSupported)),
                "{refused:?}"
            );
        }
        let stored = stat(&Memory::of(disk.bytes()).share().await.0, name).await;
        assert_eq!(stored.creation_time, TIME + 11_200_000);
        assert_eq!(stored.last_write_time, TIME);
    }
}

#[tokio::test]
async fn a_read_only_file_is_stored_as_such_and_not_overwritten() {
    let disk = Memory::new(2 << 20);
    let (share, _) = disk.share().await;
    let file = open(&share, "a", OpenIntent::Create, false).await.unwrap();
    file.write(0, b"1").await.unwrap();
    file.set_attributes(0x21).await.unwrap();
    file.write(1, b"2").await.unwrap();
    let hidden = file.set_attributes(0x02).await;
    assert!(matches!(hidden, Err(SmbError::NotSupported)));
    assert!(
        stat(&Memory::of(disk.bytes()).share().await.0, "a")
            .await
            .read_only
    );
    let refused = open(&share, "a", OpenIntent::OverwriteOrCreate, false).await;
    assert!(matches!(refused.err(), Some(SmbError::AccessDenied)));
    put(&share, "b", b"other").await;
    let replaced = share.rename(&path("b"), &path("a"), true).await;
    assert!(matches!(replaced, Err(SmbError::AccessDenied)));
    assert_eq!(content(&share, "a").await, b"12");
    file.set_attributes(0).await.unwrap();
    put(&share, "a", b"3").await;
}

#[tokio::test]
async fn a_file_that_cannot_grow_by_more_than_the_cache_holds_stays_as_it_was() {
    let disk = Memory::new(48 << 20);
    let (share, mut unmounted) = disk.share().await;
    put(&share, "a", b"1").await;
    let before = disk.bytes();
    let room = free(&share).await;
    let file = open(&share, "a", OpenIntent::Open, false).await.unwrap();
    assert!(matches!(
        file.truncate(room + 513).await,
        Err(SmbError::DiskFull)
    ));
    assert!(matches!(
        file.write(room, &[1; 513]).await,
        Err(SmbError::DiskFull)
    ));
    assert!(disk.bytes() == before);
    file.write(room, &[1; 512]).await.unwrap();
    file.truncate(room).await.unwrap();
    assert!(matches!(
        file.write(room, &[1; 1025]).await,
        Err(SmbError::DiskFull)
    ));
    assert_eq!(free(&share).await, 512);
    drop((file, share));
    unmounted.wait_for(|it| *it).await.unwrap();
    assert!(!::volume::is_in_use(&disk.bytes()[1 << 20..]));
    assert_eq!(free(&disk.share().await.0).await, 512);
}

#[tokio::test]
async fn the_root_of_a_new_disk_takes_more_names_than_that_of_an_old_one() {
    for (disk, fitting) in [
        (Memory::of_earlier_release(8 << 20), 24),
        (Memory::new(8 << 20), 100),
        (Memory::new(34 << 20), 100),
    ] {
        let (share, _) = disk.share().await;
        for number in 0..100 {
            let made = open(
                &share,
                &format!("{number:x<255}"),
                OpenIntent::Create,
                false,
            )
            .await;
            assert!(matches!(made, Ok(_) | Err(SmbError::DiskFull)));
        }
        assert_eq!(names(&share, "").await.len(), fitting);
    }
}

#[tokio::test]
async fn a_root_that_grows_into_the_clusters_of_a_deleted_file_lists_only_its_files() {
    // Clusters of one block, and of eight.
    for bytes in [34 << 20, 262 << 20] {
        let disk = Memory::new(bytes);
        let (share, _) = disk.share().await;
        open(&share, "d", OpenIntent::Create, true).await.unwrap();
        put(&share, "gone", &vec![b's'; 100_000]).await;
        share.unlink(&path("gone")).await.unwrap();
        // The next owner takes the first free clusters.
        let (share, _) = disk.share().await;
        for number in 0..60 {
            let name = format!("{number:x<200}");
            let first = [&name, "short", "d\\short"][number % 3];
            put(&share, first, b"").await;
            share
                .rename(&path(first), &path(&name), false)
                .await
                .unwrap();
            assert_eq!(names(&share, "").await.len(), number + 2);
        }
    }
}

#[tokio::test]
async fn a_full_disk_keeps_the_lists_of_readers_and_the_files_that_they_restrict() {
    let disk = Memory::new(2 << 20);
    let (volume, _) = Volume::mount(Box::new(disk.clone())).await.unwrap();
    let asker = Asker::default();
    let share = AccessChecked::volume(Fat::new(volume, SmbPath::root()), 0, asker.clone());
    let share = share.await.unwrap();
    put(&share, "plans", b"secret").await;
    put(&share, "other", b"").await;
    share
        .set_readers(&path("plans"), &["anna".into()])
        .await
        .unwrap();
    let replaced = share.rename(&path("other"), &path("plans"), true).await;
    assert!(matches!(replaced, Err(SmbError::AccessDenied)));
    fill(&share, 0).await;
    drop(asker.take_turn(Some("anna")).await);
    let moved = share.rename(&path("plans"), &path("moved"), false).await;
    assert!(matches!(moved, Err(SmbError::DiskFull)), "{moved:?}");
    assert!(
        share
            .set_readers(&path("other"), &["bea".into()])
            .await
            .is_err()
    );
    assert_eq!(content(&share, "other").await, b"");
    assert_eq!(content(&share, "plans").await, b"secret");
    let (next, _) = Memory::of(disk.bytes()).share().await;
    let refused = open(&next, "plans", OpenIntent::Open, false).await;
    assert!(matches!(refused.err(), Some(SmbError::AccessDenied)));
}
