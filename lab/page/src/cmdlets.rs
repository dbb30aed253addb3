//! Translates PowerShell cmdlets into steps of a lab file, so that users can solve a lesson's task
//! as on a real cluster.

use lab_file::model::Lab;

/// The supported cmdlets: the name, the lab file's action, and the key for the first argument.
const CMDLETS: [(&str, &str, &str); 7] = [
    ("Move-ClusterGroup", "move", "role"),
    ("Start-ClusterGroup", "online", "role"),
    ("Stop-ClusterGroup", "offline", "role"),
    ("Start-ClusterNode", "start", "node"),
    ("Stop-ClusterNode", "stop", "node"),
    ("Suspend-ClusterNode", "pause", "node"),
    ("Resume-ClusterNode", "resume", "node"),
];

/// Returns the step for a line, as a YAML mapping without braces; `None` if the line does not start
/// with a cmdlet.
///
/// # Errors
/// The cmdlet or one of its parameters is not known here.
pub(crate) fn step(lab: &Lab, line: &str) -> Option<Result<String, String>> {
    let first = line.split_whitespace().next()?;
    let is_cmdlet = first.contains('-') && !first.contains([':', '{']);
    is_cmdlet.then(|| translate(lab, line))
}

fn translate(lab: &Lab, line: &str) -> Result<String, String> {
    let words = shlex::split(line).ok_or_else(|| format!("`{line}`: a quote is never closed"))?;
    let (name, words) = words.split_first().ok_or("the line is empty")?;
    let known = CMDLETS
        .iter()
        .find(|(cmdlet, ..)| cmdlet.eq_ignore_ascii_case(name));
    let (cmdlet, action, object) = known.ok_or_else(|| {
        format!(
            "a task does not take `{name}`; it takes {}",
            CMDLETS.map(|(cmdlet, ..)| cmdlet).join(", ")
        )
    })?;
    let mut call = Call {
        lab,
        action,
        object,
        keys: Vec::new(),
    };
    let mut words = words.iter().map(String::as_str);
    while let Some(word) = words.next() {
        let taken = call.take(word, &mut words);
        taken.ok_or_else(|| format!("a task does not take `{word}` here for {cmdlet}"))?;
    }
    Ok(call.step())
}

struct Call<'a> {
    lab: &'a Lab,
    action: &'a str,
    object: &'a str,
    keys: Vec<(&'a str, String)>,
}

impl<'a> Call<'a> {
    /// Parses one argument, and takes its value from `rest`. Returns `None` if it is not supported.
    fn take<'w>(&mut self, word: &str, rest: &mut impl Iterator<Item = &'w str>) -> Option<()> {
        match (word.to_ascii_lowercase().as_str(), self.action) {
            ("-name", _) => self.name(self.object, rest.next()?)?,
            ("-node", "move") => self.name("to", rest.next()?)?,
            ("-drain", "pause") => self.action = "drain",
            ("-forcequorum" | "-fixquorum" | "-fq", "start") => self.switch("force-quorum"),
            ("-preventquorum" | "-pq", "start") => self.switch("prevent-quorum"),
            ("-clearquarantine" | "-cq", "start") => self.switch("clear-quarantine"),
            ("-failback", "resume") => self.failback(rest.next()?)?,
            (other, _) if other.starts_with('-') => return None,
            (_, "move") if self.has(self.object) => self.name("to", word)?,
            _ => self.name(self.object, word)?,
        }
        Some(())
    }

    fn failback(&mut self, mode: &str) -> Option<()> {
        match mode.to_ascii_lowercase().as_str() {
            "immediate" => self.switch("failback"),
            "policy" => ["failback", "by-policy"]
                .into_iter()
                .for_each(|it| self.switch(it)),
            "nofailback" => {}
            _ => return None,
        }
        Some(())
    }

    /// Adds a key with the name of a node or group, spelled as in the lab. PowerShell ignores
    /// letter case in names; lab files do not.
    fn name(&mut self, key: &'a str, given: &str) -> Option<()> {
        let groups = self.lab.cluster.groups.iter().map(|it| &it.name);
        let mut names = self.lab.nodes.iter().map(|it| &it.name).chain(groups);
        let name = names.find(|it| it.eq_ignore_ascii_case(given));
        let quoted = serde_json::Value::from(name.map_or(given, String::as_str)).to_string();
        (!self.has(key)).then(|| self.keys.push((key, quoted)))
    }

    fn switch(&mut self, key: &'a str) {
        self.keys.push((key, "true".to_owned()));
    }

    fn has(&self, key: &str) -> bool {
        self.keys.iter().any(|(given, _)| *given == key)
    }

    fn step(&self) -> String {
        let keys = self
            .keys
            .iter()
            .map(|(key, value)| format!(", {key}: {value}"));
        [format!("do: {}", self.action)]
            .into_iter()
            .chain(keys)
            .collect()
    }
}

#[cfg(test)]
mod tests {
    fn step(line: &str) -> Option<Result<String, String>> {
        super::step(&crate::course::lesson("1").unwrap(), line)
    }

    #[test]
    fn cmdlets_are_read_with_names_or_positions_in_any_letter_case() {
        for (line, expected) in [
            ("move-clustergroup WEB N2", r#"move, role: "web", to: "n2""#),
            (
                "Move-ClusterGroup -Node n2 -Name 'web'",
                r#"move, to: "n2", role: "web""#,
            ),
            ("Suspend-ClusterNode -Drain n1", r#"drain, node: "n1""#),
            (
                "Start-ClusterNode n1 -FQ",
                r#"start, node: "n1", force-quorum: true"#,
            ),
            (
                "Stop-ClusterGroup 'x, do: heal'",
                r#"offline, role: "x, do: heal""#,
            ),
        ] {
            assert_eq!(step(line), Some(Ok(format!("do: {expected}"))));
        }
        assert_eq!(step("do: start, node: n1"), None);
    }

    #[test]
    fn what_is_not_understood_is_not_left_out() {
        for line in [
            "Stop-ClusterNode n1 -WhatIf",
            "Stop-ClusterNode n1 n2",
            "Stop-ClusterNode n1 -ForceQuorum",
            "Move-ClusterGroup web -Node",
            "Remove-Cluster",
        ] {
            assert!(step(line).unwrap().is_err(), "{line}");
        }
    }
}
