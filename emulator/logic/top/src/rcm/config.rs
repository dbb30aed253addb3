//! Keeps the typed model of groups and resources up to date with the cluster database (the hive).

use std::collections::BTreeSet;
use std::sync::Arc;

use base::{Defaults, GroupId};
use middle::database::{Change, Hive, HiveChange};

use super::model::{Model, ModelError, default_owners, is_model_key};

/// The configuration that resource control works with.
#[derive(Clone, Debug)]
pub(crate) struct Config {
    /// The default timings of the node's release.
    pub defaults: Defaults,
    pub model: Arc<Model>,
    /// The hive that the model was last read from.
    source: Arc<Hive>,
    /// A hive and its model, supplied in advance. The first hive that is really read probably
    /// resembles this one, so only the differences need parsing.
    expected: Option<(Arc<Hive>, Arc<Model>)>,
}

/// The result of [`Config::reread`].
pub(super) enum Reread {
    /// At most the policies of these groups differ. The model has been updated. After a mere
    /// change of DefaultOwner, no group is listed.
    Policies(BTreeSet<GroupId>),
    /// The new model, which the caller has to store.
    Changed {
        model: Box<Model>,
        /// The number of the witness disk before the change.
        old_witness: Option<u32>,
    },
    /// The hive is not valid, so the old model stays in force.
    Invalid(ModelError),
}

impl Config {
    pub(super) fn new(defaults: Defaults) -> Self {
        Self {
            defaults,
            model: Arc::default(),
            source: Arc::default(),
            expected: None,
        }
    }

    pub(super) fn expect(&mut self, hive: Arc<Hive>, model: Arc<Model>) {
        self.expected = Some((hive, model));
    }

    /// Reads the groups and resources that differ from those of the last hive.
    pub(super) fn reread(&mut self, hive: &Arc<Hive>) -> Reread {
        if let Some(owners) = default_owners(&self.source, hive) {
            Arc::make_mut(&mut self.model).set_default_owners(owners);
            self.source = Arc::clone(hive);
            return Reread::Policies(BTreeSet::new());
        }
        let read = match self.expected.take() {
            Some((source, model)) => model.reread(&source, hive).map(|(it, _)| (it, None)),
            None => self.model.reread(&self.source, hive),
        };
        let (model, policies) = match read {
            Ok((model, policies)) => (Box::new(model), policies),
            Err(error) => return Reread::Invalid(error),
        };
        let old_witness = witness_disk(&self.source);
        self.source = Arc::clone(hive);
        match policies {
            Some(groups) if old_witness == witness_disk(hive) => {
                self.model = model.into();
                Reread::Policies(groups)
            }
            _ => Reread::Changed { model, old_witness },
        }
    }

    /// Returns the model of another hive, reusing the parts that are unchanged.
    pub(super) fn model_of(&self, hive: &Hive) -> Result<Model, ModelError> {
        Ok(self.model.reread(&self.source, hive)?.0)
    }
}

/// Returns the number of the witness disk, if the witness is a disk.
pub(super) fn witness_disk(hive: &Hive) -> Option<u32> {
    hive.dword("Quorum", "Disk")
}

/// Returns whether a change concerns a key that the model is read from.
pub(super) fn concerns_model(change: &Change) -> bool {
    let key = match change {
        Change::Hive(
            HiveChange::Create { key }
            | HiveChange::Set { key, .. }
            | HiveChange::Unset { key, .. }
            | HiveChange::DeleteKey { key },
        ) => key,
        Change::State(_) => return false,
    };
    is_model_key(key)
}
