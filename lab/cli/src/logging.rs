//! Diagnostic logging to standard error, by `-v` or `RUST_LOG`.

use std::sync::OnceLock;

use tracing_subscriber::EnvFilter;

/// Passes the filter on to the processes of a lab. `RUST_LOG` would also reach users' programs.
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
    let filter = EnvFilter::builder().parse_lossy(format!("warn,{filter}"));
    let subscriber = tracing_subscriber::fmt().with_env_filter(filter);
    // A closed standard error must not end the program.
    let subscriber = subscriber.log_internal_errors(false);
    subscriber.with_writer(std::io::stderr).init();
}

/// The environment that makes another process of this program log as this one does.
#[cfg(feature = "real")]
pub(crate) fn environment() -> Vec<(&'static str, String)> {
    let filter = FILTER.get().filter(|it| !it.is_empty());
    filter
        .map(|it| (INHERITED, it.clone()))
        .into_iter()
        .collect()
}
