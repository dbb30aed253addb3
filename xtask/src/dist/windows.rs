//! The zip for Windows, and the manifests by which winget and Scoop install it from a release.

use std::fs;
use std::path::Path;

use super::{VERSION, copy_texts, sha256, shown};
use crate::verdict::SKIP_MARK;
use crate::{program, repository};
use anyhow::{Context, Result};
use serde_json::{Value, json};

const TARGET: &str = "x86_64-pc-windows-gnu";
const ABOUT: &str = "Test lab and conformance emulator for Windows-style failover clusters";
/// The version of winget's manifest schema.
const WINGET_SCHEMA: &str = "1.6.0";

/// Builds the program, and writes the zip and the manifests into a folder.
pub(super) fn make(module: &Path, folder: &Path) -> Result<()> {
    if !program::has_target("rustc", TARGET)? {
        println!(
            "{SKIP_MARK}no program for Windows; `scripts/install-tools windows-target mingw zip`"
        );
        return Ok(());
    }
    let built = super::build(TARGET, "windows", &[("LOOKSALIVE_MODULE", shown(module))])?;
    let files = folder.join("root");
    let name = format!("looksalive-{VERSION}-windows-x64.zip");
    copy_texts(&files)?;
    fs::copy(built.join("looksalive.exe"), files.join("looksalive.exe"))?;
    let zip = folder.join(&name);
    program::run("zip", &["-9", "-qrjX", shown(&zip), shown(&files)], &[])?;
    fs::remove_dir_all(files)?;
    let Some(address) = repository::address() else {
        println!(
            "no manifests for winget and Scoop, which name a download; {}",
            repository::HINT
        );
        return Ok(());
    };
    let url = format!("{address}/releases/download/v{VERSION}/{name}");
    for (name, text) in manifests(&address, &url, &sha256(&zip)?)? {
        fs::write(folder.join(name), text)?;
    }
    Ok(())
}

/// Returns the names and texts of Scoop's manifest and of the three that winget needs.
fn manifests(address: &str, url: &str, hash: &str) -> Result<Vec<(String, String)>> {
    let owner = address.rsplit('/').nth(1).filter(|it| !it.is_empty());
    let owner = owner.with_context(|| format!("{address} does not end in OWNER/NAME"))?;
    let scoop = json!({
        "version": VERSION,
        "description": ABOUT,
        "homepage": address,
        "license": "MIT|Apache-2.0",
        "architecture": { "64bit": { "url": url, "hash": hash } },
        "bin": "looksalive.exe",
    });
    let installer = json!({
        "InstallerType": "zip",
        "NestedInstallerType": "portable",
        "NestedInstallerFiles": [{ "RelativeFilePath": "looksalive.exe" }],
        "MinimumOSVersion": "10.0.14393.0",
        "Installers": [{ "Architecture": "x64", "InstallerUrl": url, "InstallerSha256": hash }],
    });
    let locale = json!({
        "PackageLocale": "en-US",
        "Publisher": owner,
        "PackageName": "looksalive",
        "PackageUrl": address,
        "License": "MIT OR Apache-2.0",
        "ShortDescription": ABOUT,
        "Moniker": "looksalive",
    });
    let id = format!("{owner}.looksalive");
    let winget = |ending: &str, kind: &str, keys: &Value| {
        // A value in JSON is valid YAML.
        let keys = keys.as_object().into_iter().flatten();
        let keys: String = keys.map(|(key, it)| format!("{key}: {it}\n")).collect();
        let text = format!(
            "# yaml-language-server: $schema=https://aka.ms/winget-manifest.{kind}.{WINGET_SCHEMA}\
             .schema.json\nPackageIdentifier: {id}\nPackageVersion: {VERSION}\n{keys}\
             ManifestType: {kind}\nManifestVersion: {WINGET_SCHEMA}\n"
        );
        (format!("{id}{ending}.yaml"), text)
    };
    Ok(vec![
        ("looksalive.json".to_owned(), format!("{scoop:#}\n")),
        winget("", "version", &json!({ "DefaultLocale": "en-US" })),
        winget(".installer", "installer", &installer),
        winget(".locale.en-US", "defaultLocale", &locale),
    ])
}
