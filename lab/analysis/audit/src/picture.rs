//! A picture of the audited cluster: its nodes by site with their roles, and its networks.

use std::fmt::{self, Display, Formatter};

use report_html::Text;

use crate::baseline::Baseline;
use crate::subject::Subject;
use crate::text::first_and_rest;

/// Sizes in pixels.
const COLUMN: usize = 180;
const LINE: usize = 18;
/// The number of roles that a node's box lists; further roles are only counted.
const ROLES_SHOWN: usize = 5;
/// The number of characters that fit into a node's box.
const LETTERS_MAX: usize = 24;

/// The content of the picture, with the names of the real cluster. It displays as an SVG element in
/// a figure.
#[derive(Clone, Debug, Default)]
pub(crate) struct Picture {
    nodes: Vec<Node>,
    networks: Vec<String>,
    pub(crate) witness: String,
}

#[derive(Clone, Debug)]
struct Node {
    name: String,
    site: String,
    state: String,
    is_member: bool,
    roles: Vec<String>,
    networks: Vec<String>,
}

impl Picture {
    pub(crate) fn of(subject: &Subject, baseline: &Baseline) -> Self {
        let Some(snapshot) = subject
            .model()
            .map(|it| &it.listed)
            .or(baseline.snapshot.as_ref())
        else {
            return Self::default();
        };
        let real = |name: &String| subject.name(name).to_owned();
        let played = baseline.snapshot.as_ref();
        let node = |node: &admin_api::snapshot::NodeInfo| {
            let site = baseline
                .zones
                .members
                .iter()
                .find(|(_, nodes)| nodes.contains(&node.name));
            let roles = baseline
                .roles
                .values()
                .filter(|it| it.owner.as_ref() == Some(&node.name));
            let adapters = played
                .into_iter()
                .flat_map(|it| &it.interfaces)
                .filter(|it| it.node == node.name);
            let has_no_vote =
                node.properties.get("NodeWeight") == Some(&admin_api::Value::Number(0));
            Node {
                name: real(&node.name),
                site: site.map(|(name, _)| real(name)).unwrap_or_default(),
                state: format!(
                    "{}{}",
                    node.state,
                    if has_no_vote { ", no vote" } else { "" }
                ),
                is_member: node.state.is_member(),
                roles: roles.map(|it| real(&it.name)).collect(),
                networks: adapters.map(|it| real(&it.network)).collect(),
            }
        };
        let mut nodes = Vec::from_iter(snapshot.nodes.iter().map(node));
        nodes.sort_by(|one, other| one.site.cmp(&other.site));
        let witness = snapshot
            .witness()
            .map(|it| format!("{}, {}", subject.resource_name(it), it.state));
        Self {
            nodes,
            networks: snapshot.networks.iter().map(|it| real(&it.name)).collect(),
            witness: witness.unwrap_or_else(|| "none".to_owned()),
        }
    }

    fn draw_node(&self, f: &mut Formatter<'_>, at: usize, bottom: usize) -> fmt::Result {
        let node = &self.nodes[at];
        let left = at * COLUMN + 4;
        let middle = left + 85;
        let tone = if node.is_member { "node" } else { "absent" };
        write!(
            f,
            "<rect class='{tone}' x='{left}' y='22' width='170' height='{}' rx='6'/>",
            bottom - 22
        )?;
        let roles = node.roles.iter().cloned();
        let roles = first_and_rest(roles, ROLES_SHOWN, |more| format!("and {more} more"));
        let roles = roles.iter().map(|role| ("role", role));
        let lines = [
            ("site", &node.site),
            ("name", &node.name),
            ("state", &node.state),
        ];
        for (row, (class, text)) in lines.into_iter().chain(roles).enumerate() {
            let y = if row == 0 { 14 } else { 24 + row * LINE };
            write!(
                f,
                "<text class='{class}' x='{middle}' y='{y}'>{}</text>",
                Text(&cut(text))
            )?;
        }
        let attached = (0..)
            .zip(&self.networks)
            .filter(|(_, name)| node.networks.contains(name));
        for (row, _) in attached {
            let x = left + 16 + row * 8;
            let y = bottom + (row + 1) * (LINE + 6);
            write!(
                f,
                "<path class='wire' d='M{x} {bottom}V{y}'/><circle cx='{x}' cy='{y}' r='3'/>"
            )?;
        }
        Ok(())
    }
}

impl Display for Picture {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let most = self
            .nodes
            .iter()
            .map(|it| it.roles.len())
            .max()
            .unwrap_or(0);
        let bottom = 34 + (2 + most.min(ROLES_SHOWN + 1)) * LINE;
        let right = self.nodes.len() * COLUMN;
        let width = right + COLUMN;
        let height = bottom + (self.networks.len() + 1) * (LINE + 6);
        write!(
            f,
            "<figure class=cluster><svg role=img aria-label='The nodes with their roles and \
             networks' viewBox='0 0 {width} {height}' style='max-width:{width}px;min-width:{}px'>",
            width / 2
        )?;
        for (row, name) in self.networks.iter().enumerate() {
            let y = bottom + (row + 1) * (LINE + 6);
            write!(f, "<path class='wire' d='M4 {y}H{right}'/>")?;
            write!(
                f,
                "<text class='network' x='{}' y='{}'>{}</text>",
                right + 6,
                y + 4,
                Text(&cut(name))
            )?;
        }
        (0..self.nodes.len()).try_for_each(|at| self.draw_node(f, at, bottom))?;
        writeln!(f, "</svg></figure>")
    }
}

fn cut(text: &str) -> String {
    match text.char_indices().nth(LETTERS_MAX) {
        Some(_) => text
            .chars()
            .take(LETTERS_MAX - 1)
            .chain(['\u{2026}'])
            .collect(),
        None => text.to_owned(),
    }
}
