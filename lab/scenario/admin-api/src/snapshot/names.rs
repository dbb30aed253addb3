//! Reads the names in resource names, UNC paths and dependency expressions.

/// Returns the name of the virtual machine in a resource name that Windows has generated.
#[must_use]
pub fn machine_name(resource: &str) -> &str {
    resource.trim_start_matches("Virtual Machine ")
}

/// Returns the server in a UNC path.
#[must_use]
pub fn server_of(path: &str) -> Option<&str> {
    let (server, _share) = path.strip_prefix(r"\\")?.split_once('\\')?;
    Some(server)
}

pub(super) fn host_name(name: &str) -> &str {
    name.split('.').next().unwrap_or(name)
}

/// Parses a DependencyExpression into lists of alternatives. One resource of each list is required.
#[must_use]
pub fn providers(expression: &str) -> Vec<Vec<String>> {
    let mut all: Vec<Vec<String>> = Vec::new();
    let mut rest = expression;
    while let Some((before, after)) = rest.split_once('[') {
        let (name, after) = after.split_once(']').unwrap_or((after, ""));
        match all.last_mut() {
            Some(alternatives) if before.to_lowercase().contains("or") => {
                alternatives.push(name.to_owned())
            }
            _ => all.push(vec![name.to_owned()]),
        }
        rest = after;
    }
    all
}
