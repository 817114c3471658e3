//! The network's report for a month or a year.
//!
//! Invariants: an unknown figure is never given as zero. A change covers only the members that are
//! known at both ends, so a missing summary does not look like a loss.

use core::cmp::Reverse;

use dela_catalogue::calendar::Day;
use dela_catalogue::language::{Language, Words, words};
use dela_protocol::api::{NetworkReport, ReportFigure, ReportMonth, ReportSection};
use dela_protocol::id::{AgencyId, EntityId};

use crate::ops::health::Localiser;
use crate::query::statistics::census::REQUESTS_PER_MEMBER_MAX;
use crate::query::statistics::figures::{Figure, Totals};
use crate::query::statistics::finished_months::KeptSpecification;
use crate::query::statistics::members::Member;
use crate::query::{Index, IndexError};

mod maturity;
mod opening;
mod organisations;
mod period;
mod snapshot;

use organisations::Organisations;
pub use period::Period;
use snapshot::{Snapshot, Sources, sum};

/// The number of agencies that are named for their improvement.
const IMPROVED_MAX: usize = 10;

static NOTHING: Totals = Totals::ZERO;

/// Returns the report on all members, or one member's part of it.
pub fn report(
    index: &Index,
    period: Period,
    agency: Option<&AgencyId>,
    language: Language,
) -> Result<NetworkReport, IndexError> {
    // The figures are counted in the search index, which lacks what was published a moment ago.
    index.demand_ready()?;
    let is_indexed = index.await_search()?;
    let gaps = index.gaps_among(agency.map_or(&[], core::slice::from_ref));
    let sources = Sources::read(index, agency, period)?;
    let before = sources.snapshot_at(period.first.before(1));
    let after = sources.snapshot_at(period.last);

    let mut report = NetworkReport::default();
    report.period = period.name();
    report.months = period.months().map(|month| sources.snapshot_at(month).overview).collect();
    let months = period.first..=period.last;
    let names_of_members = |applies: &dyn Fn(&Member) -> bool| {
        let members = sources.members.iter().filter(|member| applies(member));
        members.map(|member| member.name.clone()).collect()
    };
    report.new_members = names_of_members(&|member| member.joined_within(&months));
    report.left_members = names_of_members(&|member| member.left_within(&months));

    let specifications = sources.specifications(period.last)?;
    let organisations = Organisations::at_end_of(index, &sources, &after, period.last)?;
    let comparison = Comparison {
        sources,
        before,
        after,
        organisations,
        specifications,
        period,
        agency,
        language,
    };
    report.compared = comparison.compared() as u64;
    report.sections = comparison.sections(index)?;
    let say = Localiser(language);
    let gap_note =
        index.gap_message(&gaps)?.map(|message| say.of(message.swedish, message.english));
    report.notes.extend(gap_note);
    if !is_indexed {
        report.notes.push(say.of(
            "De senaste ändringarna är inte räknade än.",
            "The latest changes are not counted yet.",
        ));
    }
    report.notes.extend(comparison.notes());

    let caveats = [opening::absences(&comparison), opening::revisions(&comparison)].concat();
    report.summary =
        [opening::events_of_period(index, &comparison, &report)?, caveats.clone()].concat();
    report.notes.extend(caveats);
    report.notes.extend(opening::earlier_revisions(&comparison));
    report.maturity = maturity::evidence(&report.sections, language);
    report.previous = comparison.before.overview;
    Ok(report)
}

/// Returns the label of a figure and the entries that it counts today, or `None` if no figure has
/// that name.
pub fn entries(
    index: &Index,
    name: &str,
    agency: Option<&AgencyId>,
    language: Language,
) -> Result<Option<(&'static str, Vec<EntityId>)>, IndexError> {
    let Some((figure, _)) = Figure::ALL.into_iter().find(|(_, known)| *known == name) else {
        return Ok(None);
    };
    let today = Period::current(dela_os::clock::now()).today;
    index.await_search()?;
    let ids = match (figure, agency) {
        (Figure::Reuses, Some(publisher)) => index.reuses_of(publisher)?,
        _ => index.counted_by(figure, agency, today)?,
    };
    Ok(Some((figure.label(language), ids)))
}

/// Returns a figure at the end of a period with a row for each member, or `None` if no figure has
/// that name.
pub fn by_member(
    index: &Index,
    name: &str,
    period: Period,
    language: Language,
) -> Result<Option<ReportSection>, IndexError> {
    let Some((figure, _)) = Figure::ALL.into_iter().find(|(_, known)| *known == name) else {
        return Ok(None);
    };
    let sources = Sources::read(index, None, period)?;
    let before = sources.snapshot_at(period.first.before(1)).totals;
    let after = sources.snapshot_at(period.last).totals;
    let value = |totals: &Option<Totals>| Some(u64::from(totals.as_ref()?.get(figure)?));

    let mut section = ReportSection::default();
    name.clone_into(&mut section.name);
    figure.label(language).clone_into(&mut section.label);
    for ((member, before), after) in sources.members.iter().zip(&before).zip(&after) {
        if member.belonged_in(period.last) {
            let mut row = row(&member.id.to_string(), &member.name, value(after));
            if let (Some(to), Some(from)) = (row.value, value(before)) {
                row.change = to.checked_signed_diff(from);
            }
            row.page = Some(format!("/report?period={}&agency={}", period.name(), member.id));
            section.figures.push(row);
        }
    }
    Ok(Some(section))
}

/// Names what the figures of a month rest on.
pub fn basis(month: &ReportMonth) -> Words {
    match month.basis.as_str() {
        "current" => words("dagens signerade poster", "today's signed records"),
        "signed" => words("signerade månadssummor", "signed monthly summaries"),
        "local" => words("webbplatsens lokala historik", "this node's local history"),
        _ => words("okänt", "unknown"),
    }
}

struct Comparison<'a> {
    sources: Sources<'a>,
    before: Snapshot,
    after: Snapshot,
    /// Those at the end of the period, if they are known.
    organisations: Option<Organisations>,
    /// Those at the end of the period.
    specifications: Vec<KeptSpecification>,
    period: Period,
    agency: Option<&'a AgencyId>,
    language: Language,
}

fn row(name: &str, label: &str, value: Option<u64>) -> ReportFigure {
    let mut row = ReportFigure::default();
    row.name = name.into();
    row.label = label.into();
    row.value = value;
    row
}

impl Comparison<'_> {
    /// Returns the members that are known at both ends. A new member began with nothing, and one
    /// that has left ends with nothing.
    fn comparable_members(&self) -> impl Iterator<Item = (&Member, &Totals, &Totals)> {
        let members = self.sources.members.iter().zip(&self.before.totals).zip(&self.after.totals);
        members.filter_map(|((member, before), after)| {
            let was_member = member.belonged_in(self.period.first.before(1));
            let is_member = member.belonged_in(self.period.last);
            let before = if was_member { before.as_ref()? } else { &NOTHING };
            let after = if is_member { after.as_ref()? } else { &NOTHING };
            (was_member || is_member).then_some((member, before, after))
        })
    }

    fn compared(&self) -> usize {
        self.comparable_members()
            .filter(|(member, ..)| member.belonged_in(self.period.last))
            .count()
    }

    /// Returns a row with the sum of `value` over all members, and its change. The row links to
    /// `page` only if its figures are the current ones.
    fn sum_row(
        &self,
        name: &str,
        label: &str,
        page: String,
        value: impl Fn(&Totals) -> Option<u32>,
    ) -> ReportFigure {
        let mut row = row(name, label, sum(&self.after.totals, &value));
        // The change is unknown if that of any member is.
        let member_change =
            |before, after| Some(i64::from(value(after)?) - i64::from(value(before)?));
        let changes =
            self.comparable_members().map(|(_, before, after)| member_change(before, after));
        row.change = changes.reduce(|sum, change| Some(sum? + change?)).flatten();
        row.page = (self.after.overview.basis == "current").then_some(page);
        row
    }

    /// Counts the members for which a condition holds.
    fn member_share_row(
        &self,
        name: &str,
        label: &str,
        page: String,
        holds: impl Fn(&Totals) -> Option<bool>,
    ) -> ReportFigure {
        let mut row = self.sum_row(name, label, page, |totals| holds(totals).map(u32::from));
        if row.value.is_some() {
            row.of = Some(self.after.overview.counted);
        }
        row
    }

    fn figures(&self, first: Figure, last: Figure) -> Vec<ReportFigure> {
        let filter = self.agency.map_or_default(|id| format!("?agency={id}"));
        let wanted = Figure::ALL.into_iter().filter(|(figure, _)| (first..=last).contains(figure));
        let rows = wanted.map(|(figure, name)| {
            let page = format!("/report/{name}{filter}");
            let mut row =
                self.sum_row(name, figure.label(self.language), page, |totals| totals.get(figure));
            if row.value.is_some()
                && let Some(whole) = figure.whole()
            {
                row.of = sum(&self.after.totals, |totals| totals.get(whole));
            }
            row.is_secondary = figure.is_secondary();

            // The entries of a finished period are gone, but each member's count is known.
            if row.page.is_none() && row.value.is_some() && self.agency.is_none() {
                row.page = Some(format!("/report/{name}?period={}", self.period.name()));
            }
            row
        });
        rows.collect()
    }

    fn followers(&self) -> Vec<ReportFigure> {
        let mut rows = Vec::new();
        for specification in &self.specifications {
            let KeptSpecification { id, title, author, .. } = specification;
            let label = format!("{title} ({author})");
            let page = format!("/specification/{id}/coverage");
            // Following any of the specification's ids counts.
            let follows =
                |totals: &Totals| specification.ids().map(|id| totals.follows(id)).max()?;
            rows.push(self.member_share_row(&id.to_string(), &label, page, follows));
        }
        rows.sort_by_key(|row| Reverse(row.value));
        rows
    }

    fn sections(&self, index: &Index) -> Result<Vec<ReportSection>, IndexError> {
        let sections = [
            ("members", words("Medlemmar", "Members"), self.members()),
            (
                "datasets",
                words("Datamängder", "Datasets"),
                [
                    self.figures(Figure::Datasets, Figure::AccessUrl),
                    self.figures(Figure::Mandatory, Figure::OpenFormat),
                ]
                .concat(),
            ),
            (
                "high_value",
                words("Värdefulla datamängder", "High-value datasets"),
                self.figures(Figure::HighValue, Figure::Mobility),
            ),
            (
                "specifications",
                words(
                    "Medlemmar som publicerar rader, egna eller åt andra",
                    "Members that publish rows, their own or for others",
                ),
                self.followers(),
            ),
            ("use", words("Användning", "Use"), self.uses()?),
            (
                "requests",
                words("Publicerade önskemål om data", "Published requests for data"),
                self.figures(Figure::Answered, Figure::Waiting),
            ),
            (
                "improved",
                words(
                    "Störst ökning av öppna, maskinläsbara datamängder",
                    "Largest gains in open, machine-readable datasets",
                ),
                self.improved(),
            ),
            (
                "participants",
                words("Deltagare i gemensamma tabeller", "Participants in combined tables"),
                self.participants(),
            ),
        ];

        let about_listed = self.about_listed(index)?;
        let sections = sections.into_iter().chain(about_listed).map(|(name, label, figures)| {
            let mut section = ReportSection::default();
            section.name = name.to_owned();
            section.figures = figures;
            label.text(self.language).clone_into(&mut section.label);
            section
        });
        Ok(sections.collect())
    }

    fn members(&self) -> Vec<ReportFigure> {
        let say = Localiser(self.language);
        let count = self.after.overview.members;
        let label = say.of("Medlemmar som delar data", "Members that share data");
        let sharing = self.member_share_row("sharing", &label, "/agencies".to_owned(), |totals| {
            Some(totals.get(Figure::Datasets)? > 0)
        });
        let mut all = row("members", &say.of("Medlemmar", "Members"), Some(count));
        all.change = count.checked_signed_diff(self.before.overview.members);
        all.page.clone_from(&sharing.page);
        vec![all, sharing]
    }

    fn uses(&self) -> Result<Vec<ReportFigure>, IndexError> {
        let say = Localiser(self.language);
        let uses = self.sources.uses(self.period.first, self.period.last);
        let mut rows = vec![
            row(
                "views",
                &say.of("Visningar, minst", "Views, at least"),
                uses.map(|uses| uses.opened),
            ),
            row(
                "downloads",
                &say.of("Nedladdningar, minst", "Downloads, at least"),
                uses.map(|uses| uses.files),
            ),
            row(
                "queries",
                &say.of("Tabellfrågor, minst", "Table queries, at least"),
                uses.map(|uses| uses.tables),
            ),
        ];

        let mut reuses = self.figures(Figure::Reuses, Figure::Reuses);
        // A summary counts the notes that a member has signed, and not those about its data.
        if let (Some(publisher), [row]) = (self.agency, reuses.as_mut_slice()) {
            let before = self.sources.reuses(publisher, self.period.first.before(1))?;
            let after = self.sources.reuses(publisher, self.period.last)?;
            row.value = Some(after);
            row.change = after.checked_signed_diff(before);
        }
        rows.extend(reuses);
        Ok(rows)
    }

    /// Returns the members that have gained the most open, machine-readable datasets.
    fn improved(&self) -> Vec<ReportFigure> {
        let mut rows = Vec::new();
        for (member, before, after) in self.comparable_members() {
            let Some(count) = after.get(Figure::Reusable) else { continue };
            let Some(count_before) = before.get(Figure::Reusable) else { continue };
            if count <= count_before {
                continue;
            }
            let mut row = row(&member.id.to_string(), &member.name, Some(count.into()));
            row.change = Some((count - count_before).into());
            row.of = after.get(Figure::Datasets).map(u64::from);
            row.page = Some(format!("/report?period={}&agency={}", self.period.name(), member.id));
            rows.push(row);
        }
        rows.sort_by_key(|row| Reverse(row.change));
        rows.truncate(IMPROVED_MAX);
        rows
    }

    fn notes(&self) -> Vec<String> {
        let say = Localiser(self.language);
        let compared = self.compared();
        let ReportMonth { counted, members, .. } = self.after.overview;
        let [from, to] =
            [&self.before, &self.after].map(|snapshot| basis(&snapshot.overview).text(say.0));
        let previous = &self.before.overview.month;

        let mut notes = vec![
            say.of(
                format!("Underlag: {to}, för {counted} av {members} medlemmar."),
                format!("Source: {to}, for {counted} of {members} members."),
            ),
            if self.before.overview.members == 0 {
                say.of("Ingen var medlem före perioden.", "Nobody was a member before the period.")
            } else {
                say.of(
                    format!(
                        "Förändringar är netto sedan slutet av {previous} (underlag: {from}) och \
                         gäller {compared} av {members} medlemmar."
                    ),
                    format!(
                        "Changes are net since the end of {previous} (source: {from}), and cover \
                         {compared} of {members} members."
                    ),
                )
            },
            say.of(
                "Användning räknas för avslutade månader, vid de webbplatser som signerar den.",
                "Use is counted for months that have ended, at the nodes that sign it.",
            ),
        ];

        if self.after.overview.basis == "current" {
            let today = Day::of(self.period.today);
            notes.insert(
                0,
                say.of(
                    format!("Perioden pågår, och siffrorna är från {today}."),
                    format!("The period has not ended, and the figures are from {today}."),
                ),
            );
        }
        // A member's part has that member as its only source.
        if self.agency.is_some()
            && let Some(Member { name, .. }) = self.sources.members.first()
        {
            notes.insert(
                0,
                say.of(
                    format!("Gäller bara det som {name} har signerat, och användningen av det vid alla webbplatser."),
                    format!("This covers only what {name} has signed, and its use at any node."),
                ),
            );
        }
        if self.sources.census.has_uncounted_requests {
            notes.push(say.of(
                format!("Bara de {REQUESTS_PER_MEMBER_MAX} senaste önskemålen per medlem räknas."),
                format!("Only each member's newest {REQUESTS_PER_MEMBER_MAX} requests count."),
            ));
        }
        notes
    }
}
