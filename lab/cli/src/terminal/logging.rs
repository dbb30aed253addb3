//! Diagnostic logging to standard error, by `-v` or `RUST_LOG`.

use std::sync::OnceLock;

use tracing::Level;
use tracing_subscriber::filter::Targets;
use tracing_subscriber::prelude::*;

/// The environment variable that passes the log filter to a lab's processes. `RUST_LOG` is not used
/// for that, because it would also reach users' programs.
const INHERITED: &str = "LOOKSALIVE_LOG";

static FILTER: OnceLock<String> = OnceLock::new();

/// Starts logging; `verbosity` is the number of `-v`. Warnings are logged by default.
pub(crate) fn start(verbosity: u8) {
    let variable = |name| std::env::var(name).ok();
    let filter = match verbosity {
        0 => variable(INHERITED)
            .or_else(|| variable("RUST_LOG"))
            .unwrap_or_default(),
        1 => "info".to_owned(),
        2 => "debug".to_owned(),
        _ => "trace".to_owned(),
    };
    let filter = FILTER.get_or_init(|| filter);
    let layer = tracing_subscriber::fmt::layer().log_internal_errors(false);
    let subscriber = tracing_subscriber::registry().with(targets(filter));
    subscriber.with(layer.with_writer(|| Masked)).init();
}

/// Standard error, without the secrets that the command knows of. It is given whole lines.
struct Masked;

impl std::io::Write for Masked {
    fn write(&mut self, line: &[u8]) -> std::io::Result<usize> {
        super::output::error_text(&String::from_utf8_lossy(line));
        Ok(line.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

/// Reads directives such as `info,runtime=debug`. Invalid ones are ignored, because `RUST_LOG` may
/// be meant for another program.
fn targets(filter: &str) -> Targets {
    let directives = filter.split(',').map(str::trim).filter(|it| !it.is_empty());
    let parsed = directives.filter_map(|it| it.parse::<Targets>().ok());
    parsed.fold(
        Targets::new().with_default(Level::WARN),
        |all, one| match one.default_level() {
            Some(level) => all.with_default(level),
            None => all.with_targets(one),
        },
    )
}

/// Returns the environment that makes another process of this program log as this one does.
#[cfg(feature = "suite")]
pub(crate) fn environment() -> Vec<(&'static str, String)> {
    let filter = FILTER.get().filter(|it| !it.is_empty());
    filter
        .map(|it| (INHERITED, it.clone()))
        .into_iter()
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn directives_add_to_warnings_and_invalid_ones_are_ignored() {
        let filter = targets("runtime=debug,,lab=loud");
        assert!(filter.would_enable("runtime::driver", &Level::DEBUG));
        assert!(
            filter.would_enable("lab", &Level::WARN) && !filter.would_enable("lab", &Level::INFO)
        );
        // A directive also covers the crates whose names begin with it.
        assert!(targets("lab=debug").would_enable("lab_live::daemon", &Level::DEBUG));
        assert!(targets("info").would_enable("lab", &Level::INFO));
    }
}
