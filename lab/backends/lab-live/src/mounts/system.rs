//! The system calls and programs behind the mount of a clustered disk.
//!
//! Root mounts the kernel's ext4 on a loop device. Other users run `fuse2fs`, which has no journal
//! and so needs `e2fsck` first.

use std::fs::{self, File, Permissions};
use std::io;
use std::ops::Range;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::fs::{MetadataExt, PermissionsExt};
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::thread::sleep;
use std::time::{Duration, Instant};

use rhs::launch::mount_table;
use runtime::mounts::protocol::receive_descriptor;

use crate::requirements::find_program;
use rustix::io::Errno;
use rustix::mount::{
    MountFlags, MountPropagationFlags, UnmountFlags, mount, mount_change, unmount,
};

use super::MountPoint;
use super::format::Blank;
use super::write_back::WriteBack;
use crate::Backend;

const FUSE: &str = "/dev/fuse";
const LOOP_CONTROL: &str = "/dev/loop-control";
/// How long `fuse2fs` may take to mount, and to write out its cache at the end.
const FUSE2FS_TIMEOUT: Duration = Duration::from_secs(30);

pub(crate) fn is_root() -> bool {
    rustix::process::geteuid().is_root()
}

/// Checks that this user can mount disks on a backend, for a lab in `folder`.
///
/// # Errors
/// The first thing that is missing, and how to get it.
pub(crate) fn missing(backend: Backend, folder: &Path) -> Result<(), String> {
    device(FUSE, "fuse")?;
    installed("mkfs.ext4", "e2fsprogs")?;
    if is_root() {
        return loop_devices();
    }
    if backend == Backend::Docker && crate::docker::is_rootless() {
        return Err("a rootless engine cannot mount a disk; use sudo, or `local`".to_owned());
    }
    installed("fusermount3", "fuse3")?;
    installed("fuse2fs", "fuse2fs")?;
    propagates(folder)
}

/// Checks that this user can mount the kernel's ext4 from a file; the error has the fix.
pub(super) fn loop_devices() -> Result<(), String> {
    is_root()
        .then_some(())
        .ok_or("only root can mount them; use sudo")?;
    device(LOOP_CONTROL, "loop")?;
    installed("mkfs.ext4", "e2fsprogs")?;
    installed("mount", "mount")
}

/// Checks that mounts below a folder propagate to the machines' mount namespaces. Only root can
/// arrange that; systemd does it for all file systems.
fn propagates(folder: &Path) -> Result<(), String> {
    let table = mount_table::read().map_err(|it| it.to_string())?;
    match mount_table::containing(&table, folder) {
        Some(mount) if !mount.is_shared => Err(format!(
            "mounts below {0} do not propagate; run the lab as root, or: \
             sudo mount --make-shared {0}",
            mount.path.display()
        )),
        _ => Ok(()),
    }
}

fn device(path: &str, module: &str) -> Result<(), String> {
    let opened = File::options().read(true).write(true).open(path);
    opened.map(drop).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => format!("there is no {path}; run: sudo modprobe {module}"),
        _ => format!("cannot open {path}: {error}; run the lab as root"),
    })
}

fn installed(program: &str, package: &str) -> Result<(), String> {
    let missing = || format!("there is no {program}; run: sudo apt-get install {package}");
    find_program(program).map(drop).ok_or_else(missing)
}

fn command(program: &str) -> Command {
    let mut command = Command::new(find_program(program).unwrap_or_else(|| program.into()));
    command.stdin(Stdio::null()).stdout(Stdio::null());
    command
}

/// Returns a command with the environment variable by which the lab with the id `lab` finds and
/// kills its processes.
fn of_lab(program: &str, lab: &str) -> Command {
    let mut command = command(program);
    command.env(rhs::family::LAB, lab);
    command
}

/// Runs a command; an exit code above `code_max` is an error, with what it printed.
fn run(command: &mut Command, code_max: i32) -> io::Result<()> {
    let output = command.output()?;
    if output.status.code().is_some_and(|it| it <= code_max) {
        return Ok(());
    }
    let printed = String::from_utf8_lossy(&output.stderr);
    let printed = printed.split_whitespace().collect::<Vec<_>>().join(" ");
    let program = command.get_program().display();
    Err(io::Error::other(format!(
        "{program} ended with {}: {printed}",
        output.status
    )))
}

/// Makes a mount point read-only while nothing is mounted on it, so that a program on a node that
/// does not own the disk cannot write into the bare directory unnoticed. As root it also makes
/// later mounts there propagate into the node's machine.
pub(super) fn prepare(directory: &Path) -> io::Result<()> {
    if !is_root() {
        return fs::set_permissions(directory, Permissions::from_mode(0o555));
    }
    mount(
        "looksalive",
        directory,
        "tmpfs",
        MountFlags::RDONLY,
        c"size=4k,mode=755",
    )?;
    Ok(mount_change(directory, MountPropagationFlags::SHARED)?)
}

/// Mounts a new FUSE connection over a regular file, and returns the connection.
pub(super) fn attach(file: &Path) -> io::Result<OwnedFd> {
    if !is_root() {
        let (ours, theirs) = UnixStream::pair()?;
        let mut fusermount = command("fusermount3");
        fusermount
            .env("_FUSE_COMMFD", "0")
            .stdin(OwnedFd::from(theirs));
        run(
            fusermount.args(["-o", "fsname=looksalive", "--"]).arg(file),
            0,
        )?;
        drop(fusermount);
        return receive_descriptor(&ours);
    }
    mount_fuse(file, "rootmode=100000")
}

/// Mounts a new FUSE connection over a directory that all users may enter; this needs root.
pub(super) fn attach_folder(directory: &Path) -> io::Result<OwnedFd> {
    mount_fuse(directory, "rootmode=40000,allow_other,default_permissions")
}

fn mount_fuse(path: &Path, options: &str) -> io::Result<OwnedFd> {
    let connection = File::options().read(true).write(true).open(FUSE)?;
    let options = format!(
        "fd={},{options},user_id=0,group_id=0",
        connection.as_raw_fd()
    );
    let options = std::ffi::CString::new(options)?;
    let flags = MountFlags::NOSUID | MountFlags::NODEV | MountFlags::NOATIME;
    mount("looksalive", path, "fuse", flags, options.as_c_str())?;
    Ok(connection.into())
}

/// Unmounts the topmost file system at a path, even if it is in use; false if there is none.
pub(super) fn detach(path: &Path) -> io::Result<bool> {
    match unmount(path, UnmountFlags::DETACH | UnmountFlags::NOFOLLOW) {
        Ok(()) => Ok(true),
        Err(Errno::INVAL | Errno::NOENT) => Ok(false),
        Err(Errno::PERM) if !is_root() => {
            Ok(run(command("fusermount3").args(["-uz", "--"]).arg(path), 0).is_ok())
        }
        Err(error) => Err(error.into()),
    }
}

/// Returns whether a loop device serves a file, as one does while any process holds its old mount.
pub(super) fn has_loop_device(file: &Path) -> bool {
    let devices = fs::read_dir("/sys/block").into_iter().flatten().flatten();
    let mut served = devices.flat_map(|it| fs::read_to_string(it.path().join("loop/backing_file")));
    fs::canonicalize(file).is_ok_and(|file| served.any(|it| file == Path::new(it.trim_end())))
}

/// Unmounts everything at a path.
pub(super) fn detach_all(path: &Path) -> io::Result<()> {
    while detach(path)? {}
    Ok(())
}

/// Creates an ext4 file system. Inode tables and journal are not zeroed, which would take long.
pub(super) fn format(
    _: &Blank<'_>,
    file: &Path,
    owner: Option<(u32, u32)>,
    lab: &str,
) -> io::Result<()> {
    let mut extended = "nodiscard,lazy_itable_init=1,lazy_journal_init=1".to_owned();
    extended.extend(owner.map(|(user, group)| format!(",root_owner={user}:{group}")));
    let options = [
        "-q",
        "-F",
        "-b",
        "4096",
        // Use 256-byte inodes: the timestamps of smaller ones have no fractions of seconds.
        "-I",
        "256",
        "-e",
        "remount-ro",
        "-E",
        &extended,
    ];
    let mut mkfs = of_lab("mkfs.ext4", lab);
    if !is_root() {
        // fuse2fs writes the superblock in pieces. After a power-off between two pieces the
        // superblock's checksum would be wrong, and e2fsck could not open the file system.
        mkfs.args(["-O", "^metadata_csum,^metadata_csum_seed"]);
    }
    run(mkfs.args(options).arg(file), 0)
}

/// Mounts the kernel's ext4 on a loop device. Each of the further `options` begins with a comma.
fn mount_ext4(file: &Path, directory: &Path, options: &str, lab: &str) -> io::Result<()> {
    let options = format!("loop,nosuid,nodev,noinit_itable{options}");
    let mut mount = of_lab("mount", lab);
    run(
        mount
            .args(["-n", "-t", "ext4", "-o", &options])
            .args([file, directory]),
        0,
    )
}

/// Returns the mount options that expose a missing sync. By default ext4 writes a file's data when
/// the file replaces another by rename or truncation, and commits its journal every 5 s (ext4(5)).
/// Programs must not rely on either, so the first is turned off, and in a drill the second delayed.
fn strict(is_drilled: bool) -> &'static str {
    match is_drilled {
        true => ",noauto_da_alloc,commit=600",
        false => ",noauto_da_alloc",
    }
}

/// The choices for mounting a machine's own disk.
#[derive(Clone, Copy, Debug)]
pub(crate) struct OwnDiskOptions {
    /// The image must survive a crash of this computer, and so needs write barriers.
    pub(crate) is_kept: bool,
    /// Nothing is written back by itself in the time of a drill.
    pub(crate) is_drilled: bool,
}

/// A mounted file system. Dropping it detaches it without waiting for its I/O.
#[derive(Debug)]
pub(super) struct Mounted {
    directory: PathBuf,
    is_attached: bool,
    fuse2fs: Option<Child>,
    write_back: Option<WriteBack>,
}

impl Mounted {
    /// Mounts a clustered disk. Its files are written back at the age `write_back`, which a lab
    /// with a drill does not have.
    pub(super) fn new(
        point: &MountPoint,
        write_back: Option<Duration>,
        lab: &str,
    ) -> io::Result<Self> {
        let mut mounted = Self {
            directory: point.directory.clone(),
            is_attached: false,
            fuse2fs: None,
            write_back: None,
        };
        if is_root() {
            let options = strict(write_back.is_none());
            mount_ext4(&point.loop_file, &point.directory, options, lab)?;
            mounted.is_attached = true;
        } else {
            mounted.start_fuse2fs(&point.loop_file, lab)?;
        }
        // The loop device keeps the FUSE file open, so the file's mount can go. Detach it, because
        // tools such as `df` would hang on that mount while the node is frozen.
        detach(&point.loop_file)?;
        let start = |age| WriteBack::start(point.directory.clone(), age);
        mounted.write_back = write_back.map(start).transpose()?;
        Ok(mounted)
    }

    /// Mounts a machine's own disk.
    pub(super) fn of_own_disk(
        point: &MountPoint,
        options: OwnDiskOptions,
        lab: &str,
    ) -> io::Result<Self> {
        let barrier = if options.is_kept { "" } else { ",nobarrier" };
        let options = format!("{barrier}{}", strict(options.is_drilled));
        Self::in_kernel(&point.loop_file, &point.directory, &options, lab)
    }

    /// Mounts the partition of a throwaway image over a directory.
    pub(super) fn of_image(
        image: &Path,
        partition: Range<u64>,
        directory: &Path,
        lab: &str,
    ) -> io::Result<Self> {
        let offset = partition.start;
        let size = partition.end - partition.start;
        let options = format!(",nobarrier,offset={offset},sizelimit={size}");
        Self::in_kernel(image, directory, &options, lab)
    }

    fn in_kernel(image: &Path, directory: &Path, options: &str, lab: &str) -> io::Result<Self> {
        mount_ext4(image, directory, options, lab)?;
        Ok(Self {
            directory: directory.to_owned(),
            is_attached: true,
            fuse2fs: None,
            write_back: None,
        })
    }

    fn start_fuse2fs(&mut self, file: &Path, lab: &str) -> io::Result<()> {
        // Exit code 1: errors were corrected.
        run(of_lab("e2fsck", lab).arg("-fy").arg(file), 1)?;
        let device = |path: &Path| fs::metadata(path).map(|it| it.dev()).ok();
        let below = device(&self.directory);
        // fusermount3 mounts only on a directory that the user may write to.
        fs::set_permissions(&self.directory, Permissions::from_mode(0o755))?;
        let mut command = of_lab("fuse2fs", lab);
        command
            .args([file, &self.directory])
            .args(["-f", "-o", "fakeroot"]);
        let child = self.fuse2fs.insert(command.stderr(Stdio::null()).spawn()?);
        poll(|| device(&self.directory) != below || has_ended(child));
        self.is_attached = device(&self.directory) != below;
        let failed = || io::Error::other("fuse2fs did not mount it");
        self.is_attached.then_some(()).ok_or_else(failed)
    }

    /// Empties a new file system, since databases need an empty directory, and makes it writable
    /// for all users unless it has an owner.
    pub(super) fn initialize(&self, has_owner: bool) -> io::Result<()> {
        fs::remove_dir(self.directory.join("lost+found"))?;
        if !has_owner {
            fs::set_permissions(&self.directory, Permissions::from_mode(0o1777))?;
        }
        File::open(&self.directory)?.sync_all()
    }

    /// Writes out what is cached, and unmounts. Files that are still open do not prevent that.
    pub(super) fn unmount(mut self) -> io::Result<()> {
        self.write_back = None;
        let root = File::open(&self.directory)?;
        rustix::fs::syncfs(&root)?;
        // The fsync of the root directory is what makes fuse2fs write out its cache.
        root.sync_all()?;
        drop(root);
        self.is_attached = false;
        detach(&self.directory)?;
        if let Some(child) = &mut self.fuse2fs {
            poll(|| has_ended(child));
        }
        Ok(())
    }
}

impl Drop for Mounted {
    fn drop(&mut self) {
        if self.is_attached {
            let _left_to_the_ledger = detach(&self.directory);
        }
        if let Some(mut child) = self.fuse2fs.take() {
            let _ended = child.kill().and_then(|()| child.wait());
            let _gone = prepare(&self.directory);
        }
    }
}

fn has_ended(child: &mut Child) -> bool {
    !matches!(child.try_wait(), Ok(None))
}

/// Waits for a condition, at most [`FUSE2FS_TIMEOUT`].
fn poll(mut is_met: impl FnMut() -> bool) {
    let until = Instant::now() + FUSE2FS_TIMEOUT;
    while !is_met() && Instant::now() < until {
        sleep(Duration::from_millis(5));
    }
}
