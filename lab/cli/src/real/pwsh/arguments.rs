//! The command line of PowerShell, changed so that a script of ours runs before what was asked for.
//!
//! Facts: `pwsh -Help`. Options may be shortened; a first word that is none is a file.

/// A changed command line.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Started {
    /// What PowerShell is given.
    pub(super) arguments: Vec<String>,
    /// The script that ours has to run.
    pub(super) script: Option<String>,
}

/// Options that are followed by a value, with how short they may be.
const WITH_VALUE: [(&str, usize); 10] = [
    ("configurationfile", 14),
    ("configurationname", 6),
    ("custompipename", 2),
    ("executionpolicy", 2),
    ("inputformat", 3),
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

/// What an option and the words after it have PowerShell run.
fn command(option: &str, rest: &[String]) -> Option<String> {
    let is_base64 = |it: char| it.is_ascii_alphanumeric() || "+/=".contains(it);
    match rest {
        [first, ..] if is(option, "command", 1) && first != "-" => Some(rest.join(" ")),
        [text] if is(option, "encodedcommand", 1) && text.chars().all(is_base64) => Some(format!(
            "Invoke-Expression ([Text.Encoding]::Unicode.GetString(\
             [Convert]::FromBase64String('{text}')))"
        )),
        _ => None,
    }
}

/// Has `first` run before everything else.
pub(super) fn with(first: &str, arguments: &[String]) -> Started {
    let own = |words: &[&str]| words.iter().map(|it| (*it).to_owned()).collect::<Vec<_>>();
    let mut place = 0;
    while let Some(word) = arguments.get(place) {
        let before = arguments.get(..place).unwrap_or_default();
        let after = |skipped: usize| arguments.get(place + skipped..).unwrap_or_default();
        let is_file = is(word, "file", 1);
        if is_file || !word.starts_with('-') {
            let (script, rest) = match is_file {
                true => (after(1).first().cloned(), after(2)),
                false => (Some(word.clone()), after(1)),
            };
            let arguments = [before, &own(&["-File", first]), rest].concat();
            return Started { arguments, script };
        }
        if let Some(command) = command(word, after(1)) {
            let quoted = first.replace('\'', "''");
            let text = format!(". '{quoted}'; {command}");
            let arguments = [before, &own(&["-Command", &text])].concat();
            return Started {
                arguments,
                script: None,
            };
        }
        // Commands in other clothes find the modules by themselves.
        if is(word, "command", 1) || is(word, "encodedcommand", 1) || is(word, "version", 1) {
            return Started {
                arguments: arguments.to_vec(),
                script: None,
            };
        }
        let has_value = WITH_VALUE
            .iter()
            .any(|(option, short)| is(word, option, *short));
        place += if has_value { 2 } else { 1 };
    }
    let arguments = [arguments, &own(&["-NoExit", "-File", first])].concat();
    Started {
        arguments,
        script: None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn started(line: &str) -> (String, Option<String>) {
        let words: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
        let started = with("/m/first.ps1", &words);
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
    fn what_comes_from_standard_input_is_left_alone() {
        assert_eq!(started("-Command -").0, "-Command -");
    }
}
