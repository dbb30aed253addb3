//! The part of the collector (the PowerShell script that lists a real cluster) that gathers logs
//! for `looksalive why`.

use std::time::Duration;

use crate::COLLECTOR;

fn hours(span: Duration) -> f64 {
    span.as_secs_f64().max(60.0) / 3_600.0
}

/// Returns the collector, set to write the logs of the last `span` into cluster-logs.zip as well.
#[must_use]
pub fn collector_with_logs(span: Duration) -> String {
    format!("$LooksaliveHours = {}\n{COLLECTOR}", hours(span))
}

/// Returns a script that passes a zip with the logs of its own node to `Open-Download` of a
/// session. It prints a JSON list with a message for each log that could not be gathered.
#[must_use]
pub fn logs_script(span: Duration) -> String {
    format!(
        "{}$problems = New-Object Collections.ArrayList\n\
         $zip = Get-LooksaliveLog {} $env:COMPUTERNAME {{ $null = $problems.Add($args[0]) }}\n\
         Open-Download $zip\n\
         ConvertTo-Json -Compress @($problems)",
        include_str!("logs.ps1"),
        hours(span)
    )
}
