//! Gives a process a private host name and `/etc/hosts`, without isolating it otherwise.

use std::path::Path;
use std::{fs, io};

use rustix::mount::mount_bind;
use rustix::thread::{
    CapabilitySet, capabilities, configure_capability_in_ambient_set, set_capabilities,
};

use super::context;
use super::mounts::{leave, mount_tmpfs};

/// Moves this process, which must have one thread, into new namespaces. There `folder` contains
/// `hosts`, which is bound to `/etc/hosts`, and `original`, with that file's original text.
/// Programs that the process starts may change their host name.
///
/// # Errors
/// When this user may not create namespaces. The process may then be left in a user namespace in
/// which it has no rights, so try this in a disposable process.
pub fn enter(folder: &Path, host_name: Option<&str>) -> io::Result<()> {
    let hosts = fs::read("/etc/hosts").map_err(context("cannot read /etc/hosts"))?;
    let switch = fs::read_to_string("/etc/nsswitch.conf").unwrap_or_default();
    let has_user_namespace = leave().map_err(context("cannot create a namespace"))?;
    mount_tmpfs(folder).map_err(context("cannot mount in a namespace"))?;
    fs::write(folder.join("original"), &hosts)?;
    let cover = |name: &str, text: &[u8]| {
        fs::write(folder.join(name), text)?;
        let bound = mount_bind(folder.join(name), Path::new("/etc").join(name));
        bound.map_err(context(format!("cannot cover /etc/{name}")))
    };
    cover("hosts", &hosts)?;
    if let Some(changed) = with_files_first(&switch) {
        cover("nsswitch.conf", changed.as_bytes())?;
    }
    if let Some(name) = host_name {
        rustix::system::sethostname(name.as_bytes())?;
    }
    if has_user_namespace {
        keep_capability().map_err(context("cannot keep the right to set the host name"))?;
    }
    Ok(())
}

/// Lets child programs keep `CAP_SYS_ADMIN`, which applies only inside the user namespace.
fn keep_capability() -> rustix::io::Result<()> {
    let mut sets = capabilities(None)?;
    sets.inheritable |= CapabilitySet::SYS_ADMIN;
    set_capabilities(None, sets)?;
    configure_capability_in_ambient_set(CapabilitySet::SYS_ADMIN, true)
}

/// Returns an `nsswitch.conf` that consults `/etc/hosts` first, or `None` if `switch` already does.
fn with_files_first(switch: &str) -> Option<String> {
    switch.lines().find_map(|line| {
        let sources = line.trim_start().strip_prefix("hosts:")?;
        let is_first = sources.split_whitespace().next() == Some("files");
        let others = switch.lines().filter(|it| *it != line);
        let own = format!("hosts: files {}\n", sources.trim());
        (!is_first).then(|| others.chain([own.as_str()]).collect::<Vec<_>>().join("\n"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_hosts_file_is_read_before_any_service_is_asked() {
        let changed = with_files_first("hosts:  resolve [!UNAVAIL=return] dns\nrpc: db\n");
        let expected = "rpc: db\nhosts: files resolve [!UNAVAIL=return] dns\n";
        assert_eq!(changed.as_deref(), Some(expected));
        assert_eq!(with_files_first("# hosts: dns\nhosts: files dns\n"), None);
    }
}
