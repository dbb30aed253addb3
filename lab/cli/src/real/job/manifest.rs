//! Builds the Kubernetes manifests of `looksalive job` as text. The user's values are inserted as
//! JSON, which is valid YAML.

use lab_live::docker::PROGRAM;
use serde_json::{Value, json};

use crate::arguments::shard::COMPLETIONS;

/// Pods that run a command of this program.
pub(super) struct Pods {
    pub(super) name: String,
    pub(super) image: String,
    /// The name of the PersistentVolumeClaim that is mounted at `/results`.
    pub(super) claim: String,
    pub(super) command: Vec<String>,
    /// The folder for the shards' results.
    pub(super) results: String,
}

/// A lab file for pods.
pub(super) struct LabFile {
    /// Its path relative to the command's working directory.
    pub(super) path: String,
    pub(super) text: String,
}

impl Pods {
    /// Returns the manifest of a Job with a single pod.
    pub(super) fn once(&self) -> String {
        let head = format!(
            "apiVersion: batch/v1
kind: Job
metadata:
  name: {}
spec:
  backoffLimit: 0
",
            self.name
        );
        // The pod mostly waits for files, so it requests little CPU and is scheduled sooner.
        head + &self.template(1, None, ("100m", ""))
    }

    /// Returns the manifest of a Job with one pod for each shard; with `claims`, also a volume
    /// claim.
    pub(super) fn indexed(&self, shards: u32, claims: bool, lab: Option<&LabFile>) -> String {
        let name = &self.name;
        let mut text = String::new();
        if claims {
            text += &format!(
                "# Every shard keeps a small file here.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {name}
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests:
      storage: 1Gi
---
"
            );
        }
        if let Some(lab) = lab {
            text += &format!(
                "apiVersion: v1
kind: ConfigMap
metadata:
  name: {name}
data:
  lab: {}
---
",
                Value::from(lab.text.as_str())
            );
        }
        text += &format!(
            "apiVersion: batch/v1
kind: Job
metadata:
  name: {name}
spec:
  completionMode: Indexed
  completions: {shards}
  parallelism: {shards}
  backoffLimitPerIndex: 3
  podFailurePolicy:
    rules:
      # A machine that is drained takes no try away.
      - action: Ignore
        onPodConditions:
          - type: DisruptionTarget
      # A failure that was found, nothing to do and bad usage stay what they are.
      - action: FailIndex
        onExitCodes:
          operator: In
          values: [1, 2, 64, 70]
"
        );
        let probe = json!([PROGRAM, "job", "probe", self.results]);
        let probe = format!(
            "          # A pod that has found a failure is not ready, and an event says what it is.
          readinessProbe:
            exec:
              command: {probe}
            periodSeconds: 30
            timeoutSeconds: 10
"
        );
        text + &self.template(shards, lab, ("1", &probe))
    }

    /// Returns the pod template. `cpu` is the pod's CPU request.
    fn template(&self, shards: u32, lab: Option<&LabFile>, (cpu, probe): (&str, &str)) -> String {
        let mut mounts = vec![json!({ "name": "results", "mountPath": "/results" })];
        let claim = json!({ "claimName": self.claim });
        let mut volumes = vec![json!({ "name": "results", "persistentVolumeClaim": claim })];
        if let Some(lab) = lab {
            mounts.push(json!({ "name": "lab", "mountPath": "/lab" }));
            let items = json!([{ "key": "lab", "path": lab.path }]);
            let map = json!({ "name": self.name, "items": items });
            volumes.push(json!({ "name": "lab", "configMap": map }));
        }
        let folder = if lab.is_some() { "/lab" } else { "/" };
        format!(
            "  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: looksalive
          image: {image}
          args: {args}
          workingDir: {folder}
          env:
            - name: {COMPLETIONS}
              value: \"{shards}\"
          # One processor is one thread.
          resources:
            requests:
              cpu: {cpu}
              memory: 256Mi
            limits:
              cpu: \"1\"
              memory: 1Gi
{probe}          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            capabilities:
              drop: [ALL]
          volumeMounts: {mounts}
      volumes: {volumes}
",
            image = Value::from(self.image.as_str()),
            args = json!(self.command),
            mounts = Value::from(mounts),
            volumes = Value::from(volumes),
        )
    }
}
