//! Runs the page's own drawing code in an embedded JavaScript engine, for `run --svg` and the
//! conformance report (docs/adr/0086).

use std::time::Duration;

use anyhow::anyhow;
use conformance::{Drawings, Report};
use page::{Recording, html};
use rquickjs::loader::{BuiltinLoader, BuiltinResolver};
use rquickjs::{CatchResultExt, Context, Ctx, Function, Module, Object, Runtime};

/// The JavaScript engine's stack size; its default is too small in an unoptimised build.
const STACK_BYTES: usize = 4 << 20;

/// Draws the cluster and the timeline lanes of a run as SVG. Without a time, the cluster is drawn
/// at the first failure or else at the scenario's end.
pub(crate) fn draw(recording: &Recording, at: Option<Duration>) -> anyhow::Result<String> {
    let json = serde_json::to_string(recording)?;
    let millis = at.map(|it| it.as_secs_f64() * 1e3);
    with_function("svgOfRecording", |context, draw| {
        draw.call((context.json_parse(json)?, html::STYLE, millis))
    })
}

/// Draws the timelines of the runs that did not pass.
pub(crate) fn draw_timelines(reports: &[Report]) -> anyhow::Result<Drawings<'_>> {
    let mut drawings = Drawings::new();
    for timeline in reports
        .iter()
        .flat_map(|it| &it.cases)
        .flat_map(|it| &it.timeline)
    {
        drawings.insert(timeline, serde_json::to_string(timeline)?);
    }
    if drawings.is_empty() {
        return Ok(drawings);
    }
    with_function("svgOfTimeline", |context, draw| {
        let drawn = |(timeline, json)| Ok((timeline, draw.call((context.json_parse(json)?,))?));
        drawings.into_iter().map(drawn).collect()
    })
}

/// Calls `work` with a function of the module `svg.mjs`.
fn with_function<T>(
    name: &str,
    work: impl for<'js> FnOnce(&Ctx<'js>, Function<'js>) -> rquickjs::Result<T>,
) -> anyhow::Result<T> {
    let mut resolver = BuiltinResolver::default();
    let mut loader = BuiltinLoader::default();
    for (name, source) in html::modules() {
        resolver.add_module(name.clone());
        loader.add_module(name, source);
    }
    let runtime = Runtime::new()?;
    runtime.set_max_stack_size(STACK_BYTES);
    runtime.set_loader(resolver, loader);
    Context::full(&runtime)?.with(|context| {
        let call = || {
            let module: Object<'_> = Module::import(&context, "page/svg.mjs")?.finish()?;
            work(&context, module.get(name)?)
        };
        let drawn = call().catch(&context);
        drawn.map_err(|why| anyhow!("cannot draw the run: {why}"))
    })
}
