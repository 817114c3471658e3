//! What the agency should read, publish or correct next.
//!
//! Invariants:
//! - The kinds of suggestions take turns, and so do the members that they come from.
//! - The limit for each member applies before dismissals, so dismissing never brings in more.

use core::cmp::Reverse;
use std::collections::BTreeMap;
use std::io;

use dela_catalogue::check::plain;
use dela_catalogue::language::{Language, words};
use dela_catalogue::links::{LeadsTo, links as links_of};
use dela_catalogue::quality::{INDICATORS, Indicator};
use dela_protocol::api::{CampaignSummary, NodeProblem, NoteSummary};
use dela_protocol::dcat::{Resource, Text};
use dela_protocol::id::{AgencyId, EntityId};

use super::health::HealthReporter;
use crate::ops::health::Localiser;
use crate::ops::problems::{day, links, overdue, quoted};
use crate::query::opportunities::{Opportunities, PeerGroup, Unfollowed};
use crate::query::{Index, IndexError};
use crate::site::details::Field;

mod dismissed;
mod messages;

/// The most suggestions of one kind that come from one member's records.
const PER_MEMBER_MAX: usize = 10;

/// The weight of a suggestion that counts as much as any other of its kind.
const EQUAL_WEIGHT: usize = 1;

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
    /// Fill in the field that the quality indicator with this name checks.
    Improve(&'static str),
    /// Turn on the reading of linked files.
    ReadLinks,
    /// Decide whether to deliver to the national portal.
    Deliver,
    /// Enter the agency's e-mail address.
    GiveAddress,
    /// Import a catalogue or an inventory.
    Import,
    /// Describe a new dataset.
    Share,
    /// Take note of a member's notice.
    Attend,
    /// Answer this question, which a member has put to everybody.
    Reply(EntityId),
    /// Read the answer to this question or request of the agency's.
    Read(EntityId),
}

impl Action {
    /// Returns whether it comes from another member's message, and not from Dela's own advice.
    pub const fn is_message(self) -> bool {
        matches!(self, Self::Attend | Self::Reply(_) | Self::Read(_))
    }
}

impl Suggestion {
    const fn new(id: String, action: Action, title: String, reason: String) -> Self {
        Self { id, title, reason, action, problem: None, is_dismissed: false, member: None }
    }
}

impl HealthReporter<'_> {
    /// Returns other members' messages, then the suggestions, most useful first, and last those that
    /// were dismissed.
    pub fn suggestions(
        &self,
        problems: &[NodeProblem],
        language: Language,
    ) -> Result<Vec<Suggestion>, IndexError> {
        let say = Localiser(language);
        let advice = self.advice_by_kind(problems, say)?;
        let dismissed = dismissed::read(self.folder).unwrap_or_else(|error| {
            tracing::warn!(%error, "cannot read the dismissed suggestions");
            Vec::new()
        });

        let messages = vec![
            messages::notices(self.index, say)?,
            messages::answers(self.index, say)?,
            messages::questions(self.index, say)?,
        ];
        let mut all = interleave(messages, &dismissed);
        all.extend(interleave(advice, &dismissed));
        all.sort_by_key(|suggestion| suggestion.is_dismissed);
        Ok(all)
    }

    /// Returns Dela's own advice in one list for each kind, the most useful kind first.
    fn advice_by_kind(
        &self,
        problems: &[NodeProblem],
        say: Localiser,
    ) -> Result<Vec<Vec<Suggestion>>, IndexError> {
        let opportunities = self.index.opportunities()?;
        let about_own_catalogue = if opportunities.has_datasets {
            let steps = [
                unread_links(self.index, say)?,
                self.best_correction(say)?,
                self.portal_delivery(say),
            ];
            steps.into_iter().flatten().collect()
        } else {
            first_datasets(say)
        };

        let campaigns = campaigns(&self.index.campaigns_for_own()?, &opportunities, say);
        // A specification that a campaign already suggests is not suggested a second time.
        let campaign_actions: Vec<_> = campaigns.iter().map(|campaign| campaign.action).collect();
        let has_campaign = |candidate: &Unfollowed| {
            campaign_actions.contains(&Action::Follow(candidate.specification.id))
        };
        let is_followed_by_peers =
            |candidate: &Unfollowed| candidate.peers > 0 && !has_campaign(candidate);
        let is_unused_by_peers =
            |candidate: &Unfollowed| candidate.peers == 0 && !has_campaign(candidate);

        let addressed = say.of("Det är ställt till er.", "It is addressed to you.");
        let in_theme = say.of("Ni har data inom samma ämne.", "You have data in its theme.");
        Ok(vec![
            missing_address(self.index, say)?.into_iter().collect(),
            repairs(problems, links::KIND, &say.of("Laga en länk", "Repair a link")),
            requests(&opportunities.addressed, &addressed, say),
            campaigns,
            specifications(&opportunities, is_followed_by_peers, say),
            repairs(problems, overdue::KIND, &say.of("Uppdatera en datamängd", "Update a dataset")),
            about_own_catalogue,
            requests(&opportunities.in_themes, &in_theme, say),
            specifications(&opportunities, is_unused_by_peers, say),
        ])
    }

    /// Returns the datasets that miss a quality indicator, and that staff can edit here.
    pub fn lacking(&self, indicator: &str) -> Result<Vec<EntityId>, IndexError> {
        let mut datasets = self.index.own_missing(indicator)?;
        datasets.retain(|dataset| self.publisher.shares().keeper(dataset).is_none());
        Ok(datasets)
    }

    /// Returns the field of the form that adds most to the quality score, if it adds a whole point.
    fn best_correction(&self, say: Localiser) -> Result<Option<Suggestion>, IndexError> {
        let mut shares = self.index.quality(Some(&self.index.own()), say.0)?.indicators;
        shares.retain(|share| {
            // Another format or address needs another file, which no field gives.
            let field = plain::Field::of(&share.name);
            let can_be_typed =
                !matches!(field, None | Some(plain::Field::Format | plain::Field::DownloadUrl));
            can_be_typed && share.checked && share.gain() >= 1.0
        });
        shares.sort_by(|first, second| second.gain().total_cmp(&first.gain()));

        let indicators = shares
            .iter()
            .filter_map(|share| INDICATORS.iter().find(|indicator| indicator.name == share.name));
        for Indicator { name, label, .. } in indicators {
            let count = self.lacking(name)?.len();
            if count > 0 {
                let label = label.text(say.0);
                let title = say.of(
                    format!("Förbättra beskrivningarna: {label}"),
                    format!("Improve the descriptions: {label}"),
                );
                let reason = say.of(
                    format!("Uppgiften saknas i {count} av era datamängder."),
                    format!("This is missing from {count} of your datasets."),
                );
                return Ok(Some(Suggestion::new(
                    format!("quality-{name}"),
                    Action::Improve(name),
                    title,
                    reason,
                )));
            }
        }
        Ok(None)
    }

    /// Suggests delivery to the national portal, unless the agency's details already have a
    /// licence.
    fn portal_delivery(&self, say: Localiser) -> Option<Suggestion> {
        // The licence records the choice, also that of not delivering.
        let has_chosen = self.details?.current().get(Field::Licence).is_some();
        (!has_chosen).then(|| {
            Suggestion::new(
                "national-portal".to_owned(),
                Action::Deliver,
                say.of("Visa era data på dataportal.se", "Show your data at dataportal.se"),
                say.of(
                    "Ni har inte valt om beskrivningarna ska lämnas dit.",
                    "You have not chosen whether to deliver the descriptions there.",
                ),
            )
        })
    }

    /// Dismisses a suggestion for all staff, or brings it back.
    pub fn set_dismissed(&self, suggestion: &Suggestion, is_dismissed: bool) -> io::Result<()> {
        dismissed::set(self.folder, &suggestion.id, is_dismissed)
    }
}

/// Takes one suggestion of each kind in turn, and puts the dismissed ones last. Suggestions that come
/// from the same member are spread out, so that no member fills the top of the list.
fn interleave(kinds: Vec<Vec<Suggestion>>, dismissed: &[String]) -> Vec<Suggestion> {
    let rank = |(turn, suggestion): &(usize, Suggestion)| (suggestion.is_dismissed, *turn);
    let mut ranked = Vec::new();
    for kind in kinds {
        let mut turn = 0;
        for mut suggestion in kind {
            suggestion.is_dismissed = dismissed.contains(&suggestion.id);
            turn += usize::from(!suggestion.is_dismissed);
            ranked.push((turn, suggestion));
        }
    }
    ranked.sort_by_key(rank);

    spread_members(&mut ranked);
    ranked.sort_by_key(rank);
    ranked.into_iter().map(|(_, suggestion)| suggestion).collect()
}

/// Delays the turns of suggestions that would follow closely on one from the same member.
fn spread_members(ranked: &mut [(usize, Suggestion)]) {
    let mut earliest_turns = BTreeMap::new();
    for (turn, suggestion) in ranked {
        let Some(member) = suggestion.member else { continue };
        let earliest_turn = earliest_turns.entry(member).or_insert(0);
        *turn = (*turn).max(*earliest_turn);
        // The member's next one then comes after the other suggestions of the following turn.
        *earliest_turn = *turn + 2;
    }
}

/// Orders suggestions by weight. The weight of a member's second suggestion is divided by two, that
/// of its third by three, and so on.
fn order_fairly(weighted: impl Iterator<Item = (AgencyId, usize, Suggestion)>) -> Vec<Suggestion> {
    let mut weighted: Vec<_> = weighted.collect();
    weighted.sort_by_key(|(_, weight, _)| Reverse(*weight));
    let mut counts = BTreeMap::new();
    let mut ranked = Vec::new();
    for (member, weight, suggestion) in weighted {
        let count = counts.entry(member).or_insert(0);
        *count += 1;
        if *count <= PER_MEMBER_MAX {
            // A member's second suggestion has half its weight, its third a third, and so on.
            let weight_in_thousandths = weight * 1_000 / *count;
            let rank = (Reverse(weight_in_thousandths), *count);
            ranked.push((rank, Suggestion { member: Some(member), ..suggestion }));
        }
    }
    ranked.sort_by_key(|(rank, _)| *rank);
    ranked.into_iter().map(|(_, suggestion)| suggestion).collect()
}

/// Suggests the campaign with the first deadline for each specification.
fn campaigns(
    campaigns: &[CampaignSummary],
    opportunities: &Opportunities,
    say: Localiser,
) -> Vec<Suggestion> {
    let mut unsuggested: BTreeMap<_, _> = opportunities
        .specifications
        .iter()
        .map(|candidate| (candidate.specification.id.to_string(), candidate))
        .collect();
    order_fairly(campaigns.iter().filter_map(|campaign| {
        let Unfollowed { specification, members, .. } =
            unsuggested.remove(&campaign.specification)?;
        let title = quoted(&specification.title);
        let author = quoted(&campaign.agency_name);
        let deadline = &campaign.deadline;
        let reason = say.of(
            format!(
                "{author} ber er publicera ”{title}” senast {deadline}. \
                 Medlemmar som redan gör det: {members}."
            ),
            format!(
                "{author} asks you to publish “{title}” by {deadline}. \
                 Members that already do: {members}."
            ),
        );

        let title = format!("{}: {}", say.of("Kampanj", "Campaign"), campaign.title);
        let suggestion = Suggestion::new(
            format!("campaign-{}", campaign.id),
            Action::Follow(specification.id),
            title,
            reason,
        );
        Some((campaign.agency.parse().ok()?, *members, suggestion))
    }))
}

fn specifications(
    opportunities: &Opportunities,
    is_wanted: impl Fn(&Unfollowed) -> bool,
    say: Localiser,
) -> Vec<Suggestion> {
    let is_municipal = opportunities.group == Some(PeerGroup::Municipalities);
    let candidates = opportunities.specifications.iter().filter(|candidate| is_wanted(candidate));
    order_fairly(candidates.map(|candidate| {
        let who = who_shares(candidate, is_municipal, say);
        let specification = &candidate.specification;
        let id = specification.id;
        let title = quoted(&specification.title);
        let author = quoted(&specification.agency_name);
        let reason = say.of(
            format!("{who} data enligt den här specifikationen från {author}."),
            format!("{who} data that follow this specification by {author}."),
        );
        let title = say.of(format!("Publicera ”{title}”"), format!("Publish “{title}”"));

        let suggestion =
            Suggestion::new(format!("specification-{id}"), Action::Follow(id), title, reason);
        (specification.agency, follower_count(candidate), suggestion)
    }))
}

/// Counts the peers that follow a specification, or all such members if no peer does.
const fn follower_count(candidate: &Unfollowed) -> usize {
    if candidate.peers > 0 { candidate.peers } else { candidate.members }
}

/// Begins a sentence about those who follow a specification, as in "3 municipalities share".
fn who_shares(candidate: &Unfollowed, is_municipal: bool, say: Localiser) -> String {
    let count = follower_count(candidate);
    let has_peers = candidate.peers > 0;
    let phrase = match count {
        0 => words("Ingen annan medlem delar", "No other member shares"),
        1 if !has_peers => words("En annan medlem delar", "One other member shares"),
        1 if is_municipal => words("En annan kommun delar", "One other municipality shares"),
        1 => words("En organisation av er typ delar", "One agency of your type shares"),
        _ if !has_peers => words("andra medlemmar delar", "other members share"),
        _ if is_municipal => words("kommuner delar", "municipalities share"),
        _ => words("organisationer av er typ delar", "agencies of your type share"),
    };
    if count > 1 {
        format!("{count} {}", phrase.text(say.0))
    } else {
        phrase.text(say.0).to_owned()
    }
}

fn requests(notes: &[NoteSummary], relevance: &str, say: Localiser) -> Vec<Suggestion> {
    order_fairly(notes.iter().map(|request| {
        let title = Text::in_languages(&request.note.title, &say.0.preferred())
            .map_or_else(|| request.id.short(), quoted);
        let signer = quoted(&request.agency_name);
        let since = day(request.signed_at);
        let reason = say.of(
            format!("{signer} publicerade önskemålet {since}. {relevance}"),
            format!("{signer} published the request on {since}. {relevance}"),
        );
        let title = say.of(format!("Svara på ”{title}”"), format!("Answer “{title}”"));

        let id = format!("request-{}", request.id);
        (
            request.agency,
            EQUAL_WEIGHT,
            Suggestion::new(id, Action::Answer(request.id), title, reason),
        )
    }))
}

fn repairs(problems: &[NodeProblem], kind: &str, title: &str) -> Vec<Suggestion> {
    let repair = |problem: &NodeProblem| {
        // A problem that returns is suggested again.
        let id = format!("{}-{}", problem.id, day(problem.since));
        let suggestion = Suggestion::new(
            id,
            Action::Update(problem.dataset?),
            title.to_owned(),
            problem.cause.clone(),
        );
        Some(Suggestion { problem: Some(problem.id.clone()), ..suggestion })
    };
    problems.iter().filter(|problem| problem.kind == kind).filter_map(repair).collect()
}

/// Suggests reading the linked files, if the first datasets have any and that is turned off.
fn unread_links(index: &Index, say: Localiser) -> Result<Option<Suggestion>, IndexError> {
    /// A catalogue of links has them in most datasets.
    const EXAMINED_MAX: usize = 30;
    if index.links().is_on() {
        return Ok(None);
    }
    for record in index.own_datasets()?.take(EXAMINED_MAX) {
        let Ok(Some(description)) = record?.description() else { continue };
        let resource = Resource::of(&description);
        let links = links_of(&resource);
        if links.iter().any(|link| link.leads_to != LeadsTo::Service) {
            return Ok(Some(Suggestion::new(
                "read-links".to_owned(),
                Action::ReadLinks,
                say.of("Läs filerna som ni länkar till", "Read the files that you link to"),
                say.of(
                    "Då får besökarna tabeller och diagram.",
                    "Visitors then get tables and charts.",
                ),
            )));
        }
    }
    Ok(None)
}

/// Asks a member of a federation with other members for an address at which they can reach it.
fn missing_address(index: &Index, say: Localiser) -> Result<Option<Suggestion>, IndexError> {
    let has_others = index.live_federation().members().count() > 1;
    if !has_others || index.contact_of(&index.own())?.is_some() {
        return Ok(None);
    }

    Ok(Some(Suggestion::new(
        "contact-address".to_owned(),
        Action::GiveAddress,
        say.of("Ange en e-postadress", "Enter an e-mail address"),
        say.of("Andra medlemmar kan inte nå er.", "Other members cannot reach you."),
    )))
}

fn first_datasets(say: Localiser) -> Vec<Suggestion> {
    vec![
        Suggestion::new(
            "first-dataset".to_owned(),
            Action::Share,
            say.of(
                "Publicera en lista som ni ofta lämnar ut",
                "Publish a list that people often ask for",
            ),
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
