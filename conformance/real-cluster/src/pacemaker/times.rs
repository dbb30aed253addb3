//! Reads the timeouts and monitor intervals of resources from Pacemaker's configuration.

use std::collections::BTreeMap;
use std::time::Duration;

use super::status::Element;
use crate::look::ResourceTimes;

/// Pacemaker's timeout for an operation that has none, or an invalid one.
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(20);

/// Returns the times of each primitive, whose operations follow it among the elements.
pub(super) fn all(elements: &[Element]) -> BTreeMap<String, ResourceTimes> {
    let time = |it: &Element, name| Some(Duration::from_millis(millis(&it.text(name))?.into()));
    let defaults = elements
        .iter()
        .filter(|it| it.path.starts_with("op_defaults/") && it.text("name") == "timeout");
    let default = defaults.filter_map(|it| time(it, "value")).max();
    let operations = |id: &str| {
        let is_it =
            |it: &Element| ["primitive", "template"].contains(&&*it.path) && it.text("id") == id;
        let later = elements.iter().skip_while(|it| !is_it(it)).skip(1);
        Vec::from_iter(later.take_while(|it| it.path == "op"))
    };
    let of_primitive = |it: &Element| {
        let own = [operations(&it.text("id")), operations(&it.text("template"))].concat();
        let longest = |task: &str, attribute| {
            let named = own.iter().filter(|it| it.text("name") == task);
            named.filter_map(|it| time(it, attribute)).max()
        };
        let timeout = |task| {
            longest(task, "timeout")
                .or(default)
                .unwrap_or(DEFAULT_TIMEOUT)
        };
        let times = ResourceTimes {
            monitor: longest("monitor", "interval").unwrap_or_default(),
            restart: timeout("stop") + timeout("start"),
            switch: timeout("demote") + timeout("promote"),
        };
        (it.text("id"), times)
    };
    let primitives = elements.iter().filter(|it| it.path == "primitive");
    primitives.map(of_primitive).collect()
}

/// Parses a time such as `90`, `90s`, `2min` or `PT1M30S` into milliseconds.
pub(super) fn millis(text: &str) -> Option<u32> {
    let text = text.trim().to_lowercase();
    let text = text.trim_start_matches("pt");
    let span = text
        .parse()
        .map(Duration::from_secs)
        .or_else(|_| base::quantity::duration(text));
    span.ok()?.as_millis().try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::super::status::setup;

    #[test]
    fn a_resource_has_the_times_of_its_operations_of_its_template_or_the_default() {
        let text = "<template id='base'/><op name='stop' timeout='PT1M30S'/>
            <primitive id='db' template='base'/><op name='monitor' interval='15s'/>
            <op name='monitor' interval='16'/><op name='start' timeout='2min'/>
            <primitive id='ip'/>
            <op_defaults><meta_attributes><nvpair name='timeout' value='30s'/></meta_attributes>
            </op_defaults>";
        let times = setup(text).unwrap().times.into_values();
        let seconds = times.map(|it| [it.monitor, it.restart, it.switch].map(|it| it.as_secs()));
        assert_eq!(Vec::from_iter(seconds), [[16, 210, 60], [0, 60, 60]]);
    }
}
