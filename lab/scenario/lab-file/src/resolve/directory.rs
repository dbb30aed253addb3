//! Resolves the `directory` key of a lab: its Active Directory domain, its domain controllers, and
//! who may register names in DNS.

use std::time::Duration;

use base::Generation;

use super::{Scope, name_list};
use crate::diagnostic::Diagnostic;
use crate::model::{Directory, TimeSource, Updates};
use crate::rule::Rule;
use crate::syntax::{
    At, Decoder, DirectorySpec, DnsSpec, LabFile, Name, OneOrMany, UpdatesKeyword,
};

/// The domain of labs that name none.
const DOMAIN: &str = "cluster.example";
/// The maximum length of a DNS label (RFC 1035 section 2.3.4).
const LABEL_CHARACTERS_MAX: usize = 63;
/// The maximum length of a name with its dots. This is our own limit, below the 255 of DNS.
const NAME_CHARACTERS_MAX: usize = 200;

/// The default interval of clock synchronization; no source confirms this value.
const CLOCKS_SET_EVERY: Duration = Duration::from_secs(3_600);
/// The shortest interval of clock synchronization; a shorter one would dominate the run.
const CLOCKS_SET_EVERY_MIN: Duration = Duration::from_secs(1);

/// Resolves the `directory` key, if the file has one.
pub(crate) fn resolve(
    file: &LabFile,
    scope: &Scope,
    decoder: &mut Decoder<'_>,
) -> Option<Directory> {
    let spec = file.directory()?;
    let domain = spec.ad.as_ref().and_then(|ad| ad.domain.as_ref());
    if let Some(domain) = domain
        && !is_domain_name(&domain.value.0)
    {
        let message = format!("`{}` is not a valid domain name", domain.value.0);
        decoder.sink.error(Rule::BadName, domain.span, message);
    }
    let domain = domain.map_or(DOMAIN, |domain| &domain.value.0);
    let dns = spec.dns.as_ref();
    check_zones(dns, domain, decoder);
    let updates = dns.and_then(|dns| dns.updates.as_ref());
    let netbios = spec.netbios.as_ref();
    let mode = netbios.and_then(|it| it.mode.as_ref());
    let time = spec.time.as_ref();
    let machines = |list: Option<&OneOrMany<At<Name>>>, decoder: &mut Decoder<'_>| {
        let list = list.map(|list| name_list(&list.items, &scope.nodes, decoder));
        let names = list.into_iter().flatten().map(|(name, _)| name);
        names.collect::<Vec<String>>()
    };
    let controllers = spec.ad.as_ref().and_then(|ad| ad.controllers.as_ref());
    let rc4 = spec.ad.as_ref().and_then(|ad| ad.rc4.as_ref());
    let signing = spec.ad.as_ref().and_then(|ad| ad.ldap_signing.as_ref());
    Some(Directory {
        domain: domain.to_owned(),
        has_accounts: spec.ad.is_some(),
        controllers: machines(controllers, decoder),
        wins: machines(netbios.and_then(|it| it.wins.as_ref()), decoder),
        forest_level: forest_level(spec, decoder),
        rc4: rc4.is_none_or(|it| it.value),
        ldap_signing: signing.is_some_and(|it| it.value),
        updates: updates.map_or(Updates::Any, |keyword| {
            update_policy(keyword, spec.ad.is_some(), decoder)
        }),
        netbios: mode.map(|keyword| keyword.value).unwrap_or_default(),
        ttl: ttl(dns, decoder),
        time: time.and_then(|time| {
            let machine = time.source.as_ref()?.value.0.clone();
            let every = time.every.as_ref();
            if let Some(given) = every.filter(|it| it.value < CLOCKS_SET_EVERY_MIN) {
                let message = "the interval of time synchronization must be at least 1s";
                decoder.sink.error(Rule::BadNumber, given.span, message);
            }
            let every = every.map_or(CLOCKS_SET_EVERY, |every| every.value);
            Some(TimeSource { machine, every })
        }),
        clock_skew_max: time.and_then(|it| it.max_skew.as_ref()).map(|it| it.value),
        prestaged: Vec::new(),
        users: super::software::texts(spec.ad.as_ref().and_then(|it| it.users.as_ref())),
        port_base: port_base(spec, decoder),
    })
}

/// Resolves the forest's functional level, which is at most 2016.
fn forest_level(spec: &DirectorySpec, decoder: &mut Decoder<'_>) -> Generation {
    let level = spec.ad.as_ref().and_then(|ad| ad.forest_level.as_ref());
    let Some(level) = level else {
        return Generation::V2016;
    };
    if level.value > Generation::V2016 {
        let message = format!("there is no functional level of {}", level.value);
        let report = Diagnostic::error(Rule::BadValue, level.span, message);
        decoder.sink.report(report.hint("the highest one is 2016"));
    }
    level.value
}

/// Checks that every listed DNS zone has the name of the domain. The DNS server has only that zone
/// and the reverse zones.
fn check_zones(dns: Option<&DnsSpec>, domain: &str, decoder: &mut Decoder<'_>) {
    let zones = dns.and_then(|dns| dns.zones.as_ref());
    for zone in zones.iter().flat_map(|zones| &zones.items) {
        if !zone.value.0.eq_ignore_ascii_case(domain) {
            let message = format!("the name server has no zone `{}`", zone.value.0);
            let report = Diagnostic::error(Rule::BadValue, zone.span, message);
            decoder
                .sink
                .report(report.hint(format!("its only zone is the domain's, `{domain}`")));
        }
    }
}

fn ttl(dns: Option<&DnsSpec>, decoder: &mut Decoder<'_>) -> Option<Duration> {
    let ttl = dns?.ttl.as_ref()?;
    if ttl.value.subsec_nanos() > 0 {
        let message = "this must be a whole number of seconds";
        decoder.sink.error(Rule::BadNumber, ttl.span, message);
    }
    Some(ttl.value)
}

/// Resolves the DNS update policy. Secure updates need a domain, because computer accounts sign
/// them.
fn update_policy(
    keyword: &At<UpdatesKeyword>,
    has_accounts: bool,
    decoder: &mut Decoder<'_>,
) -> Updates {
    match keyword.value {
        UpdatesKeyword::Any => Updates::Any,
        UpdatesKeyword::None => Updates::None,
        UpdatesKeyword::Secure => {
            if !has_accounts {
                let message = "secure DNS updates need an Active Directory domain";
                decoder.sink.report(
                    Diagnostic::error(Rule::BadValue, keyword.span, message)
                        .hint("describe the domain with `ad: { domain: corp.example }`"),
                );
            }
            Updates::Secure
        }
    }
}

/// The largest port offset at which kpasswd's port 464 is still valid. The global catalogue's port,
/// 3268 plus the offset, is capped at 65535.
const PORT_BASE_MAX: u32 = 65_535 - 464;

fn port_base(spec: &DirectorySpec, decoder: &mut Decoder<'_>) -> Option<u16> {
    let base = spec.port_base.as_ref()?;
    if base.value.0 > PORT_BASE_MAX {
        let message = format!("`port-base` must be at most {PORT_BASE_MAX}");
        decoder.sink.error(Rule::BadNumber, base.span, message);
    }
    u16::try_from(base.value.0).ok()
}

/// Returns whether a text is the DNS name of a domain.
#[must_use]
pub fn is_domain_name(text: &str) -> bool {
    let is_letter = |it: char| it.is_ascii_alphanumeric() || it == '-';
    let is_label = |label: &str| {
        (1..=LABEL_CHARACTERS_MAX).contains(&label.len()) && label.chars().all(is_letter)
    };
    text.len() <= NAME_CHARACTERS_MAX && text.split('.').all(is_label)
}
