//! Encodes a resource DLL as the `Program` value of its resource type, which otherwise holds a
//! plug-in's command line. Resource control therefore treats a DLL as a plug-in; only the resource
//! host knows the difference.

/// The prefix that marks a DLL. No command line starts with it, and `|` is invalid in Windows file
/// names.
const PREFIX: &str = "dll|";

/// A resource DLL that is loaded. Relative paths start at the lab file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Dll<'a> {
    /// The path of the DLL.
    pub path: &'a str,
    /// A batch file that runs before the DLL is loaded.
    pub setup: Option<&'a str>,
}

impl<'a> Dll<'a> {
    /// Returns whether a DllName is the path of a file to load. Any other name is only displayed.
    #[must_use]
    pub fn is_path(name: &str) -> bool {
        ["/", "./", "../"].iter().any(|it| name.starts_with(it)) && !name.contains('|')
    }

    /// Decodes the program of a resource type. Returns `None` if it is not a DLL.
    #[must_use]
    pub fn of_program(program: &'a str) -> Option<Self> {
        let (path, setup) = program.strip_prefix(PREFIX)?.split_once('|')?;
        let setup = Some(setup).filter(|it| !it.is_empty());
        Some(Self { path, setup })
    }

    /// Encodes the DLL as the program of its type.
    #[must_use]
    pub fn program(&self) -> String {
        format!("{PREFIX}{}|{}", self.path, self.setup.unwrap_or_default())
    }
}
