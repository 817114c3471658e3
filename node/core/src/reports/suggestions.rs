//! What the agency should publish or correct next.
//!
//! Invariants:
//! - The kinds of suggestions take turns, and so do the members that they come from.
//! - The limit for each member applies before dismissals, so dismissing never brings in more.

use core::cmp::Reverse;
use std::collections::BTreeMap;
use std::io;

use dela_catalogue::language::{Language, words};
use dela_protocol::api::{CampaignSummary, NodeProblem, NoteSummary};
use dela_protocol::dcat::Text;
use dela_protocol::id::{AgencyId, EntityId};

use super::health::HealthReporter;
use crate::ops::health::Localiser;
use crate::ops::problems::{day, links, overdue, quoted};
use crate::query::opportunities::{Opportunities, PeerGroup, Unfollowed};
use crate::query::{Index, IndexError};

mod dismissed;

/// The most suggestions of one kind that come from one member's records.
const PER_MEMBER_MAX: usize = 10;

/// Something that the agency could do.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Suggestion {
    /// Stays the same for as long as the reason lasts.
    pub id: String,
    /// What to do.
    pub title: String,
    /// Why.
    pub reason: String,
    /// Where to begin.
    pub action: Action,
    /// The id of the problem that it repeats, if any.
    pub problem: Option<String>,
    /// Whether staff have dismissed it.
    pub is_dismissed: bool,
    /// The member whose record it comes from.
    member: Option<AgencyId>,
}

/// The first step of a suggestion.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Action {
    /// Share data that follow this specification.
    Follow(EntityId),
    /// Read and answer this request.
    Answer(EntityId),
    /// Update or correct this dataset.
    Update(EntityId),
    /// Read the quality report.
    Improve,
    /// Import a catalogue or an inventory.
    Import,
    /// Describe a new dataset.
    Share,
}

impl Suggestion {
    const fn new(id: String, action: Action, title: String, reason: String) -> Self {
        Self { id, title, reason, action, problem: None, is_dismissed: false, member: None }
    }
}

impl HealthReporter<'_> {
    /// Returns all suggestions, the most useful first and the dismissed ones last.
    pub fn suggestions(
        &self,
        problems: &[NodeProblem],
        language: Language,
    ) -> Result<Vec<Suggestion>, IndexError> {
        let (found, say) = (self.index.opportunities()?, Localiser(language));
        let own = if found.has_datasets {
            correction(self.index, say)?.into_iter().collect()
        } else {
            first_datasets(say)
        };
        let campaigns = campaigns(&self.index.campaigns_for_own()?, &found, say);
        let covered: Vec<_> = campaigns.iter().map(|it| it.action).collect();
        let is_free = |it: &Unfollowed| !covered.contains(&Action::Follow(it.specification.id));
        let kinds = [
            repairs(problems, links::KIND, &say.of("Laga en länk", "Repair a link")),
            requests(
                &found.addressed,
                &say.of("Det är ställt till er.", "It is addressed to you."),
                say,
            ),
            campaigns,
            specifications(&found, |it| it.peers > 0 && is_free(it), say),
            repairs(problems, overdue::KIND, &say.of("Uppdatera en datamängd", "Update a dataset")),
            own,
            requests(
                &found.in_themes,
                &say.of("Ni har data inom samma ämne.", "You have data in its theme."),
                say,
            ),
            specifications(&found, |it| it.peers == 0 && is_free(it), say),
        ];
        let dismissed = dismissed::read(self.folder).unwrap_or_else(|error| {
            tracing::warn!(%error, "cannot read the dismissed suggestions");
            Vec::new()
        });
        let mut ranked = Vec::new();
        for kind in kinds {
            let mut turn = 0;
            for mut suggestion in kind {
                suggestion.is_dismissed = dismissed.contains(&suggestion.id);
                turn += usize::from(!suggestion.is_dismissed);
                ranked.push((turn, suggestion));
            }
        }
        ranked.sort_by_key(|(turn, it)| (it.is_dismissed, *turn));
        let mut next_turns = BTreeMap::new();
        for (turn, suggestion) in ranked.iter_mut().filter(|it| it.1.member.is_some()) {
            let next = next_turns.entry(suggestion.member).or_insert(0);
            *turn = (*turn).max(*next);
            // It then comes after the other suggestions of the following turn.
            *next = *turn + 2;
        }
        ranked.sort_by_key(|(turn, it)| (it.is_dismissed, *turn));
        Ok(ranked.into_iter().map(|it| it.1).collect())
    }

    /// Dismisses a suggestion for all staff, or brings it back.
    pub fn set_dismissed(&self, suggestion: &Suggestion, is_dismissed: bool) -> io::Result<()> {
        dismissed::set(self.folder, &suggestion.id, is_dismissed)
    }
}

/// Orders items by weight. A member's second item counts half, its third a third, and so on.
fn shared_fairly(items: impl Iterator<Item = (AgencyId, usize, Suggestion)>) -> Vec<Suggestion> {
    let mut items: Vec<_> = items.collect();
    items.sort_by_key(|(_, weight, _)| Reverse(*weight));
    let (mut counts, mut kept) = (BTreeMap::new(), Vec::new());
    for (member, weight, item) in items {
        let count = counts.entry(member).or_insert(0);
        *count += 1;
        if *count <= PER_MEMBER_MAX {
            kept.push((
                (Reverse(weight * 1_000 / *count), *count),
                Suggestion { member: Some(member), ..item },
            ));
        }
    }
    kept.sort_by_key(|it| it.0);
    kept.into_iter().map(|it| it.1).collect()
}

/// Suggests the campaign with the first deadline for each specification.
fn campaigns(all: &[CampaignSummary], found: &Opportunities, say: Localiser) -> Vec<Suggestion> {
    let mut open: BTreeMap<_, _> =
        found.specifications.iter().map(|it| (it.specification.id.to_string(), it)).collect();
    shared_fairly(all.iter().filter_map(|it| {
let Unfollowed { specification, members, .. } = open.remove(&it.specification)?;
let (title, author, deadline) = (quoted(&specification.title), quoted(&it.agency_name), &it.deadline);
let reason = say.of(
format!("{author} ber er dela ”{title}” senast {deadline}. Medlemmar som redan gör det: {members}."),
format!("{author} asks you to share “{title}” by {deadline}. Members that already do: {members}."),
);
let title = format!("{}: {}", say.of("Kampanj", "Campaign"), it.title);
let suggestion = Suggestion::new(format!("campaign-{}", it.id), Action::Follow(specification.id), title, reason);
Some((it.agency.parse().ok()?, *members, suggestion))
}))
}

fn specifications(
    found: &Opportunities,
    is_wanted: impl Fn(&Unfollowed) -> bool,
    say: Localiser,
) -> Vec<Suggestion> {
    let is_municipal = found.group == Some(PeerGroup::Municipalities);
    shared_fairly(found.specifications.iter().filter(|it| is_wanted(it)).map(|it| {
        let count = if it.peers > 0 { it.peers } else { it.members };
        let who = match (it.peers, count) {
            (0, 0) => words("Ingen annan medlem delar", "No other member shares"),
            (0, 1) => words("En annan medlem delar", "One other member shares"),
            (0, _) => words("andra medlemmar delar", "other members share"),
            (1, _) if is_municipal => {
                words("En annan kommun delar", "One other municipality shares")
            }
            (1, _) => words("En organisation av er typ delar", "One agency of your type shares"),
            _ if is_municipal => words("kommuner delar", "municipalities share"),
            _ => words("organisationer av er typ delar", "agencies of your type share"),
        };
        let who = if count > 1 {
            format!("{count} {}", who.text(say.0))
        } else {
            who.text(say.0).to_owned()
        };
        let specification = &it.specification;
        let (id, title, author) =
            (specification.id, quoted(&specification.title), quoted(&specification.agency_name));
        let reason = say.of(
            format!("{who} data enligt den här specifikationen från {author}."),
            format!("{who} data that follow this specification by {author}."),
        );
        let title = say.of(format!("Dela ”{title}”"), format!("Share “{title}”"));
        (
            specification.agency,
            count,
            Suggestion::new(format!("specification-{id}"), Action::Follow(id), title, reason),
        )
    }))
}

fn requests(notes: &[NoteSummary], relevance: &str, say: Localiser) -> Vec<Suggestion> {
    shared_fairly(notes.iter().map(|it| {
        let title = Text::in_languages(&it.note.title, &say.0.preferred())
            .map_or_else(|| it.id.short(), quoted);
        let (signer, since) = (quoted(&it.agency_name), day(it.signed_at));
        let reason = say.of(
            format!("{signer} publicerade önskemålet {since}. {relevance}"),
            format!("{signer} published the request on {since}. {relevance}"),
        );
        let title = say.of(format!("Svara på ”{title}”"), format!("Answer “{title}”"));
        (
            it.agency,
            1,
            Suggestion::new(format!("request-{}", it.id), Action::Answer(it.id), title, reason),
        )
    }))
}

fn repairs(problems: &[NodeProblem], kind: &str, title: &str) -> Vec<Suggestion> {
    let repair = |it: &NodeProblem| {
        // A problem that returns is suggested again.
        let id = format!("{}-{}", it.id, day(it.since));
        let suggestion =
            Suggestion::new(id, Action::Update(it.dataset?), title.to_owned(), it.cause.clone());
        Some(Suggestion { problem: Some(it.id.clone()), ..suggestion })
    };
    problems.iter().filter(|it| it.kind == kind).filter_map(repair).collect()
}

/// Returns the correction that adds most to the quality score, if it adds a whole point.
fn correction(index: &Index, say: Localiser) -> Result<Option<Suggestion>, IndexError> {
    let indicators = index.quality(Some(&index.own()), say.0)?.indicators.into_iter();
    let useful = indicators.filter(|it| it.checked && it.missed() > 0 && it.gain() >= 1.0);
    Ok(useful.min_by(|one, other| other.gain().total_cmp(&one.gain())).map(|it| {
        let (label, gain, missed, total) = (&it.label, it.gain(), it.missed(), it.total);
        let title = say.of(format!("Förbättra beskrivningarna: {label}"), format!("Improve the descriptions: {label}"));
        let reason = say.of(
            format!("{missed} av {total} klarar inte kontrollen. Rättelsen höjer kvalitetspoängen med ungefär {gain:.0}."),
            format!("The check fails for {missed} of {total}. The correction raises the quality score by about {gain:.0}."),
        );
        Suggestion::new(format!("quality-{}", it.name), Action::Improve, title, reason)
    }))
}

fn first_datasets(say: Localiser) -> Vec<Suggestion> {
    vec![
        Suggestion::new(
            "first-dataset".to_owned(),
            Action::Share,
            say.of("Dela en lista som ni ofta lämnar ut", "Share a list that people often ask for"),
            say.of(
                "Då kan ni besvara nästa begäran med en länk.",
                "You can then answer the next request with a link.",
            ),
        ),
        Suggestion::new(
            "first-import".to_owned(),
            Action::Import,
            say.of("Ta med det ni redan publicerar", "Bring in what you already publish"),
            say.of(
                "En katalog eller en lista i Excel beskriver många datamängder på en gång.",
                "A catalogue or a list in Excel describes many datasets at once.",
            ),
        ),
    ]
}
