//! The operator's pins and exclusions, and the state file that holds them.
//!
//! Invariant: the node refuses to start if the file is unreadable, so that an excluded file is
//! never fetched again by accident.

use std::io;
use std::path::Path;

use dela_os::state_file::StateFile;
use dela_protocol::file_replicas::{Rules, Scope};
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::limits::REPLICA_RULES_MAX;
use serde::{Deserialize, Serialize};

use super::ReplicasError;

const RULES: StateFile<StoredRules> = StateFile::declared("replica-rules");

/// The operator's decision about an agency or a dataset.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Rule {
    /// Hold its files, wherever they are placed.
    Pin,
    /// Never hold its files.
    Exclude,
}

#[derive(Debug, Default, Serialize, Deserialize)]
struct StoredRules {
    agencies: Vec<(AgencyId, Rule)>,
    datasets: Vec<(EntityId, Rule)>,
}

/// Reads the pins and exclusions. The other fields of the result have their defaults.
pub(super) fn read(path: &Path) -> io::Result<Rules> {
    let stored = RULES.read(path)?.present().unwrap_or_default();
    let agencies = stored.agencies.into_iter().map(|(id, rule)| (Scope::Agency(id), rule));
    let datasets = stored.datasets.into_iter().map(|(id, rule)| (Scope::Dataset(id), rule));
    let mut rules = Rules::default();
    for (scope, rule) in agencies.chain(datasets) {
        set(&mut rules, scope, Some(rule)).map_err(io::Error::other)?;
    }
    Ok(rules)
}

/// Stores the pins and exclusions durably.
pub(super) fn write(path: &Path, rules: &Rules) -> io::Result<()> {
    let pins = rules.pins.iter().map(|scope| (scope, Rule::Pin));
    let exclusions = rules.exclusions.iter().map(|scope| (scope, Rule::Exclude));

    let mut stored = StoredRules::default();
    for (scope, rule) in pins.chain(exclusions) {
        match scope {
            Scope::Agency(id) => stored.agencies.push((*id, rule)),
            Scope::Dataset(id) => stored.datasets.push((*id, rule)),
        }
    }
    RULES.write(path, &stored)
}

/// Replaces the rule for a scope, or removes it.
pub(super) fn set(
    rules: &mut Rules,
    scope: Scope,
    rule: Option<Rule>,
) -> Result<(), ReplicasError> {
    rules.pins.remove(&scope);
    rules.exclusions.remove(&scope);
    let scopes = match rule {
        Some(Rule::Pin) => &mut rules.pins,
        Some(Rule::Exclude) => &mut rules.exclusions,
        None => return Ok(()),
    };
    if scopes.len() >= REPLICA_RULES_MAX {
        return Err(ReplicasError::TooManyRules);
    }
    scopes.insert(scope);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn dataset(number: usize) -> Scope {
        Scope::Dataset(EntityId::of(&AgencyId::from_bytes([1; 32]), &number.to_string()))
    }

    #[test]
    fn a_new_rule_replaces_the_one_for_the_same_scope_and_is_stored() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("replica-rules");
        let mut rules = read(&path).unwrap();

        set(&mut rules, Scope::Agency(AgencyId::from_bytes([1; 32])), Some(Rule::Pin)).unwrap();
        set(&mut rules, dataset(1), Some(Rule::Pin)).unwrap();
        set(&mut rules, dataset(1), Some(Rule::Exclude)).unwrap();
        assert_eq!(rules.pins.len(), 1);
        assert_eq!(rules.exclusions.len(), 1);

        write(&path, &rules).unwrap();
        assert_eq!(read(&path).unwrap(), rules);
    }

    #[test]
    fn a_damaged_file_is_named_with_a_remedy() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("replica-rules");
        let mut rules = Rules::default();
        set(&mut rules, dataset(1), Some(Rule::Exclude)).unwrap();
        write(&path, &rules).unwrap();
        let intact = std::fs::read_to_string(&path).unwrap();

        for damaged in [intact.replace("exclude", "pin"), String::new()] {
            std::fs::write(&path, damaged).unwrap();
            let error = read(&path).unwrap_err().to_string();
            assert!(error.contains("replica-rules"), "{error}");
            assert!(error.contains("remove it"), "{error}");
        }
    }

    #[test]
    fn the_number_of_pins_is_limited() {
        let mut rules = Rules::default();
        for number in 0..REPLICA_RULES_MAX {
            set(&mut rules, dataset(number), Some(Rule::Pin)).unwrap();
        }

        let repeated_pin = set(&mut rules, dataset(0), Some(Rule::Pin));
        let new_pin = set(&mut rules, dataset(REPLICA_RULES_MAX), Some(Rule::Pin));
        let new_exclusion = set(&mut rules, dataset(REPLICA_RULES_MAX), Some(Rule::Exclude));

        assert!(repeated_pin.is_ok());
        assert!(new_pin.is_err());
        assert!(new_exclusion.is_ok());
    }
}
