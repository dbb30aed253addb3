//! Starts the agent (the script that answers requests on a node) in Windows PowerShell, and encodes
//! text for it.

pub(crate) mod remoting;

use serde_json::json;

/// The first part of a loader, the command that reads the agent from its input. The agent is too
/// long for a command line.
///
/// A loader is plain text, since endpoint protection blocks encoded commands. Without `$`, `%`,
/// `!`, backticks and double quotes it reads the same in cmd, PowerShell and sh.
const OPEN_INPUT: &str = "\
    '#la-started ' + (Get-Variable ExecutionContext).Value.SessionState.LanguageMode; \
    Set-Variable Pipe ([Console]::OpenStandardInput()); ";
/// The part of a loader that reopens the input as an asynchronous stream, if possible. OpenSSH for
/// Windows passes a pipe that is opened for overlapped IO, on which the console reader of Windows
/// PowerShell is reported to hang.
const REOPEN_INPUT: &str = "\
    try { Set-Variable Pipe (New-Object IO.FileStream (\
    (Get-Variable Pipe).Value.GetType().GetField('_handle', 'NonPublic, Instance')\
    .GetValue((Get-Variable Pipe).Value), 'Read', 4096, (1 -eq 1))) } catch { }; ";
/// The last part of a loader, which runs the first line of input as a script.
const RUN_FIRST_LINE: &str = "\
    Set-Variable Requests (New-Object IO.StreamReader (Get-Variable Pipe).Value); \
    . ([scriptblock]::Create((Get-Variable Requests).Value.ReadLine()))";
/// Defines `Invoke-Request`, which runs a request and returns its answer.
const REQUEST: &str = include_str!("request.ps1");
/// Defines `Send-Line`, which prints a line at once.
const SEND: &str = include_str!("send.ps1");
/// Passes each line of the input to `Invoke-Request`, and prints the answer.
const SERVE: &str = include_str!("serve.ps1");

/// Returns the command that SSH starts, and the line that loads an agent with these commands.
pub(crate) fn over_ssh(commands: &str) -> (String, String) {
    let shell = "powershell -NoProfile -NonInteractive -InputFormat None -Command";
    let loader = format!("{shell} \"{OPEN_INPUT}{REOPEN_INPUT}{RUN_FIRST_LINE}\"");
    let script = format!("$Transport = 'ssh'\n{SEND}{REQUEST}{commands}{SERVE}");
    (loader, one_line(&script))
}

/// Returns the line that runs a command. It is ASCII, since the console's code page is unknown.
pub(crate) fn request(command: &str) -> String {
    let escaped = |unit: u16| match u8::try_from(unit) {
        Ok(byte) if byte.is_ascii() => char::from(byte).to_string(),
        _ => format!("\\u{unit:04x}"),
    };
    json!({ "run": command })
        .to_string()
        .encode_utf16()
        .map(escaped)
        .collect()
}

/// Returns one line of ASCII that runs a script in the scope of its caller.
fn one_line(script: &str) -> String {
    let json = text(request(script));
    format!(". ([scriptblock]::Create((ConvertFrom-Json {json}).run))")
}

/// Quotes a value as a PowerShell string literal. Typographic single quotes are doubled too,
/// because they also end such a literal.
pub fn text(value: impl ToString) -> String {
    let times = |it| 1 + usize::from(matches!(it, '\'' | '\u{2018}'..='\u{201b}'));
    let value = value.to_string();
    let doubled = value
        .chars()
        .flat_map(|it| std::iter::repeat_n(it, times(it)));
    format!("'{}'", doubled.collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_line_is_plain_text_that_no_shell_changes() {
        let loader = [OPEN_INPUT, REOPEN_INPUT, RUN_FIRST_LINE].concat();
        assert!(!loader.contains(['$', '%', '!', '`', '"', '\\', '\n']));
        assert!(over_ssh("").0.len() < 8191);
    }

    #[test]
    fn names_stay_text_and_travel_in_ascii() {
        assert_eq!(text("a'; b’ $c"), "'a''; b’’ $c'");
        assert_eq!(request("é\n"), r#"{"run":"\u00e9\n"}"#);
    }
}
