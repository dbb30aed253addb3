//! One-line warnings about a valid lab that depend on the backend it will run on.
//!
//! They are not diagnostics: the file is right as it is, and they change no verdict or exit code.

use base::restype::Hosted;

use crate::Checked;
use crate::model::{BackendKind, Lab, Software};

impl Checked {
    /// Returns the warnings for running the lab on `backend`, one line each: settings that the
    /// backend ignores, and parts that it cannot run or verify. A file with errors has none.
    #[must_use]
    pub fn advice(&self, backend: BackendKind) -> Vec<String> {
        let Some(lab) = &self.lab else {
            return Vec::new();
        };
        let lines = [
            self.ignored(lab, backend),
            self.needs_commands(lab, backend),
            self.vbscript(lab),
        ];
        lines.into_iter().flatten().collect()
    }

    fn needs_commands(&self, lab: &Lab, backend: BackendKind) -> Option<String> {
        let workload = lab.workloads.iter().find(|it| it.commands.is_some())?;
        let file = self.source.name();
        let name = &workload.name;
        (backend == BackendKind::Sim).then(|| {
            format!("{file}: backend `sim` cannot run workload `{name}`, so a run is inconclusive")
        })
    }

    fn vbscript(&self, lab: &Lab) -> Option<String> {
        Some(format!(
            "{}: the script of `{}` is VBScript, which no backend can run; only `sim` accepts it, \
             as a model",
            self.source.name(),
            lab.vbscript()?.name
        ))
    }

    fn ignored(&self, lab: &Lab, backend: BackendKind) -> Option<String> {
        let is_live = backend != BackendKind::Sim;
        let has_cpu = lab.nodes.iter().any(|it| it.processors.is_some());
        let has_mtu = lab.networks.iter().any(|it| it.mtu.is_some());
        let has_source = lab.directory.as_ref().is_some_and(|it| it.time.is_some());
        let has_external = lab.storage.iter().any(|it| it.external.is_some());
        let keys = [
            (backend == BackendKind::Local && has_cpu).then(|| "`cpu`".to_owned()),
            (is_live && has_mtu).then(|| "`mtu`".to_owned()),
            (is_live && has_source).then(|| "`directory.time.source`".to_owned()),
            (!is_live && has_external).then(|| "`external`".to_owned()),
            (!is_live && lab.report.asks_for_capture).then(|| "`report.keep.pcap`".to_owned()),
        ];
        let keys = joined(keys.into_iter().chain(ignored_software(lab, backend)), ", ")?;
        let file = self.source.name();
        let backend = backend.label();
        Some(format!("{file}: backend `{backend}` ignores {keys}"))
    }
}

/// Returns the keys for the user's own software that the lab sets and the backend ignores.
fn ignored_software(lab: &Lab, backend: BackendKind) -> [Option<String>; 21] {
    let no_containers = backend != BackendKind::Docker;
    let no_programs = backend == BackendKind::Sim;
    let node = |has: fn(&Software) -> bool| lab.nodes.iter().any(|it| has(&it.software));
    let resource = |property| lab.values_of(property).next().is_some();
    let has_env = node(|it| !it.environment.is_empty()) || resource(Hosted::ENVIRONMENT);
    let has_user = node(|it| it.user.is_some()) || resource(Hosted::USER);
    let mut resources = lab.cluster.groups.iter().flat_map(|it| &it.resources);
    let has_ports =
        node(|it| !it.ports.is_empty()) || lab.cluster.groups.iter().any(|it| !it.ports.is_empty());
    let restarts = |it: &Software| it.boot.restart != crate::model::RestartWhen::Never;
    let has_grace = |it: &Software| it.stop_grace_period.is_some();
    let has_mount = resources.any(|it| it.mount.is_some());
    let keys = [
        (
            if node(|it| it.build.is_some()) {
                "build"
            } else {
                "image"
            },
            no_containers && node(|it| it.image.is_some()),
        ),
        (
            "cap-add",
            no_containers && node(|it| !it.capabilities.is_empty()),
        ),
        ("binds", no_programs && node(|it| !it.binds.is_empty())),
        ("ports", no_programs && has_ports),
        (
            "sysctls",
            no_containers && node(|it| !it.sysctls.is_empty()),
        ),
        (
            "shm-size",
            no_containers && node(|it| it.shared_memory.is_some()),
        ),
        (
            "env-files",
            no_programs && node(|it| !it.environment_files.is_empty()),
        ),
        (
            "entrypoint",
            no_programs && node(|it| it.boot.entrypoint.is_some()),
        ),
        ("cmd", no_programs && node(|it| it.boot.cmd.is_some())),
        ("exec", no_programs && node(|it| !it.boot.exec.is_empty())),
        (
            "healthcheck",
            no_programs && node(|it| it.boot.healthcheck.is_some()),
        ),
        ("tmpfs", no_containers && node(|it| !it.tmpfs.is_empty())),
        ("egress", no_containers && node(|it| it.egress)),
        ("aliases", no_programs && node(|it| !it.aliases.is_empty())),
        ("restart-policy", no_programs && node(restarts)),
        ("stop-grace-period", no_programs && node(has_grace)),
        ("mount", no_programs && has_mount),
        ("env", no_programs && has_env),
        ("user", no_programs && has_user),
        ("looks-alive", no_programs && resource(Hosted::LOOKS_ALIVE)),
        ("is-alive", no_programs && resource(Hosted::IS_ALIVE)),
    ];
    keys.map(|(key, is_ignored)| is_ignored.then(|| format!("`{key}`")))
}

/// Joins the texts that are present; returns `None` if there are none.
fn joined(texts: impl IntoIterator<Item = Option<String>>, between: &str) -> Option<String> {
    let texts: Vec<String> = texts.into_iter().flatten().collect();
    (!texts.is_empty()).then(|| texts.join(between))
}
