//! The images of users: finding them in the engine, and pulling those that are missing.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use bollard::models::{CreateImageInfo, ImageInspect};
use bollard::query_parameters::CreateImageOptionsBuilder;
use futures_util::StreamExt;

use super::engine::{Engine, reason};
use crate::LabError;

/// How long a pull may report nothing.
const SILENCE_MAX: Duration = Duration::from_secs(300);
/// How often progress is printed.
const PRINT_EVERY: Duration = Duration::from_secs(2);

/// Describes an image, pulling it first if the engine lacks it.
pub(super) fn find(engine: &Engine, name: &str, print: fn(&str)) -> Result<ImageInspect, LabError> {
    if let Some(found) = engine.image(name)? {
        return Ok(found);
    }
    let began = Instant::now();
    let what = format!("pull image {name}");
    print(&format!("pulling image {name}"));
    pull(engine, name, print).map_err(|why| {
        let fix = "build it, or log in and run `docker pull` if it is private";
        engine.error(&what, format!("{why}; {fix}"))
    })?;
    let seconds = began.elapsed().as_secs_f64();
    print(&format!("image {name} pulled in {seconds:.1} s"));
    let found = engine.image(name)?;
    found.ok_or_else(|| engine.error(&what, "it is still missing"))
}

fn pull(engine: &Engine, name: &str, print: fn(&str)) -> Result<(), String> {
    let (docker, runtime) = engine.client();
    let options = CreateImageOptionsBuilder::default().from_image(&with_tag(name));
    let mut layers = Layers::default();
    let mut printed = None::<Instant>;
    runtime.block_on(async {
        let mut reports = docker.create_image(Some(options.build()), None, None);
        loop {
            let next = tokio::time::timeout(SILENCE_MAX, reports.next()).await;
            let silent = |_| format!("no progress for {} s", SILENCE_MAX.as_secs());
            let Some(report) = next.map_err(silent)? else {
                return Ok(());
            };
            let is_due = printed.is_none_or(|it| it.elapsed() >= PRINT_EVERY);
            if layers.update(report.map_err(reason)?) && is_due {
                print(&format!("pulling image {name}: {}", layers.text()));
                printed = Some(Instant::now());
            }
        }
    })
}

/// Appends `:latest` to a name without a tag, because an engine would otherwise pull every tag.
fn with_tag(name: &str) -> String {
    let last = name.rsplit('/').next().unwrap_or(name);
    let tag = if last.contains([':', '@']) {
        ""
    } else {
        ":latest"
    };
    format!("{name}{tag}")
}

/// The bytes of each layer whose download has begun.
#[derive(Default)]
struct Layers(BTreeMap<String, Download>);

struct Download {
    done: i64,
    all: i64,
}

impl Layers {
    /// Records a progress report; returns whether it was about the bytes of a layer.
    fn update(&mut self, report: CreateImageInfo) -> bool {
        let bytes = report
            .progress_detail
            .and_then(|it| it.current.zip(it.total));
        let Some((layer, (done, all))) = report.id.zip(bytes) else {
            return false;
        };
        let is_downloading = report.status.as_deref() == Some("Downloading");
        let done = if is_downloading { done } else { all };
        self.0.insert(layer, Download { done, all });
        true
    }

    fn text(&self) -> String {
        let done = self
            .0
            .values()
            .map(|it| it.done)
            .fold(0, i64::saturating_add);
        let all = self
            .0
            .values()
            .map(|it| it.all)
            .fold(0, i64::saturating_add);
        format!("{} of {} MiB", done >> 20, all >> 20)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_image_without_tag_or_digest_gets_the_tag_latest() {
        assert_eq!(with_tag("127.0.0.1:5000/db"), "127.0.0.1:5000/db:latest");
        for name in ["db:17", "db@sha256:00"] {
            assert_eq!(with_tag(name), name);
        }
    }
}
