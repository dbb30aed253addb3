//! Relative links in the Markdown files of the workspace.

/// Returns the line number and target of each relative link outside code.
pub(crate) fn links(text: &str) -> Vec<(usize, &str)> {
    let mut fenced = false;
    let mut found = Vec::new();
    for (index, line) in text.lines().enumerate() {
        if line.trim_start().starts_with("```") {
            fenced = !fenced;
        } else if !fenced {
            let outside_code = line.split('`').step_by(2);
            let targets = outside_code.flat_map(|part| part.split("](").skip(1));
            let targets = targets.filter_map(|rest| rest.split([')', ' ', '#']).next());
            let relative = targets.filter(|target| !target.contains("://") && !target.is_empty());
            found.extend(relative.map(|target| (index + 1, target)));
        }
    }
    found
}

/// Resolves a link to a path from the workspace root; `None` if it leads outside the workspace.
pub(crate) fn resolve(from: &str, target: &str) -> Option<String> {
    let mut parts: Vec<&str> = from.split('/').collect();
    parts.pop();
    for part in target.split('/') {
        match part {
            "" | "." => {}
            ".." => {
                parts.pop()?;
            }
            name => parts.push(name),
        }
    }
    Some(parts.join("/"))
}
