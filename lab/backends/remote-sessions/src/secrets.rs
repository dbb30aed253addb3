//! Removes secrets from text that ends up in transcripts and reports.
//!
//! The user's power hooks (commands that switch nodes on and off) are not handled here: neither
//! their commands nor their output is ever stored.

use lab_file::RealCluster;

const HIDDEN: &str = "<hidden>";
/// The minimum length of a Base64 string that is hidden as a key. The key of a storage account has
/// 88 characters.
const KEY_MIN: usize = 40;

/// The parts of a subject file (the user's description of a real cluster) that must not be stored.
#[derive(Debug, Clone, Default)]
pub struct Secrets(Vec<(String, String)>);

impl Secrets {
    /// Collects the secrets of a subject file.
    #[must_use]
    pub fn of(file: &RealCluster) -> Self {
        let mut known = Vec::new();
        for (_, destination) in &file.nodes {
            let address = destination.trim_start_matches("ssh://");
            let Some((login, _)) = address.rsplit_once('@') else {
                continue;
            };
            known.push((format!("{login}@"), format!("{HIDDEN}@")));
            let password = login.split_once(':').map(|(_, it)| it);
            known.extend(password.map(|it| (it.to_owned(), HIDDEN.to_owned())));
        }
        // Hide the file's `program` (a command line, which may contain secrets) both as written and
        // with its quotes doubled, as it appears in PowerShell requests.
        for part in file.program.iter().flat_map(|it| it.split("{resource}")) {
            let forms = [part.replace('\'', "''"), part.to_owned()];
            let long = forms.into_iter().filter(|it| it.len() >= 6);
            known.extend(long.map(|it| (it, HIDDEN.to_owned())));
        }
        known.retain(|(secret, _)| !secret.is_empty());
        known.sort_by_key(|(secret, _)| std::cmp::Reverse(secret.len()));
        Self(known)
    }

    /// Hides secrets like [`Self::hide`] in the text of XML, and leaves its tags alone.
    #[must_use]
    pub fn hide_in_xml(&self, xml: &str) -> String {
        let hide = |piece: &str| {
            let (text, tag) = piece.split_at(piece.find('<').unwrap_or(piece.len()));
            self.hide(text).replace(HIDDEN, "&lt;hidden&gt;") + tag
        };
        xml.split_inclusive('>').map(hide).collect()
    }

    /// Replaces the file's secrets, passwords in their usual forms, and long keys.
    #[must_use]
    pub fn hide(&self, text: &str) -> String {
        let known = self.0.iter();
        let text = known.fold(text.to_owned(), |text, (it, by)| text.replace(it, by));
        let text = lab_file::secrets::without_passwords(&hide_values(&text), HIDDEN);
        hide_keys(&text)
    }
}

/// Hides the values after names such as `password=`, `"AccountKey":` or `-AccessKey`.
fn hide_values(mut text: &str) -> String {
    let is_name = |it: char| it.is_ascii_alphanumeric() || "-_".contains(it);
    let mut hidden = String::new();
    while let Some(start) = text.find(is_name) {
        let end = text[start..].find(|it| !is_name(it));
        let (head, rest) = text.split_at(end.map_or(text.len(), |it| start + it));
        hidden += head;
        text = rest;
        if let Some((gap, value)) = value_of(&head[start..].to_ascii_lowercase(), rest) {
            hidden.extend([gap, HIDDEN]);
            text = &rest[gap.len() + value.len()..];
        }
    }
    hidden + text
}

/// Returns the separator and the secret that follow `name`, if it is the name of a secret.
fn value_of<'a>(name: &str, rest: &'a str) -> Option<(&'a str, &'a str)> {
    // `op_key` in Pacemaker's status names a failed operation, and is not a secret.
    if name == "op_key" || !lab_file::secrets::is_secret(name) {
        return None;
    }
    let (gap, value) = rest.split_at(rest.find(|it| !" =:'\"\\".contains(it))?);
    let ends: &[char] = match gap.chars().last()? {
        '"' | '\'' => &['"', '\''],
        _ => &[' ', ';', '&', ',', '"', '\'', '\n'],
    };
    let is_value = name.starts_with('-') || gap.contains(['=', ':']);
    Some((gap, value.split(ends).next()?)).filter(|_| is_value)
}

fn hide_keys(text: &str) -> String {
    let is_base64 = |it: char| it.is_ascii_alphanumeric() || "+/".contains(it);
    let hide = |piece: &str| {
        let run = piece.trim_end_matches(|it| !is_base64(it));
        let kinds = [char::is_uppercase, char::is_lowercase, char::is_numeric];
        match run.len() >= KEY_MIN && kinds.iter().all(|it| run.contains(it)) {
            true => piece.replacen(run, HIDDEN, 1),
            false => piece.to_owned(),
        }
    };
    text.split_inclusive(|it| !is_base64(it))
        .map(hide)
        .collect()
}
