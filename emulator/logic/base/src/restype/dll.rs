//! A resource DLL as the program of its type. To resource control it is a plug-in; only the
//! resource host treats it differently.

/// No command line begins like this, and no file of Windows has a `|` in its name.
const PREFIX: &str = "dll|";

/// A resource DLL that is loaded. Relative paths start at the lab file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Dll<'a> {
    /// Its file.
    pub path: &'a str,
    /// A batch file that runs before it is loaded.
    pub setup: Option<&'a str>,
}

impl<'a> Dll<'a> {
    /// Whether a DllName is the path of a file to load. Any other name is only shown.
    #[must_use]
    pub fn is_path(name: &str) -> bool {
        ["/", "./", "../"].iter().any(|it| name.starts_with(it)) && !name.contains('|')
    }

    /// The DLL that the program of a type stands for, if any.
    #[must_use]
    pub fn of_program(program: &'a str) -> Option<Self> {
        let (path, setup) = program.strip_prefix(PREFIX)?.split_once('|')?;
        let setup = Some(setup).filter(|it| !it.is_empty());
        Some(Self { path, setup })
    }

    /// How it is stored as the program of its type.
    #[must_use]
    pub fn program(&self) -> String {
        format!("{PREFIX}{}|{}", self.path, self.setup.unwrap_or_default())
    }
}
