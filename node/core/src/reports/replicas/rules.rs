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

fn word(rule: Rule) -> Option<String> {
    RULES.iter().find(|(_, known)| *known == rule).map(|(word, _)| (*word).to_owned())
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
        let rule = match change {
            RuleChange::Set(_) if publisher == Some(self.index.own()) => {
                return Err(RuleError::Own);
            }
            RuleChange::Set(rule) => Some(rule),
            RuleChange::Remove(only) if previous.is_some() && only.or(previous) == previous => None,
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

        let warnings = self.warnings(&rules, (scope, publisher), rule);
        Ok(RulePlan { scope, subject, rule, previous, warnings, language: self.language })
    }

    /// Finds an agency. The ids in the rules are tried first, so that a rule can be removed even if
    /// the agency's catalogue is gone.
    fn find_agency(&self, name: &str, rules: &Rules) -> Result<AgencyId, IndexError> {
        let digits = name.trim().to_ascii_lowercase();
        let mut ruled = rules.pins.iter().chain(&rules.exclusions).filter_map(|scope| {
            let Scope::Agency(id) = scope else { return None };
            let fits = digits.len() >= PREFIX_DIGITS_MIN && id.to_string().starts_with(&digits);
            fits.then_some(*id)
        });
        if let (Some(only), None) = (ruled.next(), ruled.next()) {
            return Ok(only);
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
        let reader = self.index.reader();
        let rules = self.replicas.rules();
        let ruled = rules.pins.iter().chain(&rules.exclusions).filter_map(|scope| match scope {
            Scope::Dataset(id) => Some(*id),
            Scope::Agency(_) => None,
        });
        let ruled: BTreeSet<EntityId> = ruled.collect();

        let (shown, candidates): (String, BTreeSet<EntityId>) = match name {
            DatasetName::Id(id) => (id.to_string(), [*id].into()),
            DatasetName::Prefix(digits) => {
                let fitting = ruled.iter().copied().filter(|id| id.to_string().starts_with(digits));
                let stored = reader.beginning_with(digits, CANDIDATES_MAX);
                (digits.clone(), fitting.chain(stored).collect())
            }
            DatasetName::Iri(iri) => {
                let catalogues = reader.catalogues();
                (
                    iri.clone(),
                    catalogues.iter().map(|catalogue| EntityId::of(&catalogue.id(), iri)).collect(),
                )
            }
        };

        let mut ranked = Vec::new();
        for id in candidates {
            let rank = match reader.newest(&id)?.map(|record| record.kind()) {
                _ if prefers_rule && ruled.contains(&id) => 0,
                Some(RecordKind::Dataset | RecordKind::DataService | RecordKind::DatasetSeries) => {
                    1
                }
                Some(RecordKind::Withdrawal) => 2,
                _ if ruled.contains(&id) => 2,
                _ => continue,
            };
            ranked.push((rank, id));
        }

        let best = ranked.iter().map(|(rank, _)| *rank).min();
        let ids = ranked.iter().filter(|(rank, _)| Some(*rank) == best).map(|(_, id)| *id);
        let ids: Vec<EntityId> = ids.take(CANDIDATES_MAX).collect();
        match ids.as_slice() {
            [] => Err(IndexError::NotFound(shown)),
            [only] => Ok(*only),
            _ => Err(IndexError::Ambiguous { name: shown, ids }),
        }
    }

    /// Returns the reasons why a change may have less effect than the operator expects.
    fn warnings(
        &self,
        rules: &Rules,
        (scope, publisher): (Scope, Option<AgencyId>),
        rule: Option<Rule>,
    ) -> Vec<Words> {
        let is_pin = rule == Some(Rule::Pin);
        let contrary = if is_pin { &rules.exclusions } else { &rules.pins };
        let is_overridden = |agency: AgencyId| {
            contrary.iter().any(|other| {
                matches!(other, Scope::Dataset(id) if self.index.reader().agency_of(id) == Some(agency))
            })
        };
        let is_publisher_excluded =
            publisher.is_some_and(|agency| rules.exclusions.contains(&Scope::Agency(agency)));
        let of_scope = match scope {
            Scope::Agency(agency) if rule.is_some() && is_overridden(agency) => Some(DATASET_RULES),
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
        warnings.extend(of_scope);
        warnings
    }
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
        let keys: BTreeSet<_> = remaining.iter().map(|copy| copy.key).collect();
        let deleted: Vec<&HeldCopy> =
            affected.iter().filter(|file| !keys.contains(&file.key)).collect();
        if self.rule == Some(Rule::Exclude) {
            let files: BTreeSet<_> = affected.iter().map(|copy| copy.key.file).collect();
            let is_held_for_other = remaining.iter().any(|copy| {
                files.contains(&copy.key.file) && scope != Scope::Agency(copy.key.agency)
            });
            if is_held_for_other {
                self.warnings.push(SAME_BYTES);
            }
        }

        let mut report = ReplicaRuleReport::default();
        report.subject = self.subject;
        report.rule = self.rule.and_then(word);
        report.previous = self.previous.and_then(word);
        report.deleted_files = count(deleted.len());
        report.deleted_bytes = deleted.iter().fold(0, |sum, copy| copy.bytes.saturating_add(sum));
        report.warnings =
            self.warnings.iter().map(|warning| warning.text(self.language).to_owned()).collect();
        Ok(report)
    }
}
