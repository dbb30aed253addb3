//! `run --svg`: runs the page's own drawing code in an embedded JavaScript engine (docs/adr/0086).

use std::time::Duration;

use anyhow::anyhow;
use page::{Recording, html};
use rquickjs::loader::{BuiltinLoader, BuiltinResolver};
use rquickjs::{CatchResultExt, Context, Ctx, Function, Module, Object, Runtime};

/// The JavaScript engine's stack size; its default is too small in an unoptimised build.
const STACK_BYTES: usize = 4 << 20;

/// Draws the cluster and the timeline lanes of a run as SVG. Without a time, the cluster is drawn
/// at the first failure or else at the scenario's end.
pub(crate) fn draw(recording: &Recording, at: Option<Duration>) -> anyhow::Result<String> {
    let (mut resolver, mut loader) = (BuiltinResolver::default(), BuiltinLoader::default());
    for (name, source) in html::modules() {
        resolver.add_module(name.clone());
        loader.add_module(name, source);
    }
    let runtime = Runtime::new()?;
    runtime.set_max_stack_size(STACK_BYTES);
    runtime.set_loader(resolver, loader);
    let json = serde_json::to_string(recording)?;
    let millis = at.map(|it| it.as_secs_f64() * 1e3);
    Context::full(&runtime)?.with(|context| {
        let drawn = call(&context, json, millis).catch(&context);
        drawn.map_err(|why| anyhow!("cannot draw the run: {why}"))
    })
}

fn call(context: &Ctx<'_>, json: String, millis: Option<f64>) -> rquickjs::Result<String> {
    let module: Object<'_> = Module::import(context, "page/svg.mjs")?.finish()?;
    let draw: Function<'_> = module.get("svgOfRecording")?;
    draw.call((context.json_parse(json)?, html::STYLE, millis))
}
