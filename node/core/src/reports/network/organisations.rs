//! The report's figures about organisations: who takes part in combined tables, who is only listed, and
//! so whom to invite next.
//!
//! Invariant: a listed organisation is never counted as a member or as a participant.

use core::cmp::Reverse;
use dela_catalogue::language::{Words, words};
use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::api::ReportFigure;
use dela_protocol::id::AgencyId;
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
    pub(super) fn at_end_of(
        index: &Index,
        sources: &Sources<'_>,
        snapshot: &Snapshot,
        month: Month,
    ) -> Result<Option<Self>, IndexError> {
        let mut counted_today = match snapshot.overview.basis.as_str() {
            "current" => Some(index.count_organisations()?),
            "signed" => None,
            _ => return Ok(None),
        };

        let mut organisations = Self::default();
        for (member, totals) in sources.members.iter().zip(&snapshot.totals) {
            let Some(totals) = totals else { continue };
            match &mut counted_today {
                Some(by_member) => {
                    organisations
                        .add_all(by_member.remove(&member.id).unwrap_or_default().into_values());
                }
                None => {
                    organisations.add_all(signed_organisations(sources, &member.id, totals, month));
                }
            }
        }

        // An organisation that is a member does not also count as listed.
        if let Some(finished) = sources.finished.get(&month) {
            for member in finished.members.values() {
                organisations.listed.remove(&member.key);
            }
        } else {
            for member in index.current_members(month.end())? {
                organisations.listed.remove(&index.organisation(&member.id)?.key);
            }
        }
        Ok(Some(organisations))
    }

    fn add_all(&mut self, organisations: impl IntoIterator<Item = CountedOrganisation>) {
        for organisation in organisations {
            self.add(organisation);
        }
    }

    fn add(&mut self, organisation: CountedOrganisation) {
        let group = if organisation.listed_datasets > 0 {
            &mut self.listed
        } else {
            &mut self.participants
        };
        if let Some(known) = group.get_mut(&organisation.key) {
            known.listed_datasets = known.listed_datasets.max(organisation.listed_datasets);
            known.specifications.extend(organisation.specifications);
        } else {
            group.insert(organisation.key.clone(), organisation);
        }
    }

    /// Counts the participants and the listed organisations that have rows for a specification.
    pub(super) fn with_rows(
        &self,
        specification: &KeptSpecification,
        only_municipalities: bool,
    ) -> (u64, u64) {
        let keys_with_rows =
            |organisations: &BTreeMap<String, CountedOrganisation>| -> BTreeSet<String> {
                let with_rows = organisations.values().filter(|organisation| {
                    organisation.specifications.iter().any(|id| specification.has_id(id))
                });
                with_rows
                    .filter(|organisation| organisation.is_municipality || !only_municipalities)
                    .map(|organisation| organisation.key.clone())
                    .collect()
            };
        let participants = keys_with_rows(&self.participants);
        let only_listed = keys_with_rows(&self.listed).difference(&participants).count();
        (participants.len() as u64, only_listed as u64)
    }

    fn listed_datasets(&self) -> u64 {
        self.listed.values().map(|organisation| u64::from(organisation.listed_datasets)).sum()
    }
}

/// Returns the organisations in a member's summary of a month. A summary that names none stands
/// for the member itself.
fn signed_organisations(
    sources: &Sources<'_>,
    member: &AgencyId,
    totals: &Totals,
    month: Month,
) -> Vec<CountedOrganisation> {
    if let Some(summary) = sources.summary(member, month)
        && !summary.organisations.is_empty()
    {
        return summary.organisations.clone();
    }
    let kept = sources.finished.get(&month).and_then(|finished| finished.members.get(member));
    Vec::from_iter(kept.map(|kept| member_as_organisation(kept, totals)))
}

/// Returns the organisation of a member that has rows only for itself.
fn member_as_organisation(member: &KeptMember, totals: &Totals) -> CountedOrganisation {
    let mut organisation = CountedOrganisation::default();
    organisation.is_municipality = member.is_municipality;
    organisation.key.clone_from(&member.key);
    let followed = totals.specifications.iter().flatten().filter(|(_, count)| **count > 0);
    organisation.specifications = followed.map(|(specification, _)| *specification).collect();
    organisation
}

impl Comparison<'_> {
    /// Counts the organisations in each combined table.
    pub(super) fn participants(&self) -> Vec<ReportFigure> {
        let mut rows = Vec::new();
        let Some(organisations) = &self.organisations else { return rows };
        // One member's part of the report does not count the others.
        if self.agency.is_some() {
            return rows;
        }
        for specification in &self.specifications {
            let label = format!("{} ({})", specification.title, specification.author);
            let only_municipalities = false;
            let (count, _) = organisations.with_rows(specification, only_municipalities);
            let mut row = row(&format!("participants_{}", specification.id), &label, Some(count));
            row.page =
                self.page_if_current(format!("/specification/{}/coverage", specification.id));
            rows.push(row);
        }
        rows.sort_by_key(|row| Reverse(row.value));
        rows
    }

    /// Returns a page with today's state, unless the period has ended.
    fn page_if_current(&self, path: String) -> Option<String> {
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
        let mut sections = vec![
            ("listed", listed, self.listed_figures(index)?),
            ("invite", invite, self.to_invite()),
        ];
        sections.retain(|(.., figures)| !figures.is_empty());
        Ok(sections)
    }

    /// Counts the listed organisations that are not members, if there are any.
    fn listed_figures(&self, index: &Index) -> Result<Vec<ReportFigure>, IndexError> {
        let Some(current) = &self.organisations else { return Ok(Vec::new()) };
        if current.listed.is_empty() {
            return Ok(Vec::new());
        }
        let say = Localiser(self.language);
        let month_before = self.period.first.before(1);
        let before = Organisations::at_end_of(index, &self.sources, &self.before, month_before)?;
        let figure = |name: &str, label: String, count_in: &dyn Fn(&Organisations) -> u64| {
            let count = count_in(current);
            let mut row = row(name, &label, Some(count));
            row.change =
                before.as_ref().and_then(|before| count.checked_signed_diff(count_in(before)));
            row.page = self.page_if_current("/organisations".to_owned());
            row
        };

        let mut rows = vec![
            figure(
                "listed_organisations",
                say.of("Listade organisationer", "Listed organisations"),
                &|organisations| organisations.listed.len() as u64,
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
            let row = figure(&format!("listed_{}", specification.id), label, &|organisations| {
                let only_municipalities = false;
                let (_, only_listed) = organisations.with_rows(specification, only_municipalities);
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
        let mut listed: Vec<_> = self
            .organisations
            .iter()
            .flat_map(|organisations| organisations.listed.values())
            .collect();
        listed.sort_by_key(|organisation| {
            (
                organisation.specifications.is_empty(),
                Reverse(organisation.listed_datasets),
                &organisation.name,
            )
        });
        let mut rows = Vec::new();
        for (place, organisation) in listed.into_iter().take(INVITED_MAX).enumerate() {
            let datasets = Some(organisation.listed_datasets.into());
            rows.push(row(&format!("invite_{}", place + 1), &organisation.name, datasets));
        }
        rows
    }
}
