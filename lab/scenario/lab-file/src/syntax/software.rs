//! The single values that describe the user's own software: images, binds, ports, users and
//! capabilities.

use std::borrow::Cow;
use std::net::{Ipv4Addr, SocketAddr};
use std::num::NonZeroU16;
use std::path::{Component, Path};

use serde_json::{Value as Json, json};

use super::decode::{Plain, Problem, Scalar};
use super::macros::text_form;
use crate::model::{Bind, Port};
use crate::nearest::nearest;
use crate::rule::Rule;

/// The name of a container image.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ImageName(pub(crate) String);

text_form!(
    ImageName,
    "ImageName",
    "an image as `[REGISTRY/]NAME[:TAG]`",
    r"^[A-Za-z0-9][A-Za-z0-9_.:/@-]*$",
    |text| {
        let fits = |it: char| it.is_ascii_alphanumeric() || "_.:/@-".contains(it);
        let starts_well = text.starts_with(|it: char| it.is_ascii_alphanumeric());
        if starts_well && text.chars().all(fits) && !text.contains("..") {
            return Ok(Self(text.to_owned()));
        }
        Err(invalid(text, "image", "write it as in `postgres:17`"))
    }
);

text_form!(
    Bind,
    "Bind",
    "a bind as `SOURCE:TARGET[:ro]`",
    r"^[^:]+:/[^:]+(:(ro|rw))?$",
    bind
);

fn bind(text: &str) -> Result<Bind, Problem> {
    let problem = |hint| invalid(text, "bind", hint);
    let (source, target, read_only) = match text.split(':').collect::<Vec<_>>()[..] {
        [source, target] | [source, target, "rw"] if !source.is_empty() => (source, target, false),
        [source, target, "ro"] if !source.is_empty() => (source, target, true),
        _ => return Err(problem("write `SOURCE:TARGET` or `SOURCE:TARGET:ro`")),
    };
    let target = Path::new(target);
    let goes_up = target.components().any(|it| it == Component::ParentDir);
    if !target.has_root() || target.parent().is_none() || goes_up {
        let hint = "the target is an absolute path below `/`, without `..`";
        return Err(problem(hint));
    }
    Ok(Bind {
        source: source.into(),
        target: target.components().collect(),
        read_only,
    })
}

impl Plain for Port {
    fn what() -> String {
        "a published port as `[[ADDRESS:]HOST-PORT:]PORT[/udp]`".to_owned()
    }
    fn schema_id() -> Cow<'static, str> {
        "Port".into()
    }
    fn schema() -> Json {
        json!({ "type": ["string", "integer"], "pattern": r"^((.+:)?[0-9]*:)?[0-9]+(/tcp|/udp)?$" })
    }
    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem> {
        port(scalar.text)
    }
}

fn port(text: &str) -> Result<Port, Problem> {
    let (mapping, protocol) = text.split_once('/').unwrap_or((text, "tcp"));
    if !matches!(protocol, "tcp" | "udp") {
        let message = "only TCP and UDP ports can be published";
        return Err(Problem::new(Rule::NotSupported, message));
    }
    let (host, machine) = mapping.rsplit_once(':').unwrap_or(("0", mapping));
    let read = || {
        Some(Port {
            host: match host.parse::<u16>() {
                Ok(port) => SocketAddr::from((Ipv4Addr::LOCALHOST, port)),
                Err(_) if host.ends_with(':') => format!("{host}0").parse().ok()?,
                Err(_) => host.parse().ok()?,
            },
            machine: machine.parse().ok().map(NonZeroU16::get)?,
            is_udp: protocol == "udp",
        })
    };
    let hint = "write `15432:5432`, or `0.0.0.0:15432:5432` to listen beyond loopback";
    read().ok_or_else(|| invalid(text, "port mapping", hint))
}

/// `USER[:GROUP]`, each by name or number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct UserName(pub(crate) String);

impl Plain for UserName {
    fn what() -> String {
        "a user as `USER[:GROUP]`".to_owned()
    }
    fn schema_id() -> Cow<'static, str> {
        "UserName".into()
    }
    fn schema() -> Json {
        json!({ "type": ["string", "integer"], "pattern": r"^[^:\s]+(:[^:\s]+)?$", "minimum": 0 })
    }
    fn read(scalar: &Scalar<'_>) -> Result<Self, Problem> {
        let text = scalar.text;
        let is_name = |it: &str| !it.is_empty() && !it.contains(char::is_whitespace);
        if text.split(':').count() <= 2 && text.split(':').all(is_name) {
            return Ok(Self(text.to_owned()));
        }
        Err(invalid(text, "user", "write `postgres` or `999:999`"))
    }
}

/// A capability of Linux, in capitals and without `CAP_`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Capability(pub(crate) String);

/// The names in capabilities(7), and `ALL`, with which container engines grant all of them.
const CAPABILITIES: &str = "ALL AUDIT_CONTROL AUDIT_READ AUDIT_WRITE BLOCK_SUSPEND BPF \
    CHECKPOINT_RESTORE CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID IPC_LOCK IPC_OWNER KILL \
    LEASE LINUX_IMMUTABLE MAC_ADMIN MAC_OVERRIDE MKNOD NET_ADMIN NET_BIND_SERVICE NET_BROADCAST \
    NET_RAW PERFMON SETFCAP SETGID SETPCAP SETUID SYSLOG SYS_ADMIN SYS_BOOT SYS_CHROOT SYS_MODULE \
    SYS_NICE SYS_PACCT SYS_PTRACE SYS_RAWIO SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG WAKE_ALARM";

text_form!(
    Capability,
    "Capability",
    "a capability such as `SYS_PTRACE`",
    r"^[A-Za-z_]+$",
    |text| {
        let name = text.to_ascii_uppercase();
        let name = name.strip_prefix("CAP_").unwrap_or(&name);
        if CAPABILITIES.split(' ').any(|it| it == name) {
            return Ok(Self(name.to_owned()));
        }
        let hint = match nearest(name, CAPABILITIES.split(' ')) {
            Some(near) => format!("did you mean `{near}`?"),
            None => "`man capabilities` lists them".to_owned(),
        };
        Err(invalid(text, "capability", &hint))
    }
);

fn invalid(text: &str, what: &str, hint: &str) -> Problem {
    Problem::new(Rule::BadValue, format!("`{text}` is not a valid {what}")).hint(hint)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bind_has_a_source_an_absolute_target_and_perhaps_a_mode() {
        let read = bind("conf:/etc/app/:ro").ok().unwrap();
        assert_eq!(read.target.as_os_str(), "/etc/app");
        assert!(read.read_only && !bind("conf:/a").ok().unwrap().read_only);
        for text in ["conf", ":/a", "a:b", "a:/", "a:/b/../c", "a:/b:z"] {
            assert!(bind(text).is_err(), "{text}");
        }
    }

    #[test]
    fn a_port_is_published_on_loopback_unless_it_has_an_address() {
        let host = |text| port(text).ok().map(|it| it.host.to_string());
        assert_eq!(host("80:8080/tcp").as_deref(), Some("127.0.0.1:80"));
        assert_eq!(host("[::1]:80:8080").as_deref(), Some("[::1]:80"));
        for text in ["80", "0:80"] {
            assert_eq!(host(text).as_deref(), Some("127.0.0.1:0"));
        }
        assert!(port("53:53/udp").is_ok_and(|it| it.is_udp));
        for text in ["80:0", "80:70000", "53:53/sctp", "1-2:1-2"] {
            assert_eq!(host(text), None, "{text}");
        }
    }
}
