//! Rewrites PowerShell's command line so that our start-up script runs before the user's commands.
//!
//! Source: `pwsh -Help`. Options may be abbreviated; a first word that is not an option is a file.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

/// A rewritten command line.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Started {
    /// The arguments for PowerShell.
    pub(super) arguments: Vec<String>,
    /// The user's script, which our start-up script has to run.
    pub(super) script: Option<String>,
    /// The line that has to precede commands from standard input.
    pub(super) first_input: Option<String>,
}

/// Options that are followed by a value, each with the length of its shortest abbreviation.
const WITH_VALUE: [(&str, usize); 15] = [
    ("configurationfile", 14),
    ("configurationname", 6),
    ("custompipename", 2),
    ("ea", 2),
    ("encodedarguments", 8),
    ("ep", 2),
    ("executionpolicy", 2),
    ("if", 2),
    ("inputformat", 3),
    ("of", 2),
    ("outputformat", 1),
    ("settingsfile", 8),
    ("windowstyle", 1),
    ("workingdirectory", 2),
    ("wd", 2),
];

fn is(word: &str, option: &str, shortest: usize) -> bool {
    let name = word.trim_start_matches('-').to_ascii_lowercase();
    word.starts_with('-') && name.len() >= shortest && option.starts_with(&name)
}

fn own(argv: &[&str]) -> Vec<String> {
    argv.iter().map(|it| (*it).to_owned()).collect()
}

/// Returns a command that runs the Base64 text of `-EncodedCommand`.
fn decoding(text: &str) -> String {
    let text = text.replace('\'', "''");
    format!(
        "$LooksaliveBlock = [scriptblock]::Create([Text.Encoding]::Unicode.GetString(\
         [Convert]::FromBase64String('{text}'))); \
         $LooksaliveInput = [Microsoft.FailoverClusters.PowerShell.StandardInput]::For(\
         $LooksaliveBlock); if ($null -eq $LooksaliveInput) {{ . $LooksaliveBlock @args }} \
         else {{ $LooksaliveInput | . $LooksaliveBlock @args }}"
    )
}

/// Wraps a command that uses Windows account types, so that it is compiled only after our modules
/// have replaced those types. PowerShell resolves .NET types when it compiles a command.
fn deferred(command: &str) -> String {
    if !command.to_ascii_lowercase().contains("security.principal.") {
        return command.to_owned();
    }
    format!(
        ". ([scriptblock]::Create('{}')) @args",
        command.replace('\'', "''")
    )
}

/// Rewrites `arguments` so that the start-up script `first` runs before the script or command that
/// they name. Returns `None` if the first argument is an option that does not say what to run.
fn replaced(first: &str, arguments: &[String]) -> Option<Started> {
    let import = format!(". '{}'", first.replace('\'', "''"));
    let command = |option, text: &str| own(&[option, &format!("{import}; {}", deferred(text))]);
    let mut started = Started::default();
    started.arguments = match arguments {
        [option, dash, ..]
            if dash == "-" && (is(option, "command", 1) || is(option, "file", 1)) =>
        {
            started.first_input = Some(import);
            arguments.to_vec()
        }
        [option, script, rest @ ..] if is(option, "file", 1) => {
            started.script = Some(script.clone());
            [&own(&["-File", first]), rest].concat()
        }
        [script, rest @ ..] if !script.starts_with('-') => {
            started.script = Some(script.clone());
            [&own(&["-File", first]), rest].concat()
        }
        [option, rest @ ..] if is(option, "command", 1) => command("-Command", &rest.join(" ")),
        [option, text, rest @ ..] if is(option, "commandwithargs", 8) || is(option, "cwa", 3) => {
            [&command("-CommandWithArgs", text), rest].concat()
        }
        [option, text, rest @ ..] if is(option, "encodedcommand", 1) || is(option, "ec", 2) => {
            // It stays encoded: PowerShell then binds its arguments, and reports warnings as XML.
            let whole = format!("{import}; {}", decoding(text));
            let bytes = Vec::from_iter(whole.encode_utf16().flat_map(u16::to_le_bytes));
            [&own(&["-EncodedCommand", &STANDARD.encode(bytes)]), rest].concat()
        }
        [option, ..] if is(option, "version", 1) => arguments.to_vec(),
        _ => return None,
    };
    Some(started)
}

/// Returns the command line that runs the script `first` before everything else.
pub(super) fn with(first: &str, arguments: &[String]) -> Started {
    let mut place = 0;
    while let Some((before, rest @ [word, ..])) = arguments.split_at_checked(place) {
        if let Some(mut started) = replaced(first, rest) {
            started.arguments.splice(..0, before.iter().cloned());
            return started;
        }
        let has_value = WITH_VALUE
            .iter()
            .any(|(option, short)| is(word, option, *short));
        place += if has_value { 2 } else { 1 };
    }
    Started {
        arguments: [arguments, &own(&["-NoExit", "-File", first])].concat(),
        ..Started::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn started(line: &str) -> (String, Option<String>) {
        let argv: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
        let started = with("/m/first.ps1", &argv);
        (started.arguments.join(" "), started.script)
    }

    #[test]
    fn a_script_keeps_its_arguments() {
        let script = Some("report.ps1".to_owned());
        let expected = "-NoProfile -File /m/first.ps1 -Days 3".to_owned();
        for line in [
            "-NoProfile -File report.ps1 -Days 3",
            "-NoProfile report.ps1 -Days 3",
            "-NoProfile -f report.ps1 -Days 3",
        ] {
            assert_eq!(started(line), (expected.clone(), script.clone()), "{line}");
        }
        let moved = started("-wd /data -File report.ps1").0;
        assert_eq!(moved, "-wd /data -File /m/first.ps1");
    }

    #[test]
    fn a_command_runs_after_ours_and_a_shell_stays() {
        let (line, script) = started("-NoProfile -c Get-Cluster | fl");
        assert_eq!(
            line,
            "-NoProfile -Command . '/m/first.ps1'; Get-Cluster | fl"
        );
        assert_eq!(script, None);
        assert_eq!(started("-NoLogo").0, "-NoLogo -NoExit -File /m/first.ps1");
        assert_eq!(started("").0, "-NoExit -File /m/first.ps1");
    }

    #[test]
    fn commands_from_standard_input_come_after_ours() {
        for line in [["-Command", "-"], ["-File", "-"]] {
            let started = with("/m/first.ps1", &own(&line));
            assert_eq!(started.arguments, line);
            assert_eq!(started.first_input.unwrap(), ". '/m/first.ps1'");
        }
        assert_eq!(with("/m/first.ps1", &own(&["-c", "1"])).first_input, None);
    }

    #[test]
    fn no_other_way_to_give_a_command_goes_without_ours() {
        assert!(started("-cwa $args 1").0.contains(" . '/m/first.ps1'; "));
        for line in [
            "-ep Bypass -ec MQA=",
            "-e MQA= -NoProfile",
            "-ea MQA= -e MQA=",
        ] {
            let (changed, script) = started(line);
            let mut words = changed.split(' ').skip_while(|it| *it != "-EncodedCommand");
            let mut bytes = STANDARD.decode(words.nth(1).unwrap()).unwrap();
            bytes.retain(|it| *it != 0);
            assert!(bytes.starts_with(b". '/m/first.ps1'; "), "{changed}");
            assert_eq!(script, None);
        }
    }
}
