//! The part of the collector (the PowerShell script that lists a real cluster) that gathers logs
//! for `looksalive why`.

use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde::Deserialize;

use crate::COLLECTOR;

fn hours(span: Duration) -> f64 {
    span.as_secs_f64().max(60.0) / 3_600.0
}

/// Returns the collector, set to write the logs of the last `span` into cluster-logs.zip as well.
#[must_use]
pub fn collector_with_logs(span: Duration) -> String {
    format!("$LooksaliveHours = {}\n{COLLECTOR}", hours(span))
}

/// Returns a script that prints the logs of its own node, for [`gathered_logs`].
#[must_use]
pub fn logs_script(span: Duration) -> String {
    format!(
        "{}$problems = New-Object Collections.ArrayList\n\
         $bytes = Get-LooksaliveLog {} $env:COMPUTERNAME {{ $null = $problems.Add($args[0]) }}\n\
         $list = ConvertTo-Json -Compress @($problems)\n\
         '{{\"Zip\":\"' + [Convert]::ToBase64String($bytes) + '\",\"Problems\":' + $list + '}}'",
        include_str!("logs.ps1"),
        hours(span)
    )
}

/// Returns the zip in the output of [`logs_script`], and a message for each log that could not be
/// gathered.
///
/// # Errors
/// The output has another form.
pub fn gathered_logs(json: &str) -> Result<(Vec<u8>, Vec<String>), String> {
    #[derive(Deserialize)]
    #[serde(rename_all = "PascalCase")]
    struct Gathered {
        zip: String,
        problems: Vec<String>,
    }
    let gathered: Gathered = serde_json::from_str(json).map_err(|why| why.to_string())?;
    let zip = STANDARD
        .decode(gathered.zip)
        .map_err(|why| why.to_string())?;
    Ok((zip, gathered.problems))
}
