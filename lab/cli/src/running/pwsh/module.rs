//! The PowerShell modules, which are embedded in the program and unpacked into the user's cache.
//!
//! The folder is named after a hash of its content, so that each version of the program has its
//! own. PowerShell's compiled files are stored beside the sources.

use std::ffi::OsString;

use std::path::{Path, PathBuf};
use std::{env, fs, io};

use anyhow::{Context, bail};
use lab_session::description::guid;

/// The module of the cluster's cmdlets.
pub(super) const NAME: &str = "FailoverClusters";

/// The folder beside the modules that comes first on the shell's PATH.
pub(crate) const PROGRAMS: &str = "programs";

/// Programs that act on the whole machine. A stand-in of each name goes into [`PROGRAMS`], so that
/// it acts on the lab's node instead, even when another program starts it.
const SHADOWED: [&str; 7] = [
    "halt",
    "net.exe",
    "poweroff",
    "reboot",
    "sc.exe",
    "shutdown",
    "shutdown.exe",
];

/// The Windows modules that scripts import by name. They are empty here, because our module
/// LabWindows defines their commands.
const EMPTY_MODULES: [&str; 11] = [
    "ActiveDirectory",
    "CimCmdlets",
    "DnsClient",
    "Hyper-V",
    "NetAdapter",
    "NetConnection",
    "NetLbfo",
    "NetTCPIP",
    "ServerManager",
    "SqlServer",
    "Storage",
];

macro_rules! file {
    ($name:literal) => {
        (
            $name,
            include_str!(concat!("../../../../powershell/", $name)),
        )
    };
}

/// Every file by its path below the folder of modules.
const FILES: &[(&str, &str)] = &[
    file!("FailoverClusters/Absent.cs"),
    file!("FailoverClusters/AbsentHosts.cs"),
    file!("FailoverClusters/AbsentRules.cs"),
    file!("FailoverClusters/Accounts.cs"),
    file!("FailoverClusters/Answers.cs"),
    file!("FailoverClusters/Api.cs"),
    file!("FailoverClusters/Cim.cs"),
    file!("FailoverClusters/CimCluster.cs"),
    file!("FailoverClusters/CimCommands.cs"),
    file!("FailoverClusters/CimMachine.cs"),
    file!("FailoverClusters/CimMethods.cs"),
    file!("FailoverClusters/CimNetwork.cs"),
    file!("FailoverClusters/CimStorage.cs"),
    file!("FailoverClusters/CimUpdates.cs"),
    file!("FailoverClusters/Cluster.cs"),
    file!("FailoverClusters/ClusterObject.cs"),
    file!("FailoverClusters/Command.cs"),
    file!("FailoverClusters/Computer.cs"),
    file!("FailoverClusters/Condition.cs"),
    file!("FailoverClusters/Disks.cs"),
    file!("FailoverClusters/Enums.cs"),
    file!("FailoverClusters/FailoverClusters.format.ps1xml"),
    file!("FailoverClusters/FailoverClusters.psd1"),
    file!("FailoverClusters/FaultDomains.cs"),
    file!("FailoverClusters/Get.cs"),
    file!("FailoverClusters/Groups.cs"),
    file!("FailoverClusters/Json.cs"),
    file!("FailoverClusters/Lab.cs"),
    file!("FailoverClusters/Making.cs"),
    file!("FailoverClusters/Members.cs"),
    file!("FailoverClusters/Names.cs"),
    file!("FailoverClusters/Networks.cs"),
    file!("FailoverClusters/Nodes.cs"),
    file!("FailoverClusters/Parameters.cs"),
    file!("FailoverClusters/Quorum.cs"),
    file!("FailoverClusters/Reports.cs"),
    file!("FailoverClusters/Resources.cs"),
    file!("FailoverClusters/Roles.cs"),
    file!("FailoverClusters/Snapshot.cs"),
    file!("FailoverClusters/StandardInput.cs"),
    file!("FailoverClusters/Storage.cs"),
    file!("FailoverClusters/StorageValidation.cs"),
    file!("FailoverClusters/Structure.cs"),
    file!("FailoverClusters/Topology.cs"),
    file!("FailoverClusters/Validation.cs"),
    file!("FailoverClusters/WindowsDirectory.cs"),
    file!("FailoverClusters/WindowsEnvironment.cs"),
    file!("FailoverClusters/WindowsEvents.cs"),
    file!("FailoverClusters/WindowsHyperV.cs"),
    file!("FailoverClusters/WindowsIdentity.cs"),
    file!("FailoverClusters/WindowsMachine.cs"),
    file!("FailoverClusters/WindowsNames.cs"),
    file!("FailoverClusters/WindowsNetwork.cs"),
    file!("FailoverClusters/WindowsProducts.cs"),
    file!("FailoverClusters/WindowsPrograms.cs"),
    file!("FailoverClusters/WindowsRegistry.cs"),
    file!("FailoverClusters/WindowsRemoting.cs"),
    file!("FailoverClusters/WindowsServices.cs"),
    file!("FailoverClusters/WindowsSessions.cs"),
    file!("FailoverClusters/WindowsStorage.cs"),
    file!("FailoverClusters/build.ps1"),
    file!("LabWindows/LabWindows.format.ps1xml"),
    file!("LabWindows/LabWindows.psd1"),
    file!("LabWindows/LabWindows.psm1"),
    file!("LabWindows/import.ps1"),
    file!("LabWindows/program.ps1"),
    file!("LabWindows/program.sh"),
    file!("LabWindows/shell.ps1"),
];

/// Returns the folder of the modules, unpacking them if necessary.
pub(super) fn unpack() -> anyhow::Result<PathBuf> {
    let texts: Vec<&str> = FILES
        .iter()
        .flat_map(|(name, text)| [*name, *text])
        .collect();
    let caches = caches(|name| env::var_os(name))?.join("looksalive/powershell");
    let folder = caches.join(guid(&texts));
    if !folder.exists() {
        // Unpack into a private folder and rename it, so that the first of concurrent processes
        // wins.
        let own = caches.join(format!("{}.new", std::process::id()));
        write(&own).with_context(|| format!("cannot write to {}", own.display()))?;
        if let Err(error) = fs::rename(&own, &folder) {
            let _removed = fs::remove_dir_all(&own);
            if !folder.exists() {
                bail!("cannot make {}: {error}", folder.display());
            }
        }
    }
    Ok(folder)
}

fn write(folder: &Path) -> io::Result<()> {
    // On Windows, PowerShell must not find the stand-ins for the commands of Windows itself.
    for (name, text) in FILES
        .iter()
        .filter(|(name, _)| !(platform::IS_WINDOWS && name.starts_with("LabWindows/LabWindows.")))
    {
        let path = folder.join(name);
        fs::create_dir_all(path.parent().unwrap_or(folder))?;
        fs::write(path, text)?;
    }
    for name in EMPTY_MODULES {
        fs::create_dir_all(folder.join(name))?;
        fs::write(folder.join(name).join(format!("{name}.psm1")), "")?;
    }
    let programs = folder.join(PROGRAMS);
    fs::create_dir_all(&programs)?;
    for name in SHADOWED {
        platform::create_script(&programs.join(name), file!("LabWindows/program.sh").1)?;
    }
    Ok(())
}

/// Returns the user's cache directory (XDG Base Directory Specification).
pub(crate) fn caches(variable: impl Fn(&str) -> Option<OsString>) -> anyhow::Result<PathBuf> {
    let absolute = |name| {
        variable(name)
            .map(PathBuf::from)
            .filter(|it| it.is_absolute())
    };
    let home = || Some(absolute("HOME")?.join(".cache"));
    absolute("XDG_CACHE_HOME")
        .or_else(home)
        .or_else(|| absolute("LOCALAPPDATA"))
        .context("there is no cache directory; set HOME or XDG_CACHE_HOME")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_of_the_modules_travels_along() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../powershell");
        let mut there = Vec::new();
        for module in fs::read_dir(&root).unwrap() {
            let module = module.unwrap();
            for file in fs::read_dir(module.path()).unwrap() {
                let names = (module.file_name(), file.unwrap().file_name());
                there.push(format!("{}/{}", names.0.display(), names.1.display()));
            }
        }
        there.sort();
        let known: Vec<&str> = FILES.iter().map(|(name, _)| *name).collect();
        assert_eq!(there, known);
    }

    #[test]
    fn caches_are_where_the_user_says_or_at_home() {
        let of = |set: &'static [(&str, &str)]| {
            caches(move |name| {
                let found = set.iter().find(|(it, _)| *it == name);
                found.map(|(_, value)| OsString::from(value))
            })
        };
        let both = of(&[("XDG_CACHE_HOME", "/c"), ("HOME", "/h")]);
        assert_eq!(both.unwrap(), Path::new("/c"));
        let relative = of(&[("XDG_CACHE_HOME", "c"), ("HOME", "/h")]);
        assert_eq!(relative.unwrap(), Path::new("/h/.cache"));
        assert!(of(&[]).is_err());
    }
}
