//! The page's cluster builder, which applies each click as an edit to the text of the lab file.

mod addresses;
mod machines;
mod properties;
mod roles;
mod witness;

use lab_file::edit::{Document, quote};
use lab_file::{Checked, Severity};
use serde::{Deserialize, Serialize};

use properties::{OBJECTS_MAX, Object};
pub use roles::RoleType;

/// The lab file that the page's "start empty" button begins with.
pub const EMPTY: &str = "\
lab: 6
name: my-cluster
networks:
  lan: { subnet: 10.0.1.0/24 }
nodes: {}
cluster:
  name: CLUSTER1
  address: 10.0.1.100
scenario:
  - run: 60s
";

/// A lab file, and a change to make in it.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Request {
    /// The text of a lab file, valid or not; [`EMPTY`] if it is left out.
    pub lab: Option<String>,
    /// The change. Without one the file is only checked.
    pub change: Option<Change>,
}

/// One click of the builder. An empty `name` of a new object stands for the next free name, and a
/// range such as `n[1-4]` for several objects.
#[derive(Clone, Debug, Deserialize)]
#[serde(tag = "do", rename_all = "kebab-case", deny_unknown_fields)]
pub enum Change {
    /// Adds a member, with an adapter on each network of its site.
    AddNode {
        /// Its name.
        #[serde(default)]
        name: String,
        /// Its site; the first one if this is left out.
        site: Option<String>,
    },
    /// Adds a site with a routed subnet. The first site gets the existing nodes and networks.
    AddSite {
        /// Its name.
        #[serde(default)]
        name: String,
    },
    /// Adds a cluster-only network to all members.
    AddNetwork {
        /// Its name.
        #[serde(default)]
        name: String,
    },
    /// Adds a role with the resources of its type.
    AddRole {
        /// Its name.
        #[serde(default)]
        name: String,
        /// The type of the role.
        r#type: RoleType,
    },
    /// Removes an object and all references to it.
    Remove {
        /// The kind of object.
        kind: Kind,
        /// Its name.
        name: String,
    },
    /// Sets a property.
    Set {
        /// The kind of the object.
        kind: Kind,
        /// The name of the object.
        #[serde(default)]
        name: String,
        /// The name of the property, as [`Edited`] lists it.
        property: String,
        /// The new value; empty for the default.
        value: String,
    },
    /// Replaces the scenario with a minute in which the cluster forms.
    ClearScenario,
}

/// The kind of an object in the builder.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    /// The cluster itself.
    Cluster,
    /// A site.
    Site,
    /// A member.
    Node,
    /// A network.
    Network,
    /// A group.
    Role,
}

/// A lab file after a request.
#[derive(Debug, Serialize)]
pub struct Edited {
    /// Its text.
    pub lab: String,
    /// Whether it can be run.
    pub valid: bool,
    /// The errors and warnings that `check` reports.
    diagnostics: Vec<Diagnostic>,
    /// Its objects, with the properties that can be set; empty if the text is not YAML.
    objects: Vec<Object>,
    /// A message about further changes that the requested one made necessary.
    pub note: Option<&'static str>,
}

#[derive(Debug, Serialize)]
struct Diagnostic {
    line: u32,
    column: u32,
    error: bool,
    message: String,
    hint: Option<String>,
}

impl Request {
    /// Makes the change, and checks the result.
    ///
    /// A valid lab stays valid as long as it has nodes: if the change breaks it, the scenario and
    /// the workloads are removed, and if that does not help, the change is refused.
    ///
    /// # Errors
    /// The change cannot be made; the text is ready to print.
    pub fn apply(&self) -> Result<Edited, String> {
        let before = Edited::of(self.lab.as_deref().unwrap_or(EMPTY).to_owned());
        let Some(change) = &self.change else {
            return Ok(before);
        };
        let mut draft = Draft(Document::parse(&before.lab)?);
        let has_variables = draft.0.fill_variables();
        if has_variables && let Some(after) = before.with_variables(&draft, change) {
            return Ok(after);
        }
        let note = has_variables.then_some("The variables were replaced by their values.");
        draft.change(change)?;
        let after = Edited {
            note,
            ..Edited::of(draft.0.text())
        };
        if after.valid || !before.valid || draft.members().is_empty() {
            return Ok(after);
        }
        draft.clear_scenario()?;
        let bare = Edited::of(draft.0.text());
        let note = Some("The scenario and its clients did not fit any more, and were removed.");
        match bare.diagnostics.iter().find(|it| it.error) {
            Some(why) => Err(why.message.clone()),
            None => Ok(Edited { note, ..bare }),
        }
    }
}

impl Edited {
    /// Makes a change and keeps the variables, unless they name objects or the lab breaks.
    fn with_variables(&self, filled: &Draft, change: &Change) -> Option<Self> {
        let mut draft = Draft(Document::parse(&self.lab).ok()?);
        let names = |it: &Draft| Vec::from_iter(it.objects().into_iter().map(|it| it.name));
        (names(&draft) == names(filled)).then_some(())?;
        draft.change(change).ok()?;
        Some(Self::of(draft.0.text())).filter(|it| it.valid)
    }

    fn of(lab: String) -> Self {
        let checked = lab_file::check("the lab", lab.as_bytes());
        let draft = Document::parse(&lab).map(|mut it| {
            it.fill_variables();
            Draft(it)
        });
        Self {
            valid: checked.is_good(),
            diagnostics: diagnostics(&checked),
            objects: draft.map(|it| it.objects()).unwrap_or_default(),
            note: None,
            lab,
        }
    }
}

fn diagnostics(checked: &Checked) -> Vec<Diagnostic> {
    let located = |it: &lab_file::Diagnostic| {
        let position = checked.source.position(it.span.start);
        Diagnostic {
            line: position.line,
            column: position.column,
            error: it.severity == Severity::Error,
            message: it.message.clone(),
            hint: it.hint.clone(),
        }
    };
    let upgrade = checked.upgrade_note().map(|message| Diagnostic {
        line: 1,
        column: 1,
        error: false,
        message,
        hint: None,
    });
    let found = checked.diagnostics.iter().map(located);
    upgrade.into_iter().chain(found).collect()
}

/// A lab file that is being edited.
struct Draft(Document);

/// The result of one step of an edit; the error is ready to print.
type Done = Result<(), String>;

impl Draft {
    fn change(&mut self, change: &Change) -> Done {
        let before = self.client_networks();
        match change {
            Change::AddNode { name, site } => each(name, |it| self.add_node(it, site.as_deref())),
            Change::AddSite { name } => each(name, |it| self.add_site(it)),
            Change::AddNetwork { name } => each(name, |it| self.add_network(it)),
            Change::AddRole { name, r#type } => each(name, |it| self.add_role(it, *r#type)),
            Change::Remove { kind, name } => self.remove(*kind, name),
            Change::Set {
                kind,
                name,
                property,
                value,
            } => self.set_property((*kind, name), property, value.trim()),
            Change::ClearScenario => self.clear_scenario(),
        }?;
        self.follow_networks(&before)
    }

    fn remove(&mut self, kind: Kind, name: &str) -> Done {
        self.require(kind, name)?;
        match kind {
            Kind::Cluster => Err("the cluster cannot be removed".to_owned()),
            Kind::Site => self.remove_site(name),
            Kind::Node => self.remove_node(name),
            Kind::Network => self.remove_network(name),
            Kind::Role => {
                self.remove_role(name);
                Ok(())
            }
        }
    }

    fn require(&self, kind: Kind, name: &str) -> Done {
        let is_there = self.0.has(&kind.path(name, &[]));
        is_there
            .then_some(())
            .ok_or(format!("the lab has no `{name}`"))
    }

    fn clear_scenario(&mut self) -> Done {
        self.0.remove(&["workload"]);
        self.0.set(&["scenario"], "[{ run: 60s }]")
    }

    /// Validates and returns the name that the user `typed`. If that is empty, returns `stem` with
    /// the first free number.
    fn new_name(&self, kind: Kind, typed: &str, stem: &str) -> Result<String, String> {
        let taken = self.0.names(kind.section());
        let is_free = |name: &str| !taken.iter().any(|it| it.eq_ignore_ascii_case(name));
        let mut numbered = (1..=taken.len() + 1).map(|it| format!("{stem}{it}"));
        let (is_valid, rule): (fn(&str) -> bool, _) = match kind {
            Kind::Role => (lab_file::is_object_name, "none of `/ [ ] { } * ? \"`"),
            _ => (
                lab_file::is_name,
                "a letter, then letters, digits, `-` and `_`",
            ),
        };
        match typed.trim() {
            "" => Ok(numbered.find(|it| is_free(it)).unwrap_or_default()),
            name if !is_free(name) => Err(format!("the name `{name}` is taken")),
            name if is_valid(name) && !lab_file::is_selector(name) => Ok(name.to_owned()),
            name => Err(format!(
                "`{name}` is not a valid name: use {rule}, and no selector such as `all`"
            )),
        }
    }

    /// Writes a list of names; an empty one removes the key.
    fn set_list(&mut self, path: &[&str], names: &[String]) -> Done {
        if names.is_empty() {
            self.remove_pruning(path, 1);
            return Ok(());
        }
        self.0.set(path, &list(names))
    }

    /// Takes a name out of a list, if it is there.
    fn remove_from(&mut self, path: &[&str], name: &str) -> Done {
        let (gone, left): (Vec<_>, Vec<_>) =
            self.0.names(path).into_iter().partition(|it| it == name);
        match gone.is_empty() {
            true => Ok(()),
            false => self.set_list(path, &left),
        }
    }

    /// Removes an entry, and up to `levels` mappings above it that this leaves empty.
    fn remove_pruning(&mut self, path: &[&str], levels: usize) {
        self.0.remove(path);
        for length in (1..path.len()).rev().take(levels) {
            if self.0.names(&path[..length]).is_empty() {
                self.0.remove(&path[..length]);
            }
        }
    }
}

impl Kind {
    /// Returns the path of the lab file's section for objects of this kind.
    fn section(self) -> &'static [&'static str] {
        match self {
            Self::Cluster => &["cluster"],
            Self::Site => &["sites"],
            Self::Node => &["nodes"],
            Self::Network => &["networks"],
            Self::Role => &["cluster", "groups"],
        }
    }

    /// Returns the path to a key of one object.
    fn path<'a>(self, name: &'a str, keys: &[&'a str]) -> Vec<&'a str> {
        let name = (self != Self::Cluster).then_some(name);
        [self.section(), name.as_slice(), keys].concat()
    }
}

/// Calls `add` for each name that `typed` expands to, as a range such as `n[1-4]` does in a lab
/// file.
fn each(typed: &str, mut add: impl FnMut(&str) -> Done) -> Done {
    let names = Document::parse(&format!("names: {}", quote(typed.trim())))?.names(&["names"]);
    match names.len() {
        0 => add(typed),
        1..=OBJECTS_MAX => names.iter().try_for_each(|it| add(it)),
        _ => Err(format!("add at most {OBJECTS_MAX} at once")),
    }
}

fn list(names: &[String]) -> String {
    let names: Vec<String> = names.iter().map(|it| quote(it)).collect();
    format!("[{}]", names.join(", "))
}
