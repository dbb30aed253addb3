//! Writes YAML in the style of lab files: short values on one line, long ones as blocks.

use lab_file::edit::quote;

/// The maximum width of a mapping or list on one line.
const WIDTH: usize = 100;

#[derive(Clone, Debug)]
pub(super) enum Yaml {
    /// Text that is written without quoting.
    Raw(String),
    List(Vec<Self>),
    Map(Vec<(String, Self)>),
}

pub(super) fn raw(text: impl ToString) -> Yaml {
    Yaml::Raw(text.to_string())
}

pub(super) fn text(text: &str) -> Yaml {
    Yaml::Raw(quote(text))
}

pub(super) fn list<T: AsRef<str>>(items: impl IntoIterator<Item = T>) -> Yaml {
    Yaml::List(items.into_iter().map(|it| text(it.as_ref())).collect())
}

pub(super) fn map<K: AsRef<str>>(entries: impl IntoIterator<Item = (K, Yaml)>) -> Yaml {
    Yaml::Map(
        entries
            .into_iter()
            .map(|(key, it)| (quote(key.as_ref()), it))
            .collect(),
    )
}

impl Yaml {
    pub(super) const EMPTY: Self = Self::Map(Vec::new());

    /// Sets the key at a path such as `owners.preferred`. An empty value is left out.
    pub(super) fn put(&mut self, path: &str, value: Self) {
        let (Self::Map(entries), false) = (self, value.is_empty()) else {
            return;
        };
        let (key, rest) = path.split_once('.').unwrap_or((path, ""));
        let at = entries
            .iter()
            .position(|it| it.0 == key)
            .unwrap_or(entries.len());
        entries.extend((at == entries.len()).then(|| (key.to_owned(), Self::EMPTY)));
        match rest {
            "" => entries[at].1 = value,
            _ => entries[at].1.put(rest, value),
        }
    }

    fn is_empty(&self) -> bool {
        matches!(self, Self::List(it) if it.is_empty())
            || matches!(self, Self::Map(it) if it.is_empty())
    }

    fn flow(&self) -> String {
        match self {
            Self::Raw(text) => text.clone(),
            Self::List(items) => format!(
                "[{}]",
                items.iter().map(Self::flow).collect::<Vec<_>>().join(", ")
            ),
            Self::Map(entries) if entries.is_empty() => "{}".to_owned(),
            Self::Map(entries) => {
                let entries: Vec<String> = entries
                    .iter()
                    .map(|(key, it)| format!("{key}: {}", it.flow()))
                    .collect();
                format!("{{ {} }}", entries.join(", "))
            }
        }
    }

    /// Appends the lines of a mapping or list.
    pub(super) fn block(&self, indent: usize, out: &mut String) {
        match self {
            Self::Raw(text) => *out += &format!("{:indent$}{text}\n", ""),
            Self::List(items) => items.iter().for_each(|it| it.item(indent, out)),
            Self::Map(entries) => entries
                .iter()
                .for_each(|(key, it)| it.entry(key, indent, out)),
        }
    }

    fn entry(&self, key: &str, indent: usize, out: &mut String) {
        let line = format!("{:indent$}{key}: {}\n", "", self.flow());
        let is_section = indent == 0 && !matches!(self, Self::Raw(_));
        if self.is_flat() || (line.len() <= WIDTH && !is_section) {
            return *out += &line;
        }
        *out += &format!("{:indent$}{key}:\n", "");
        self.block(indent + 2, out);
    }

    fn item(&self, indent: usize, out: &mut String) {
        let mut lines = format!("{:indent$}  {}\n", "", self.flow());
        if lines.len() > WIDTH {
            lines.clear();
            self.block(indent + 2, &mut lines);
        }
        lines.replace_range(indent..=indent, "-");
        *out += &lines;
    }

    fn is_flat(&self) -> bool {
        match self {
            Self::Raw(_) => true,
            Self::List(items) => items.iter().all(|it| matches!(it, Self::Raw(_))),
            Self::Map(entries) => entries.is_empty(),
        }
    }
}
