//! Inspects a DLL's file for its width (32 or 64 bits) and for imports that looksalive lacks.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::{fmt, fs};

use object::{Architecture, NameOrOrdinal, Object};

const HEADER: &str = include_str!("../windows/resource.h");
/// The libraries that looksalive provides. All others come from Wine or with the DLL.
const OURS: [&str; 2] = ["clusapi.dll", "resutils.dll"];

/// The processor that a DLL is built for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Width {
    /// x86-64
    Bits64,
    /// x86
    Bits32,
}

impl fmt::Display for Width {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Bits64 => "64-bit",
            Self::Bits32 => "32-bit",
        })
    }
}

struct Image {
    architecture: Architecture,
    has_startup: bool,
    /// The imports as library and function, including delay-loaded ones.
    imports: Vec<(String, String)>,
}

/// Returns the width of a resource DLL whose imports are all provided.
///
/// # Errors
/// As [`examine`], and when a function is missing.
pub fn inspect(path: &Path) -> Result<Width, String> {
    let (width, missing) = examine(path)?;
    missing.map_or(Ok(width), Err)
}

/// Returns the width of a resource DLL. If the DLL, or a library that it loads from its directory,
/// imports cluster functions that looksalive lacks, also returns a message that names them.
///
/// # Errors
/// When the file is not a resource DLL that the monitor can load.
pub fn examine(path: &Path) -> Result<(Width, Option<String>), String> {
    let image = read(path)?;
    let shown = path.display();
    let width = match image.architecture {
        Architecture::X86_64 => Width::Bits64,
        Architecture::I386 => Width::Bits32,
        other => {
            return Err(format!(
                "{shown} is built for {other:?}; use a build for x86-64 or x86"
            ));
        }
    };
    if !image.has_startup {
        return Err(format!(
            "{shown} does not export Startup, so it is not a resource DLL of version 1"
        ));
    }
    let mut imports = image.imports;
    let mut seen = BTreeSet::new();
    let mut missing = BTreeSet::new();
    while let Some((library, function)) = imports.pop() {
        if OURS.contains(&library.as_str()) {
            if !is_provided(&library, &function) {
                missing.insert(format!("{library}!{}", function.escape_debug()));
            }
        } else if seen.insert(library.clone())
            && let Some(own) = beside(path, &library)
        {
            imports.extend(read(&own)?.imports);
        }
    }
    let names = Vec::from_iter(missing).join(", ");
    let missing = format!("{shown} imports functions that looksalive does not provide: {names}");
    Ok((width, (!names.is_empty()).then_some(missing)))
}

fn is_provided(library: &str, function: &str) -> bool {
    let section = HEADER.split("/* ").find(|it| it.starts_with(library));
    section.is_some_and(|it| it.contains(&format!("WINAPI {function}(")))
}

fn beside(path: &Path, library: &str) -> Option<PathBuf> {
    let mut entries = fs::read_dir(std::path::absolute(path).ok()?.parent()?)
        .ok()?
        .flatten();
    Some(
        entries
            .find(|it| it.file_name().eq_ignore_ascii_case(library))?
            .path(),
    )
}

fn read(path: &Path) -> Result<Image, String> {
    let shown = path.display();
    if !path.is_file() {
        return Err(format!("there is no file {shown}"));
    }
    let bytes = fs::read(path).map_err(|why| format!("cannot read {shown}: {why}"))?;
    parse(&bytes).map_err(|why| format!("{shown} is not a DLL of Windows: {why}"))
}

fn parse(bytes: &[u8]) -> object::Result<Image> {
    let file = object::File::parse(bytes)?;
    let text = |name: NameOrOrdinal<&[u8]>| match name {
        NameOrOrdinal::Name(it) => String::from_utf8_lossy(it).into_owned(),
        NameOrOrdinal::Ordinal(it) => format!("#{it}"),
    };
    let mut imports = Vec::new();
    for import in file.imports()? {
        let import = import?;
        let library = String::from_utf8_lossy(import.library()).to_lowercase();
        imports.push((library, text(import.name())));
    }
    Ok(Image {
        architecture: file.architecture(),
        has_startup: file
            .exports()?
            .flatten()
            .any(|it| text(it.name()) == "Startup"),
        imports,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_function_is_provided_by_its_whole_name_and_only_by_its_own_library() {
        assert!(is_provided("clusapi.dll", "OpenCluster"));
        assert!(is_provided("resutils.dll", "ClusWorkerCreate"));
        assert!(!is_provided("clusapi.dll", "ClusWorkerCreate"));
        assert!(!is_provided("clusapi.dll", "OpenClusterGroup"));
        assert!(!is_provided("clusapi.dll", "Open"));
    }
}
