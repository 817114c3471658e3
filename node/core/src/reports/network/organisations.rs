//! The report's figures about organisations: who takes part in combined tables, who is only listed, and
//! so whom to invite next.
//!
//! Invariant: a listed organisation is never counted as a member or as a participant.

use core::cmp::Reverse;
use dela_catalogue::language::{Words, words};
use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::api::ReportFigure;
use dela_protocol::listing::CountedOrganisation;

use super::snapshot::{Snapshot, Sources};
use super::{Comparison, row};
use crate::ops::health::Localiser;
use crate::query::statistics::figures::Totals;
use crate::query::statistics::finished_months::{KeptMember, KeptSpecification};
use crate::query::statistics::months::Month;
use crate::query::{Index, IndexError};

/// The number of listed organisations that are named.
const INVITED_MAX: usize = 10;

/// A section's name, heading and figures.
type Section = (&'static str, Words, Vec<ReportFigure>);

/// The organisations at the end of a month, by their keys.
#[derive(Debug, Default)]
pub(super) struct Organisations {
    /// The members, and those that they publish for.
    participants: BTreeMap<String, CountedOrganisation>,
    /// Those that are listed, and are not members.
    listed: BTreeMap<String, CountedOrganisation>,
}

impl Organisations {
    /// Returns `None` for a month without signed summaries.
    pub(super) fn at(
        index: &Index,
        sources: &Sources<'_>,
        snapshot: &Snapshot,
        month: Month,
    ) -> Result<Option<Self>, IndexError> {
        let mut current = match snapshot.overview.basis.as_str() {
            "current" => Some(index.count_organisations()?),
            "signed" => None,
            _ => return Ok(None),
        };

        let finished = sources.finished.get(&month);
        let mut found = Self::default();
        for (member, totals) in sources.members.iter().zip(&snapshot.totals) {
            let Some(totals) = totals else { continue };
            if let Some(current) = &mut current {
                found.add_all(current.remove(&member.id).unwrap_or_default().into_values());
                continue;
            }

            let summary = sources.summary(&member.id, month);
            let signed = summary.map_or_default(|summary| summary.organisations.clone());
            if signed.is_empty() {
                let kept = finished.and_then(|month| month.members.get(&member.id));
                found.add_all(kept.map(|kept| itself(kept, totals)));
            }
            found.add_all(signed);
        }

        // An organisation that is a member does not also count as listed.
        if let Some(finished) = finished {
            for member in finished.members.values() {
                found.listed.remove(&member.key);
            }
        } else {
            for member in index.current_members(month.end())? {
                found.listed.remove(&index.organisation(&member.id)?.key);
            }
        }
        Ok(Some(found))
    }

    fn add_all(&mut self, all: impl IntoIterator<Item = CountedOrganisation>) {
        for one in all {
            self.add(one);
        }
    }

    fn add(&mut self, one: CountedOrganisation) {
        let side = if one.listed_datasets > 0 { &mut self.listed } else { &mut self.participants };
        if let Some(known) = side.get_mut(&one.key) {
            known.listed_datasets = known.listed_datasets.max(one.listed_datasets);
            known.specifications.extend(one.specifications);
        } else {
            side.insert(one.key.clone(), one);
        }
    }

    /// Counts the participants and the listed organisations that have rows for a specification.
    pub(super) fn with_rows(
        &self,
        specification: &KeptSpecification,
        only_municipalities: bool,
    ) -> (u64, u64) {
        let keys = |organisations: &BTreeMap<String, CountedOrganisation>| -> BTreeSet<String> {
            let with_rows = organisations.values().filter(|organisation| {
                organisation.specifications.iter().any(|id| specification.has_id(id))
            });
            with_rows
                .filter(|organisation| organisation.is_municipality || !only_municipalities)
                .map(|organisation| organisation.key.clone())
                .collect()
        };
        let participants = keys(&self.participants);
        let only_listed = keys(&self.listed).difference(&participants).count();
        (participants.len() as u64, only_listed as u64)
    }

    fn listed_datasets(&self) -> u64 {
        self.listed.values().map(|one| u64::from(one.listed_datasets)).sum()
    }
}

/// Returns the organisation of a member that has rows only for itself.
fn itself(member: &KeptMember, totals: &Totals) -> CountedOrganisation {
    let mut itself = CountedOrganisation::default();
    itself.is_municipality = member.is_municipality;
    itself.key.clone_from(&member.key);
    let followed = totals.specifications.iter().flatten().filter(|(_, count)| **count > 0);
    itself.specifications = followed.map(|(specification, _)| *specification).collect();
    itself
}

impl Comparison<'_> {
    /// Counts the organisations in each combined table.
    pub(super) fn participants(&self) -> Vec<ReportFigure> {
        let mut rows = Vec::new();
        let (Some(found), None) = (&self.organisations, &self.agency) else {
            return rows;
        };
        for specification in &self.specifications {
            let label = format!("{} ({})", specification.title, specification.author);
            let (count, _) = found.with_rows(specification, false);
            let mut row = row(&format!("participants_{}", specification.id), &label, Some(count));
            row.page = self.page(format!("/specification/{}/coverage", specification.id));
            rows.push(row);
        }
        rows.sort_by_key(|row| Reverse(row.value));
        rows
    }

    /// Returns a page with today's state, unless the period has ended.
    fn page(&self, path: String) -> Option<String> {
        (self.after.overview.basis == "current").then_some(path)
    }

    /// Returns the sections about listed organisations, if there are any.
    pub(super) fn about_listed(&self, index: &Index) -> Result<Vec<Section>, IndexError> {
        let listed = words(
            "Listade organisationer, som inte är medlemmar",
            "Listed organisations, which are not members",
        );
        let invite = words(
            "Att bjuda in härnäst, med antal datamängder",
            "To invite next, with their numbers of datasets",
        );
        let mut sections =
            vec![("listed", listed, self.listed(index)?), ("invite", invite, self.to_invite())];
        sections.retain(|(.., figures)| !figures.is_empty());
        Ok(sections)
    }

    /// Counts the listed organisations that are not members, if there are any.
    fn listed(&self, index: &Index) -> Result<Vec<ReportFigure>, IndexError> {
        let Some(current) =
            self.organisations.as_ref().filter(|current| !current.listed.is_empty())
        else {
            return Ok(Vec::new());
        };
        let say = Localiser(self.language);
        let before =
            Organisations::at(index, &self.sources, &self.before, self.period.first.before(1))?;
        let figure = |name: &str, label: String, value: &dyn Fn(&Organisations) -> u64| {
            let mut row = row(name, &label, Some(value(current)));
            row.change = before
                .as_ref()
                .and_then(|before| value(current).checked_signed_diff(value(before)));
            row.page = self.page("/organisations".to_owned());
            row
        };

        let mut rows = vec![
            figure(
                "listed_organisations",
                say.of("Listade organisationer", "Listed organisations"),
                &|all| all.listed.len() as u64,
            ),
            figure(
                "listed_datasets",
                say.of("Deras datamängder", "Their datasets"),
                &Organisations::listed_datasets,
            ),
        ];
        for specification in &self.specifications {
            let title = &specification.title;
            let label = say.of(format!("Med rader i {title}"), format!("With rows in {title}"));
            let row = figure(&format!("listed_{}", specification.id), label, &|all| {
                let (_, only_listed) = all.with_rows(specification, false);
                only_listed
            });
            if row.value > Some(0) {
                rows.push(row);
            }
        }
        Ok(rows)
    }

    /// Names the listed organisations that would add most: first those whose rows are already in
    /// combined tables, and then those with the most datasets.
    fn to_invite(&self) -> Vec<ReportFigure> {
        let mut listed: Vec<_> =
            self.organisations.iter().flat_map(|found| found.listed.values()).collect();
        listed.sort_by_key(|organisation| {
            (
                organisation.specifications.is_empty(),
                Reverse(organisation.listed_datasets),
                &organisation.name,
            )
        });
        let first = listed.into_iter().take(INVITED_MAX).enumerate();
        first
            .map(|(place, organisation)| {
                row(
                    &format!("invite_{}", place + 1),
                    &organisation.name,
                    Some(organisation.listed_datasets.into()),
                )
            })
            .collect()
    }
}
