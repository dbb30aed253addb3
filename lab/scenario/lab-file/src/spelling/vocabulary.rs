//! The words that Failover Cluster Manager, the cmdlets and SQL Server have for ours.
//!
//! A word is only looked up among those that its place allows, and only accepted if it has one
//! meaning there. Words that are merely likely to mean one of ours get a hint from `guess`.

use super::letters;

/// Words of lab files, each with the other words for it as [`letters`] writes them.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Vocabulary(&'static [(&'static str, &'static [&'static str])]);

impl Vocabulary {
    /// Returns the one `known` word that `word` is in any case and spacing, or else stands for.
    pub(crate) fn find<'k>(self, word: &str, known: &[&'k str]) -> Option<&'k str> {
        let typed = letters(word);
        let known = known.iter().copied();
        // A sign has a meaning of its own, as in `+scenario` or `!online`.
        let known = known.filter(|it| signs(it).eq(signs(word)));
        let stands_for = |ours: &&str| {
            let mut rows = self.0.iter();
            rows.any(|(own, others)| own == ours && others.contains(&typed.as_str()))
        };
        let same = known.clone().find(|it| letters(it) == typed);
        same.or_else(|| only(known.filter(stands_for)))
    }
}

/// Returns the one `known` keyword of several words whose initials `word` is, as in `CSV`.
pub(crate) fn by_initials<'k>(word: &str, known: &[&'k str]) -> Option<&'k str> {
    let typed = word.to_lowercase();
    let fits = |it: &&str| {
        it.split('-')
            .filter_map(|it| it.chars().next())
            .eq(typed.chars())
    };
    only(
        known
            .iter()
            .copied()
            .filter(|it| it.contains('-'))
            .filter(fits),
    )
}

/// Returns the word of a list that has no other.
pub(super) fn only<'k>(mut words: impl Iterator<Item = &'k str>) -> Option<&'k str> {
    let first = words.next()?;
    words.all(|it| it == first).then_some(first)
}

fn signs(word: &str) -> impl Iterator<Item = char> {
    word.chars()
        .filter(|it| !it.is_alphanumeric() && !" -_$():,".contains(*it))
}

/// Keys, and the properties that stand for keys.
#[rustfmt::skip]
pub(crate) const KEYS: Vocabulary = Vocabulary(&[
    ("access-point", &["administrativeaccesspoint"]),
    ("address", &["ip", "ipaddress", "staticaddress"]),
    ("cloud", &["cloudwitness", "accountname"]),
    ("commit", &["availabilitymode"]),
    ("copies", &["numberofdatacopies"]),
    ("depends", &["dependson", "dependency", "dependencies", "dependencyexpression"]),
    ("disk", &["diskwitness"]),
    ("event", &["eventid"]),
    ("failover", &["failovermode"]),
    ("force-quorum", &["fixquorum"]),
    ("format", &["filesystem"]),
    ("ignore-lock", &["ignorelocked"]),
    ("is", &["state", "status", "synchronizationstate", "stateinfo"]),
    ("kind", &["type", "grouptype", "bustype"]),
    ("members", &["nodes"]),
    ("memory", &["memorystartup", "memorystartupbytes", "startupmemory", "ram"]),
    ("model", &["quorumtype"]),
    ("networks", &["network"]),
    ("nic", &["adapter", "networkadapter", "networkinterface"]),
    ("node", &["nodes", "owner", "ownernode", "computername"]),
    ("path", &["sharepath"]),
    ("release", &["os", "operatingsystem", "version"]),
    ("required-secondaries", &["requiredsynchronizedsecondariestocommit"]),
    ("share", &["sharepath", "fileshare", "filesharewitness"]),
    ("to", &["targetnode", "destination", "destinationhost"]),
    ("type", &["kind", "migrationtype", "faultdomaintype"]),
    ("vm", &["virtualmachine"]),
    ("volume", &["csv", "clustersharedvolume"]),
    ("vote", &["dynamicweight", "currentvote"]),
    ("with-resources", &["removeresources"]),
    ("DiskTimeoutValue", &["timeoutvalue"]),
    ("FailoverPeriod", &["periodhours"]),
    ("FailoverThreshold", &["maximumfailures", "maximumfailuresinthespecifiedperiod"]),
    ("NodeWeight", &["assignedvote", "vote"]),
    ("PreferredOwners", &["preferredowner"]),
    ("RestartThreshold", &["maximumrestarts", "maximumrestartsinthespecifiedperiod"]),
    ("Role", &["clusteruse"]),
]);

/// States, kinds and other keywords among values.
#[rustfmt::skip]
pub(crate) const VALUES: Vocabulary = Vocabulary(&[
    ("ad-and-dns", &["activedirectoryanddns"]),
    ("always", &["alwaysisolate"]),
    ("asynchronous", &["asynchronouscommit", "async"]),
    ("cloud-blob", &["cloudwitness"]),
    ("cluster", &["clusteronly", "internal"]),
    ("controller", &["domaincontroller", "dc"]),
    ("csvfs", &["csvfsntfs"]),
    ("dhcp-service", &["dhcpserver"]),
    ("disk-only", &["nomajoritydiskonly"]),
    ("down", &["offline"]),
    ("false", &["no", "off", "disabled", "nofailback"]),
    ("fibre-channel", &["fc", "fiberchannel"]),
    ("immediate", &["immediately", "allowfailback"]),
    ("live", &["livemigration"]),
    ("never", &["preventfailback", "nofailback"]),
    ("none", &["nowitness"]),
    ("offline", &["stopped", "down"]),
    ("online", &["running", "up"]),
    ("partial-online", &["partiallyrunning", "partiallyonline"]),
    ("physical-disk", &["disk", "clusterdisk"]),
    ("quick", &["quickmigration"]),
    ("quorate", &["up", "online", "running"]),
    ("not-quorate", &["down", "offline"]),
    ("smb-share", &["fileshare", "filesharewitness"]),
    ("spaces-direct", &["storagespacesdirect", "s2d"]),
    ("special-heartbeat", &["isolateonspecialheartbeat"]),
    ("sql-server-availability-group", &["availabilitygroup"]),
    ("synchronous", &["synchronouscommit", "sync"]),
    ("true", &["yes", "on", "enabled"]),
    ("up", &["online", "running"]),
]);

/// The values of `do`, besides the cmdlets that the help of each step names.
#[rustfmt::skip]
pub(super) const VERBS: Vocabulary = Vocabulary(&[
    ("add", &["addnode"]),
    ("crash", &["bsod", "bluescreen", "bugcheck"]),
    ("down", &["offline", "disable", "disconnect", "unplug", "disablenetadapter"]),
    ("drain", &["drainroles", "pausedrainroles"]),
    ("fail", &["simulatefailure"]),
    ("offline", &["takeoffline", "stoprole", "savevm"]),
    ("online", &["bringonline", "startrole", "startvm"]),
    ("power-off", &["turnoff"]),
    ("power-on", &["turnon"]),
    ("reboot", &["restart"]),
    ("restart", &["reboot"]),
    ("start", &["startclusterservice"]),
    ("stop", &["stopclusterservice"]),
    ("stop-service", &["stopclusterservice"]),
    ("unreachable", &["offline", "down"]),
    ("up", &["online", "enable", "connect", "enablenetadapter"]),
    ("migrate", &["livemigration", "livemigrate", "movevm"]),
]);

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_is_found_only_if_it_has_one_meaning_in_its_place() {
        assert_eq!(
            VALUES.find("Running", &["online", "failed"]),
            Some("online")
        );
        assert_eq!(
            VALUES.find("Running", &["online", "running"]),
            Some("running")
        );
        assert_eq!(VALUES.find("Running", &["online", "up"]), None);
        assert_eq!(VALUES.find("!online", &["online"]), None);
        assert_eq!(
            KEYS.find("+Scenario", &["scenario", "+scenario"]),
            Some("+scenario")
        );
    }

    #[test]
    fn every_row_is_for_a_word_of_the_schema() {
        let schema = crate::schema::json_schema();
        for (ours, others) in [KEYS, VALUES, VERBS].iter().flat_map(|it| it.0) {
            let is_known = schema.contains(&format!("\"{ours}\"")) || ours.parse::<bool>().is_ok();
            assert!(
                is_known && others.iter().all(|it| letters(it) == *it),
                "{ours}"
            );
        }
    }
}
