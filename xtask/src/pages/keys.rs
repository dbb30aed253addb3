//! The reference of the keys of lab files: a table for each kind of mapping in the schema.

use serde_json::Value;
use std::collections::{BTreeMap, VecDeque};

/// Older spellings, with the keys that are shown in their place.
const ALIASES: [(&str, &str); 5] = [
    ("group", "role"),
    ("groups", "roles"),
    ("generation", "release"),
    ("version", "release"),
    ("deed", "task"),
];
/// The keys whose mappings are named after them, although other keys have the same mappings.
const OWNERS: [&str; 3] = ["nodes", "networks", "cluster"];

struct Walk<'a> {
    definitions: &'a Value,
    /// The heading of each mapping that was reached, by the name of its definition.
    headings: BTreeMap<&'a str, String>,
    left: VecDeque<&'a str>,
    tables: BTreeMap<(String, &'a str), String>,
}

pub(super) fn page(schema: &Value) -> String {
    let definitions = &schema["$defs"];
    let mut walk = Walk {
        definitions,
        headings: BTreeMap::new(),
        left: VecDeque::new(),
        tables: BTreeMap::new(),
    };
    for key in OWNERS {
        walk.values(&definitions["Lab"]["properties"][key], key);
        walk.finish();
    }
    let top = walk.table("Lab", "");
    walk.finish();
    format!(
        "# Keys\n\nEvery key of a [lab file](lab-file.md). A heading is the path to its \
         keys.\n\n{top}{}",
        String::from_iter(walk.tables.into_values())
    )
}

impl<'a> Walk<'a> {
    /// Makes the tables of all mappings that were reached.
    fn finish(&mut self) {
        while let Some(name) = self.left.pop_front() {
            let heading = self.headings[name].clone();
            let table = self.table(name, &format!("{heading} "));
            self.tables.insert(
                (heading.clone(), name),
                format!("\n## {heading}\n\n{table}"),
            );
        }
    }

    fn table(&mut self, name: &str, prefix: &str) -> String {
        let mapping = &self.definitions[name];
        let keys = &mapping["properties"];
        let required = &mapping["required"];
        let mut text = "| key | meaning | values |\n| --- | --- | --- |\n".to_owned();
        for (key, value) in keys.as_object().into_iter().flatten() {
            let about = value["description"]
                .as_str()
                .unwrap_or_default()
                .replace('\n', " ");
            let is_alias = ALIASES
                .iter()
                .any(|(old, new)| old == key && keys[new].is_object());
            if is_alias || !key.starts_with(char::is_lowercase) || about == "Not supported yet." {
                continue;
            }
            let mut values = Vec::new();
            for it in self.values(value, &format!("{prefix}{key}")) {
                values.extend((!values.contains(&it)).then_some(it));
            }
            let mark = if items(required).any(|it| it == key) {
                " (required)"
            } else {
                ""
            };
            text += &format!(
                "| `{key}`{mark} | {} | {} |\n",
                about.replace('|', "\\|"),
                values.join(", ")
            );
        }
        text
    }

    /// Returns the keywords that a schema allows, and links to its mappings.
    fn values(&mut self, schema: &'a Value, path: &str) -> Vec<String> {
        if let Some(name) = schema["$ref"].as_str().and_then(|it| it.rsplit('/').next()) {
            let definition = &self.definitions[name];
            if definition["properties"].is_null() {
                return self.values(definition, path);
            }
            // The meaning of these keys depends on each other, so a table of their forms reads
            // better.
            if name == "ExpectationSpec" {
                return vec!["[expectations](lab-file.md#expectations)".to_owned()];
            }
            let heading = self.headings.entry(name).or_insert_with(|| {
                self.left.push_back(name);
                path.to_owned()
            });
            return vec![format!("[keys](#{})", heading.replace(' ', "-"))];
        }
        if schema["description"] == "Not supported yet." {
            return Vec::new();
        }
        let keywords = items(&schema["enum"])
            .chain([&schema["const"]])
            .filter_map(Value::as_str);
        let mut all = Vec::from_iter(keywords.map(|it| format!("`{it}`")));
        let inner = items(&schema["anyOf"])
            .chain(items(&schema["oneOf"]))
            .chain([&schema["items"], &schema["additionalProperties"]]);
        all.extend(
            inner
                .filter(|it| it.is_object())
                .flat_map(|it| self.values(it, path)),
        );
        all
    }
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
