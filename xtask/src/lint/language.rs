//! Detects the language of a file.

/// A language other than Rust.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Language {
    Shell,
    Python,
    JavaScript,
    PowerShell,
    CSharp,
    /// A file of an npm package, of whatever language, that is shipped as it is.
    Vendored,
}

impl Language {
    /// Returns the language of a file, by its extension or else by the interpreter in its first
    /// line.
    pub(super) fn of(path: &str, text: &str) -> Option<Self> {
        match path.rsplit('.').next()? {
            _ if path.starts_with("lab/page/web/vendor/") => Some(Self::Vendored),
            "sh" | "bash" => Some(Self::Shell),
            "py" => Some(Self::Python),
            "js" | "mjs" | "cjs" => Some(Self::JavaScript),
            "ps1" | "psm1" | "psd1" => Some(Self::PowerShell),
            "cs" => Some(Self::CSharp),
            _ => Self::of_interpreter(text.strip_prefix("#!")?.lines().next()?),
        }
    }

    fn of_interpreter(line: &str) -> Option<Self> {
        line.split(['/', ' ']).find_map(|word| match word {
            "sh" | "bash" | "dash" => Some(Self::Shell),
            "python" | "python3" => Some(Self::Python),
            "node" => Some(Self::JavaScript),
            "pwsh" => Some(Self::PowerShell),
            _ => None,
        })
    }

    pub(super) fn extension(self) -> &'static str {
        match self {
            Self::Shell => "sh",
            Self::Python => "py",
            Self::JavaScript | Self::Vendored => "mjs",
            Self::PowerShell => "ps1",
            Self::CSharp => "cs",
        }
    }
}
