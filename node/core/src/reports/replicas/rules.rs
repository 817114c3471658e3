//! Pins and exclusions as an operator requests them: resolves the name, changes the rule and
//! reports the effect.
//!
//! Invariant: a rule can always be removed by its id or id prefix, even if its subject is hidden,
//! withdrawn or no longer known.

use std::collections::BTreeSet;

use dela_catalogue::language::{Language, Words, words};
use dela_protocol::api::{ReplicaRuleReport, ReplicaScope};
use dela_protocol::file_replicas::{HeldCopy, Rules, Scope};
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::RecordKind;

use super::ReplicaReporter;
use super::figures::count;
use crate::query::{DatasetName, IndexError};
use crate::replicas::{Replicas, ReplicasError, Rule};

/// The rules by their names in the API.
pub const RULES: [(&str, Rule); 2] = [("pin", Rule::Pin), ("exclude", Rule::Exclude)];

/// The fewest digits that identify an agency, as elsewhere in the API.
const PREFIX_DIGITS_MIN: usize = 8;

/// How many datasets an id prefix is compared with. Two already make it ambiguous.
const CANDIDATES_MAX: usize = 10;

const NO_ROOM: Words = words(
    "Webbplatsen erbjuder inget utrymme, så regeln gäller först när `replicas.room_bytes` är större än 0.",
    "This node offers no space, so the pin has no effect until `replicas.room_bytes` is above 0.",
);
const HIDDEN: Words = words(
    "Datamängden är dold på den här webbplatsen, så dess filer förvaras inte.",
    "The dataset is hidden on this node, so its files are not held.",
);
const DATASET_RULES: Words = words(
    "Några av organisationens datamängder har egna regler, som går före den här.",
    "Some of the agency's datasets have rules of their own, which take precedence.",
);
const AGENCY_EXCLUDED: Words = words(
    "Utgivaren är undantagen, så datamängdens filer förvaras inte.",
    "The dataset's publisher is excluded, so its files are not held.",
);
const SAME_BYTES: Words = words(
    "Samma innehåll är också publicerat i en annan datamängd, och finns kvar här för den.",
    "Another dataset shares the same content, which this node still holds for that dataset.",
);

/// The subject of a rule, as a user named it.
#[derive(Debug, Clone)]
pub enum SubjectName {
    /// An agency's id, id prefix, name or organisation number.
    Agency(String),
    /// A dataset.
    Dataset(DatasetName),
}

/// A requested change to a rule.
#[derive(Debug, Clone, Copy)]
pub enum RuleChange {
    /// Sets the rule, replacing any other.
    Set(Rule),
    /// Removes the rule. If one is given, only that rule is removed.
    Remove(Option<Rule>),
}

/// The reason why a rule was not changed.
#[derive(Debug, thiserror::Error)]
pub enum RuleError {
    /// The subject was not found, or the store failed.
    #[error(transparent)]
    Index(#[from] IndexError),
    /// The rule could not be stored.
    #[error(transparent)]
    Replicas(#[from] ReplicasError),
    /// The subject is this node's agency or one of its datasets.
    #[error("pins and exclusions apply only to other agencies' files")]
    Own,
    /// The rule to remove does not exist.
    #[error("{name} is not {state} on this node")]
    NoRule {
        /// The subject's name.
        name: String,
        /// The state that it was expected to be in.
        state: &'static str,
    },
}

/// A validated change, ready to be applied.
#[derive(Debug)]
pub struct RulePlan {
    scope: Scope,
    subject: ReplicaScope,
    rule: Option<Rule>,
    previous: Option<Rule>,
    warnings: Vec<Words>,
    language: Language,
}

fn rule_of(rules: &Rules, scope: Scope) -> Option<Rule> {
    let pin = rules.pins.contains(&scope).then_some(Rule::Pin);
    rules.exclusions.contains(&scope).then_some(Rule::Exclude).or(pin)
}

fn api_name(rule: Rule) -> Option<String> {
    RULES.iter().find(|(_, known)| *known == rule).map(|(word, _)| (*word).to_owned())
}

/// The order in which the datasets that fit a name are chosen.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Preference {
    HasRule,
    Published,
    /// Withdrawn, or known only from a rule.
    Gone,
}

fn datasets_with_rule(rules: &Rules) -> BTreeSet<EntityId> {
    let datasets = rules.pins.iter().chain(&rules.exclusions).filter_map(|scope| match scope {
        Scope::Dataset(id) => Some(*id),
        Scope::Agency(_) => None,
    });
    datasets.collect()
}

impl ReplicaReporter<'_> {
    /// Resolves and validates a change, without applying it.
    pub fn plan(&mut self, name: &SubjectName, change: RuleChange) -> Result<RulePlan, RuleError> {
        let rules = self.replicas.rules();
        let is_removal = matches!(change, RuleChange::Remove(_));
        let (scope, publisher) = match name {
            SubjectName::Agency(name) => {
                let agency = self.find_agency(name, &rules)?;
                (Scope::Agency(agency), Some(agency))
            }
            SubjectName::Dataset(name) => {
                let dataset = self.find_dataset(name, is_removal)?;
                (Scope::Dataset(dataset), self.index.reader().agency_of(&dataset))
            }
        };

        let subject = self.names.scope(scope)?;
        let previous = rule_of(&rules, scope);
        let has_rule_to_remove = |only: Option<Rule>| {
            previous.is_some_and(|previous| only.is_none_or(|only| only == previous))
        };
        let rule = match change {
            RuleChange::Set(_) if publisher == Some(self.index.own()) => {
                return Err(RuleError::Own);
            }
            RuleChange::Set(rule) => Some(rule),
            RuleChange::Remove(only) if has_rule_to_remove(only) => None,
            RuleChange::Remove(only) => {
                let state = match only {
                    Some(Rule::Pin) => "pinned",
                    Some(Rule::Exclude) => "excluded",
                    None => "pinned or excluded",
                };
                let name = if subject.name.is_empty() { subject.id } else { subject.name };
                return Err(RuleError::NoRule { name, state });
            }
        };

        let warnings = self.warnings(&rules, scope, publisher, rule);
        Ok(RulePlan { scope, subject, rule, previous, warnings, language: self.language })
    }

    /// Finds an agency. The ids in the rules are tried first, so that a rule can be removed even if
    /// the agency's catalogue is gone.
    fn find_agency(&self, name: &str, rules: &Rules) -> Result<AgencyId, IndexError> {
        let digits = name.trim().to_ascii_lowercase();
        let has_prefix = |id: &AgencyId| {
            digits.len() >= PREFIX_DIGITS_MIN && id.to_string().starts_with(&digits)
        };
        // A rule can be removed by its id even if the agency's catalogue is gone.
        let mut ruled =
            rules.pins.iter().chain(&rules.exclusions).filter_map(|scope| match scope {
                Scope::Agency(id) if has_prefix(id) => Some(*id),
                _ => None,
            });
        if let (Some(only_match), None) = (ruled.next(), ruled.next()) {
            return Ok(only_match);
        }

        let agency = self.index.agency_named(name.trim())?;
        let is_known = self.index.reader().catalogue(&agency).is_some();
        if is_known { Ok(agency) } else { Err(IndexError::NoAgency(agency.to_string())) }
    }

    /// Finds a dataset, even if it is hidden or withdrawn. If several match, published ones come
    /// first; with `prefers_rule`, those that have a rule do.
    pub fn find_dataset(
        &self,
        name: &DatasetName,
        prefers_rule: bool,
    ) -> Result<EntityId, IndexError> {
        let with_rule = datasets_with_rule(&self.replicas.rules());
        let (typed_name, candidates) = self.candidates_for(name, &with_rule);

        let mut ranked = Vec::new();
        for id in candidates {
            let has_rule = with_rule.contains(&id);
            let preference = match self.index.reader().newest(&id)?.map(|record| record.kind()) {
                _ if prefers_rule && has_rule => Preference::HasRule,
                Some(RecordKind::Dataset | RecordKind::DataService | RecordKind::DatasetSeries) => {
                    Preference::Published
                }
                Some(RecordKind::Withdrawal) => Preference::Gone,
                _ if has_rule => Preference::Gone,
                _ => continue,
            };
            ranked.push((preference, id));
        }

        let best = ranked.iter().map(|(preference, _)| *preference).min();
        ranked.retain(|(preference, _)| Some(*preference) == best);
        let ids: Vec<EntityId> = ranked.iter().map(|(_, id)| *id).take(CANDIDATES_MAX).collect();
        match ids.as_slice() {
            [] => Err(IndexError::NotFound(typed_name)),
            [only] => Ok(*only),
            _ => Err(IndexError::Ambiguous { name: typed_name, ids }),
        }
    }

    /// Returns a name as text, and the ids that it may mean.
    fn candidates_for(
        &self,
        name: &DatasetName,
        with_rule: &BTreeSet<EntityId>,
    ) -> (String, BTreeSet<EntityId>) {
        let reader = self.index.reader();
        match name {
            DatasetName::Id(id) => (id.to_string(), [*id].into()),
            DatasetName::Prefix(digits) => {
                let ruled =
                    with_rule.iter().copied().filter(|id| id.to_string().starts_with(digits));
                let stored = reader.beginning_with(digits, CANDIDATES_MAX);
                (digits.clone(), ruled.chain(stored).collect())
            }
            DatasetName::Iri(iri) => {
                // Any agency may have published the IRI.
                let catalogues = reader.catalogues();
                let ids = catalogues.iter().map(|catalogue| EntityId::of(&catalogue.id(), iri));
                (iri.clone(), ids.collect())
            }
        }
    }

    /// Returns the reasons why a change may have less effect than the operator expects.
    fn warnings(
        &self,
        rules: &Rules,
        scope: Scope,
        publisher: Option<AgencyId>,
        rule: Option<Rule>,
    ) -> Vec<Words> {
        let is_pin = rule == Some(Rule::Pin);
        let opposite_rules = if is_pin { &rules.exclusions } else { &rules.pins };
        let has_dataset_with_opposite_rule = |agency: AgencyId| {
            opposite_rules.iter().any(|ruled| {
                matches!(ruled, Scope::Dataset(id) if self.index.reader().agency_of(id) == Some(agency))
            })
        };
        let is_publisher_excluded =
            publisher.is_some_and(|agency| rules.exclusions.contains(&Scope::Agency(agency)));
        let scope_warning = match scope {
            Scope::Agency(agency) if rule.is_some() && has_dataset_with_opposite_rule(agency) => {
                Some(DATASET_RULES)
            }
            Scope::Dataset(id) if rule != Some(Rule::Exclude) && self.index.hidden().hides(&id) => {
                Some(HIDDEN)
            }
            Scope::Dataset(_) if rule.is_none() && is_publisher_excluded => Some(AGENCY_EXCLUDED),
            _ => None,
        };

        let mut warnings = Vec::new();
        if is_pin && rules.room_bytes == 0 {
            warnings.push(NO_ROOM);
        }
        warnings.extend(scope_warning);
        warnings
    }
}

/// Returns whether the bytes of an excluded copy are still held, for another dataset.
fn holds_same_bytes(remaining: &[HeldCopy], excluded: &[HeldCopy], scope: Scope) -> bool {
    let files: BTreeSet<_> = excluded.iter().map(|copy| copy.key.file).collect();
    remaining
        .iter()
        .any(|copy| files.contains(&copy.key.file) && scope != Scope::Agency(copy.key.agency))
}

impl RulePlan {
    /// Stores the rule. Returns when the copies that it excludes have been deleted.
    pub async fn apply(mut self, replicas: &Replicas) -> Result<ReplicaRuleReport, RuleError> {
        let scope = self.scope;
        let mut affected = replicas.copies();
        affected.retain(|copy| match scope {
            Scope::Agency(agency) => copy.key.agency == agency,
            Scope::Dataset(dataset) => copy.dataset == Some(dataset),
        });
        replicas.set_rule(scope, self.rule).await?;

        let remaining = replicas.copies();
        let remaining_keys: BTreeSet<_> = remaining.iter().map(|copy| copy.key).collect();
        let deleted: Vec<&HeldCopy> =
            affected.iter().filter(|copy| !remaining_keys.contains(&copy.key)).collect();
        if self.rule == Some(Rule::Exclude) && holds_same_bytes(&remaining, &affected, scope) {
            self.warnings.push(SAME_BYTES);
        }

        let mut report = ReplicaRuleReport::default();
        report.subject = self.subject;
        report.rule = self.rule.and_then(api_name);
        report.previous = self.previous.and_then(api_name);
        report.deleted_files = count(deleted.len());
        report.deleted_bytes = deleted.iter().fold(0, |sum, copy| copy.bytes.saturating_add(sum));
        report.warnings =
            self.warnings.iter().map(|warning| warning.text(self.language).to_owned()).collect();
        Ok(report)
    }
}
