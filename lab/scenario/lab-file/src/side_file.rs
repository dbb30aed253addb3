//! Checks the small YAML files that are no labs, with the same messages as lab files.

use crate::diagnostic::Sink;
use crate::syntax::{Decode, Decoder};
use crate::{Checked, parse};

/// Decodes a file as `S`, and resolves it. The result is `None` if the file has errors.
pub(crate) fn check<S: Decode, T>(
    name: &str,
    bytes: &[u8],
    resolve: fn(&S, &mut Decoder<'_>) -> Option<T>,
) -> (Checked, Option<T>) {
    let (source, root) = parse(name, bytes);
    let tree = root.as_ref().ok().cloned();
    let (sink, resolved) = match root {
        Ok(root) => {
            let mut decoder = Decoder::new(&source);
            let file = S::decode(&root, &mut decoder);
            let resolved = file.and_then(|file| resolve(&file, &mut decoder));
            (decoder.sink, resolved)
        }
        Err(problem) => {
            let mut sink = Sink::default();
            sink.report(problem);
            (sink, None)
        }
    };
    let is_good = !sink.has_errors();
    let (diagnostics, omitted) = sink.finish();
    let checked = Checked::without_lab(source, diagnostics, omitted).with_secrets(tree.as_ref());
    (checked, resolved.filter(|_| is_good))
}
