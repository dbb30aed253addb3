//! Rule: an item that other crates use has a doc comment. No other item needs one.
//!
//! Use is recognised by name: a `pub` item counts as used if its name occurs in another crate.

use std::collections::{BTreeMap, BTreeSet};

use syn::visit::{self, Visit};
use syn::{Attribute, Ident, ImplItem, Item, Visibility};

use super::Problem;
use super::names;
use super::source::Sources;

pub(super) fn check(sources: &Sources<'_>) -> Vec<Problem> {
    let mut users = BTreeMap::<String, BTreeSet<&str>>::new();
    let files = || {
        sources
            .iter()
            .filter_map(|(path, source)| Some((crate_of(path)?, path, source)))
    };
    for (package, _, source) in files() {
        names::visit(source.tokens.clone(), &mut |name, _| {
            users.entry(name.to_owned()).or_default().insert(package);
        });
    }
    let mut problems = Vec::new();
    for (package, path, source) in files() {
        let mut undocumented = Undocumented::default();
        undocumented.visit_file(&source.file);
        for name in undocumented.0 {
            let mut crates = users.get(&name.to_string()).into_iter().flatten();
            if let Some(user) = crates.find(|user| **user != package) {
                let text = format!("`{name}` is used by {user}; add a doc comment");
                problems.push(Problem::new(
                    path,
                    name.span().start().line,
                    "api-comment",
                    text,
                ));
            }
        }
    }
    problems
}

/// Returns the folder of the crate whose `src` has this file.
fn crate_of(path: &str) -> Option<&str> {
    Some(path.split_once("/src/")?.0)
}

/// The names of the `pub` functions, types and constants that have no doc comment.
#[derive(Default)]
struct Undocumented(Vec<Ident>);

impl Undocumented {
    fn add(&mut self, visibility: &Visibility, attributes: &[Attribute], name: &Ident) {
        let has_doc = attributes
            .iter()
            .any(|attribute| attribute.path().is_ident("doc"));
        if matches!(visibility, Visibility::Public(_)) && !has_doc {
            self.0.push(name.clone());
        }
    }
}

impl<'ast> Visit<'ast> for Undocumented {
    fn visit_item(&mut self, item: &'ast Item) {
        match item {
            Item::Const(item) => self.add(&item.vis, &item.attrs, &item.ident),
            Item::Enum(item) => self.add(&item.vis, &item.attrs, &item.ident),
            Item::Fn(item) => self.add(&item.vis, &item.attrs, &item.sig.ident),
            Item::Static(item) => self.add(&item.vis, &item.attrs, &item.ident),
            Item::Struct(item) => self.add(&item.vis, &item.attrs, &item.ident),
            Item::Trait(item) => self.add(&item.vis, &item.attrs, &item.ident),
            Item::Type(item) => self.add(&item.vis, &item.attrs, &item.ident),
            _ => visit::visit_item(self, item),
        }
    }

    fn visit_impl_item(&mut self, item: &'ast ImplItem) {
        match item {
            ImplItem::Const(item) => self.add(&item.vis, &item.attrs, &item.ident),
            ImplItem::Fn(item) => self.add(&item.vis, &item.attrs, &item.sig.ident),
            _ => {}
        }
    }
}
