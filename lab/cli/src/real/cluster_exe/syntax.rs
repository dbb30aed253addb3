//! The arguments of cluster.exe: `[[/cluster:]NAME] [OBJECT [NAME]] /OPTION[:VALUE] [ARGUMENT…]`.

use admin_api::Kind;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Switch {
    Status,
    Properties,
    Private,
    Move,
    Online,
    Offline,
    Fail,
    Pause,
    Resume,
    Owners,
    RegisterDns,
    Generate,
    Wait,
    Node,
    Copy,
    Span,
}

impl Switch {
    /// Returns whether this switch is an action, rather than a modifier of another option.
    pub(super) fn acts(self) -> bool {
        !matches!(self, Self::Wait | Self::Node | Self::Copy | Self::Span)
    }
}

/// The abbreviation, the full word and the kind of each object type; the object `log` has no kind.
const OBJECTS: [(&str, &str, Option<Kind>); 4] = [
    ("node", "node", Some(Kind::Node)),
    ("group", "group", Some(Kind::Group)),
    ("res", "resource", Some(Kind::Resource)),
    ("log", "log", None),
];

/// Each option as Microsoft documents it, and the objects that have it in that form. The part in
/// brackets may be left out, and a colon stands for a value.
const SWITCHES: [(&str, Switch, &str); 19] = [
    ("stat[us]", Switch::Status, "node group resource"),
    (
        "prop[erties]",
        Switch::Properties,
        "cluster node group resource",
    ),
    (
        "priv[properties]",
        Switch::Private,
        "cluster node group resource",
    ),
    ("move[to]", Switch::Move, "group"),
    ("move[to]:NODE", Switch::Move, "group"),
    ("on[line]", Switch::Online, "group resource"),
    ("on[line]:NODE", Switch::Online, "group"),
    ("off[line]", Switch::Offline, "group resource"),
    ("fail", Switch::Fail, "resource"),
    ("pause", Switch::Pause, "node"),
    ("resume", Switch::Resume, "node"),
    ("listowners", Switch::Owners, "group resource"),
    ("registerdns", Switch::RegisterDns, "resource"),
    ("wait", Switch::Wait, "group resource"),
    ("wait:SECONDS", Switch::Wait, "group resource"),
    ("g[enerate]", Switch::Generate, "log"),
    ("node:NODE", Switch::Node, "group log"),
    ("copy:FOLDER", Switch::Copy, "log"),
    ("span:MINUTES", Switch::Span, "log"),
];

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Given {
    pub(super) switch: Switch,
    pub(super) value: Option<String>,
    /// The `NAME=VALUE` arguments after `/prop` or `/priv`.
    pub(super) settings: Vec<(String, String)>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Line {
    pub(super) cluster: Option<String>,
    /// The kind of object; `None` for the log.
    pub(super) kind: Option<Kind>,
    pub(super) name: Option<String>,
    pub(super) options: Vec<Given>,
}

impl Line {
    /// Parses and validates the whole command line, before anything is done. The error is a
    /// sentence.
    pub(super) fn parse(arguments: &[String]) -> Result<Self, String> {
        let mut words = arguments.iter().map(String::as_str).peekable();
        let object = |word: &str| {
            OBJECTS
                .iter()
                .find(|(short, whole, _)| abbreviates(word, short, whole))
        };
        let is_name = |word: &&str| !word.starts_with('/');
        let named = words.next_if(|it| it.to_lowercase().starts_with("/cluster:"));
        let named = named.and_then(|it| Some(it.split_once(':')?.1));
        let cluster = named.or_else(|| words.next_if(|it| is_name(it) && object(it).is_none()));
        let found = words.next_if(|it| object(it).is_some()).and_then(object);
        let (noun, kind) = found.map_or(("cluster", Some(Kind::Cluster)), |(_, noun, kind)| {
            (*noun, *kind)
        });
        let name = words.next_if(|it| is_name(it) && found.is_some() && kind.is_some());
        let mut options = Vec::<Given>::new();
        for word in words {
            let last = options
                .last_mut()
                .filter(|it| matches!(it.switch, Switch::Properties | Switch::Private));
            match last.zip(word.split_once('=')).filter(|_| is_name(&word)) {
                Some((last, (name, value))) => {
                    last.settings.push((name.to_owned(), value.to_owned()))
                }
                None => options.push(
                    option(word, noun)
                        .ok_or_else(|| format!("`{word}` is not supported; {}", usage(noun)))?,
                ),
            }
        }
        if !options.iter().any(|it| it.switch.acts()) {
            options.push(option("/status", noun).ok_or_else(|| usage(noun))?);
        }
        let [cluster, name] =
            [cluster.filter(|it| *it != "."), name].map(|it| it.map(str::to_owned));
        Ok(Self {
            cluster,
            kind,
            name,
            options,
        })
    }

    pub(super) fn given(&self, switch: Switch) -> Option<&Given> {
        self.options.iter().find(|it| it.switch == switch)
    }

    pub(super) fn value(&self, switch: Switch) -> Option<&str> {
        self.given(switch)?.value.as_deref()
    }
}

fn abbreviates(word: &str, short: &str, whole: &str) -> bool {
    word.len() >= short.len() && whole.starts_with(&word.to_lowercase())
}

fn split(word: &str) -> (&str, Option<&str>) {
    word.split_once(':')
        .map_or((word, None), |(name, value)| (name, Some(value)))
}

fn option(word: &str, noun: &str) -> Option<Given> {
    let (word, value) = split(word.strip_prefix('/')?);
    let found = SWITCHES.iter().find(|(form, _, nouns)| {
        let (form, takes) = split(form);
        let short = form.split('[').next().unwrap_or(form);
        nouns.contains(noun)
            && takes.is_some() == value.is_some()
            && abbreviates(word, short, &form.replace(['[', ']'], ""))
    })?;
    let is_number = matches!(found.1, Switch::Wait | Switch::Span);
    let fits = value.is_none_or(|it| !is_number || it.parse::<u32>().is_ok());
    fits.then(|| Given {
        switch: found.1,
        value: value.map(str::to_owned),
        settings: Vec::new(),
    })
}

fn usage(noun: &str) -> String {
    let forms = SWITCHES.iter().filter(|(.., nouns)| nouns.contains(noun));
    let forms: String = forms.map(|(form, ..)| format!(" /{}", form)).collect();
    format!("a {noun} has{forms}. The objects are node, group, res[ource] and log")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(line: &str) -> Result<Line, String> {
        Line::parse(&Vec::from_iter(line.split_whitespace().map(str::to_owned)))
    }

    #[test]
    fn case_and_endings_do_not_count_and_status_is_the_default() {
        assert_eq!(
            parse(". RES ip").unwrap(),
            parse("resource ip /Stat").unwrap()
        );
        assert_eq!(
            parse("c1 group g /MOVE:n2").unwrap(),
            parse("/cluster:c1 group g /moveto:n2").unwrap()
        );
    }

    #[test]
    fn what_is_not_built_is_refused() {
        for line in [
            "",
            "network",
            "group g /delete",
            "group g /o",
            "res r /move:g",
            "group g /off:n1",
            "group g /on /wait:soon",
            "res r /prop x",
            "log",
        ] {
            assert!(parse(line).is_err(), "{line}");
        }
    }
}
