//! Observes the parts that every node has, such as its clock, its disk and its peers.

use core::time::Duration;

use dela_catalogue::language::{Language, Words};
use dela_os::disk;
use dela_protocol::api::{
    Extended, HealthChecks, HealthPart, HealthReport, NodeState, PartHealth, Peer, Status,
    TroubleKind,
};
use dela_protocol::time::Timestamp;

use super::{DAY, DataFolder, Localiser, Observation};
use crate::ops::problems::{self, Survey, went_back};

/// How long a question may wait for a first reply. After a week, the sender assumes that none is
/// coming.
const ANSWERED_WITHIN_DAYS: u64 = 7;

/// The share of free disk space below which the check warns, well before the disk is full.
const FREE_PERCENT_MIN: u64 = 10;

/// How long peers may take to confirm a publication: a few rounds of reconciliation.
const CONFIRMED_WITHIN: Duration = Duration::from_secs(10 * 60);

/// How long a node may wait for a peer's confirmation after a start. It normally takes seconds.
const STARTED_WITHIN: Duration = Duration::from_secs(60 * 60);

/// The inputs of the health checks.
#[derive(Debug)]
pub struct Examined<'a> {
    /// The data folder.
    pub folder: &'a DataFolder,
    /// The node's status.
    pub status: &'a Status,
    /// The connected peers.
    pub peers: &'a [Peer],
    /// When the agency last published or confirmed its catalogue, if ever.
    pub published_at: Option<Timestamp>,
    /// The number of motions that wait for the agency's vote.
    pub awaiting: usize,
    /// The number of pending membership applications.
    pub applications: usize,
    /// The arrival time of each unanswered question, oldest first.
    pub asked: Vec<Timestamp>,
}

impl Survey {
    /// Returns the checks in the form of the API, which lists those of the first release apart.
    pub(crate) fn report(&self, now: Timestamp) -> Extended<HealthReport, HealthChecks> {
        let mut first_release_checks = Vec::new();
        let mut later_checks = Vec::new();
        for check in self.checks() {
            match HealthPart::ALL.into_iter().find(|part| part.name() == check.part) {
                Some(part) => first_release_checks.push(PartHealth {
                    part,
                    state: check.state,
                    message: check.message,
                    hint: check.hint,
                }),
                None => later_checks.push(check),
            }
        }
        Extended {
            base: HealthReport { examined_at: now, parts: first_release_checks },
            more: later_checks.into(),
        }
    }
}

impl Examined<'_> {
    /// Runs all checks, and returns the report in `language`.
    pub fn report(&self, now: Timestamp, language: Language) -> HealthReport {
        let say = Localiser(language);
        let mut survey =
            Survey { found: self.folder.problems(None, now, say), ..Survey::default() };
        self.observe(&mut survey, None, now, say);
        survey.report(now).base
    }

    /// Observes each part. `role` says whether the node is a hub or a leaf, once it knows.
    pub(crate) fn observe(
        &self,
        survey: &mut Survey,
        role: Option<Words>,
        now: Timestamp,
        say: Localiser,
    ) {
        survey.role = role.map(|role| say.of(role.swedish, role.english));
        for part in HealthPart::ALL {
            let observation = match part {
                HealthPart::Service => self.service(survey, say, now),
                HealthPart::Clock => self.clock(say),
                HealthPart::Disk => self.disk(say),
                HealthPart::Peers => self.peers(survey, say),
                HealthPart::Reach => self.reach(role, say),
                HealthPart::Copies => self.copies(say, now),
                HealthPart::Sources => self.sources(say),
                HealthPart::Keys => self.keys(say),
                HealthPart::Backup => self.backup(say, now),
                HealthPart::Version => self.version(say),
                HealthPart::Council => self.council(say),
                HealthPart::Questions => self.questions(say, now),
            };
            survey.observe(part.name(), observation);
        }
    }

    fn service(&self, survey: &Survey, say: Localiser, now: Timestamp) -> Observation {
        let state = self.status.state;
        let mut text = describe_state(state, say);
        let has_other_cause = state == NodeState::Impaired
            || survey.has(went_back::KIND, went_back::SILENT_MEMBERS)
            || survey.has(went_back::KIND, went_back::TWIN);
        let mut reason = if has_other_cause { None } else { self.status.reason.clone() };

        let has_old_settings = self.folder.has_failed_reload();
        if has_old_settings {
            text += &say.of(
                " Den senaste omläsningen av inställningarna misslyckades, så de gamla gäller.",
                " The last reload of the settings failed, so the previous ones still apply.",
            );
            reason.get_or_insert(say.of(
                "Loggen eller `delad config --check` visar felet. Rätta det och läs om igen.",
                "The log or `delad config --check` shows the error. Correct it and reload again.",
            ));
        } else if has_other_cause {
            let remedy = say.of(
                "Åtgärda det brådskande problemet. `dela doctor` visar det.",
                "Resolve the urgent problem. `dela doctor` lists it.",
            );
            return Observation::Consequence(text, remedy);
        }

        let is_stuck =
            state == NodeState::Confirming && now.since(self.status.started_at) > STARTED_WITHIN;
        let remedy =
            reason.clone().unwrap_or_else(|| say.of("Se `dela status`.", "See `dela status`."));
        match state {
            NodeState::Recovering | NodeState::Impaired => Observation::Urgent(text, remedy),
            _ if has_old_settings || is_stuck => Observation::Warning(text, remedy),
            NodeState::CatchingUp | NodeState::Confirming => Observation::Advice(text, remedy),
            NodeState::Ready => Observation::Good(text, reason),
        }
    }

    fn clock(&self, say: Localiser) -> Observation {
        let swedish = [
            "Klockan går fel jämfört med de flesta andra noders.",
            "Ställ klockan, helst med NTP.",
        ];
        if let Some(found) = self.alert_observation(say, TroubleKind::Clock, swedish) {
            return found;
        }
        if self.peers.is_empty() {
            return say.unknown(
                "Ingen annan webbplats är ansluten att jämföra klockan med.",
                "The clock cannot be checked, because no other node is connected.",
            );
        }
        say.good("Klockan går rätt.", "The clock is correct.")
    }

    /// Returns the active alert of this kind as a problem. Alerts are in English, so `swedish`
    /// supplies the translated message and hint.
    fn alert_observation(
        &self,
        say: Localiser,
        kind: TroubleKind,
        swedish: [&str; 2],
    ) -> Option<Observation> {
        let trouble = self.status.troubles.iter().find(|trouble| trouble.kind == kind)?;
        let [message, hint] = swedish;
        let hint = say.of(hint, trouble.hint.as_str());
        let message = say.of(message, trouble.message.as_str());
        Some(match kind {
            TroubleKind::Agencies => Observation::Warning(message, hint),
            _ => Observation::Urgent(message, hint),
        })
    }

    fn disk(&self, say: Localiser) -> Observation {
        let swedish = [
            "Disken är nästan full, och webbplatsen tar inte in vad andra publicerar.",
            "Gör plats på disken med webbplatsens datamapp.",
        ];
        if let Some(found) = self.alert_observation(say, TroubleKind::Disk, swedish) {
            return found;
        }

        let Some((folder, free, total)) = self.folder.path().and_then(disk::fullest_volume) else {
            return say.unknown(
                "Det går inte att ta reda på hur mycket diskutrymme som är ledigt.",
                "The operating system does not report the free disk space.",
            );
        };

        let percent = free.saturating_mul(100) / total.max(1);
        let gigabytes = free / 1_000_000_000;
        let separate_volume = if folder == self.folder.0 { None } else { folder.file_name() };
        let folder_clause = separate_volume.map_or_else(String::new, |separate_volume| {
            format!(" {} {}", say.of("med mappen", "with the folder"), separate_volume.display())
        });
        let text = say.of(
            format!("{percent} % av disken{folder_clause} är ledigt ({gigabytes} GB)."),
            format!("{percent} % of the disk{folder_clause} is free ({gigabytes} GB)."),
        );

        if percent >= FREE_PERCENT_MIN {
            return Observation::Good(text, None);
        }
        let hint = say.of(
            "Gör plats i tid: när disken är full tar webbplatsen inte in något nytt.",
            "Free up disk space soon: the node accepts no new records when the disk is full.",
        );
        Observation::Warning(text, hint)
    }

    fn peers(&self, survey: &Survey, say: Localiser) -> Observation {
        if survey.has(went_back::KIND, went_back::TWIN) {
            let [cause, remedy] = went_back::describe_twin(say.0);
            return Observation::Consequence(cause, remedy);
        }

        let swedish = [
            "En andra webbplats kör med samma identitet, och vad någon av dem publicerar når \
             kanske ingen.",
            "Stoppa kopian men spara dess datamapp: det som publicerats där finns kanske ingen \
             annanstans och måste publiceras igen på originalet.",
        ];
        if let Some(found) = self.alert_observation(say, TroubleKind::Identity, swedish) {
            return found;
        }
        let swedish = [
            "Webbplatsen har nått gränsen för antalet organisationer. Någon kan ha skapat falska.",
            "Ta bara emot dem du namnger (`dela federation allow`), eller gå med i en federation \
             med ett råd.",
        ];
        if let Some(found) = self.alert_observation(say, TroubleKind::Agencies, swedish) {
            return found;
        }
        if self.peers.is_empty() {
            let text = say.of("Ingen annan webbplats är ansluten.", "No other node is connected.");
            let hint = say.of(
                "Ange en webbplats med `peers` i inställningarna, eller gå med i ett nätverk \
                 med `dela federation join`. Om ni redan är med: loggen visar om en brandvägg \
                 eller proxy stoppar anslutningen.",
                "Add a node to `peers` in the settings, or join a federation with `dela \
                 federation join`. If you have joined, the log shows whether a firewall or proxy \
                 refuses the connection.",
            );
            return Observation::Advice(text, hint);
        }
        let count = self.peers.len();
        say.good(format!("Anslutna webbplatser: {count}."), format!("Connected nodes: {count}."))
    }

    fn reach(&self, role: Option<Words>, say: Localiser) -> Observation {
        if let Some(role) = role {
            return say.good(role.swedish, role.english);
        }
        let inbound = self.peers.iter().filter(|peer| !peer.outbound).count();
        if inbound > 0 {
            return say.good(
                format!("Andra webbplatser når den här ({inbound} har anslutit själva)."),
                format!("Other nodes can reach this node (inbound connections: {inbound})."),
            );
        }
        let text = say.of(
            "Ingen ansluten webbplats har nått den här utifrån. Den deltar ändå, så länge den \
             själv når någon.",
            "This node has no inbound connections. It still takes part as long as it can connect \
             to another node.",
        );
        let hint = say.of(
            "Om andra ska nå den: släpp in porten i `listen` genom brandväggen och ange adressen \
             som `external_addresses`.",
            "To accept inbound connections, open the `listen` port in the firewall and add the \
             public address to `external_addresses`.",
        );
        Observation::Unknown(text, Some(hint))
    }

    /// Checks how many peers have confirmed the agency's latest records.
    fn copies(&self, say: Localiser, now: Timestamp) -> Observation {
        if self.status.state == NodeState::Recovering {
            return say.unknown(
                "Kopiorna kan inte kontrolleras förrän organisationens katalog är tillbaka.",
                "The copies cannot be checked until the agency's catalogue has been recovered.",
            );
        }
        let Some(published) = self.published_at else {
            return say.good(
                "Organisationen har inte publicerat något än.",
                "The agency has not published anything yet.",
            );
        };

        let confirmations = self.peers.iter().filter_map(|peer| peer.knew_own_at);
        let newest = confirmations.clone().max();
        let up_to_date_peers = confirmations.filter(|at| *at >= published).count();
        let ago = newest.map(|at| say.ago(now.since(at)));
        if up_to_date_peers > 0 {
            let ago = ago.unwrap_or_default();
            return say.good(
                format!(
                    "{up_to_date_peers} av {} anslutna webbplatser har det senaste vi publicerat; en \
                     bekräftade det för {ago} sedan.",
                    self.peers.len()
                ),
                format!(
                    "{up_to_date_peers} of {} connected nodes have the agency's latest records; the \
                     last confirmation was {ago} ago.",
                    self.peers.len()
                ),
            );
        }

        let text = match ago {
            Some(ago) => say.of(
                format!(
                    "Ingen webbplats har bekräftat det senaste vi publicerat. En tidigare \
                     version bekräftades för {ago} sedan."
                ),
                format!(
                    "No node has confirmed the agency's latest records. An earlier version was \
                     confirmed {ago} ago."
                ),
            ),
            None => say.of(
                "Ingen ansluten webbplats har bekräftat att den har organisationens katalog: \
                 försvinner den här maskinen kan katalogen gå förlorad.",
                "No connected node is known to have the agency's catalogue, so it may be lost if \
                 this machine fails.",
            ),
        };

        if now.since(published) < CONFIRMED_WITHIN {
            return Observation::Unknown(text, None);
        }
        let hint = say.of(
            "Se till att webbplatsen är ansluten till andra. `dela peers` visar vilka.",
            "Make sure that the node is connected to other nodes. `dela peers` lists them.",
        );
        Observation::Advice(text, hint)
    }

    fn sources(&self, say: Localiser) -> Observation {
        let sources = self.status.sources;
        let hint = say.of("Se `dela sources`.", "See `dela sources`.");
        let needing_attention = sources.failing + sources.refused + sources.suspicious;
        match (sources.total, needing_attention) {
            (0, _) => say.good("Det finns inga källor.", "There are no sources."),
            (total, 0) => say.good(
                format!("Källor som läses som de ska: {total}."),
                format!("Sources harvested without problems: {total}."),
            ),
            (total, needing_attention) => {
                let text = say.of(
                    format!("{needing_attention} av {total} källor behöver åtgärdas."),
                    format!("{needing_attention} of {total} sources need attention."),
                );
                Observation::Advice(text, hint)
            }
        }
    }

    fn keys(&self, say: Localiser) -> Observation {
        let are_encrypted = self.folder.has_encrypted_keys();
        let have_recovery = self.folder.has_recovery_keys();
        let encrypted = if are_encrypted {
            say.of("Nycklarna är krypterade.", "The keys are encrypted.")
        } else {
            say.of("Nycklarna är inte krypterade.", "The keys are not encrypted.")
        };
        if have_recovery {
            let text = say.of(
                "Organisationen kan återställas om de går förlorade.",
                "The agency can be recovered if they are lost.",
            );
            return Observation::Good(format!("{encrypted} {text}"), None);
        }
        let text = say.of(
            "Om de går förlorade kan organisationen inte återställas.",
            "The agency cannot be recovered if they are lost.",
        );
        let hint = say.of(
            "Gör återställningsnycklar med `delad recovery`, och lämna dem till kollegor.",
            "Create recovery keys with `delad recovery`, and give them to colleagues.",
        );
        Observation::Advice(format!("{encrypted} {text}"), hint)
    }

    fn backup(&self, say: Localiser, now: Timestamp) -> Observation {
        let Some(at) = self.status.backed_up_at else {
            let hint = problems::backup::remedy(say);
            return Observation::Advice(problems::backup::never(say), hint);
        };
        let ago = say.ago(now.since(at));
        let destinations = self.folder.path().map(|data| problems::backup::ages(data, now, say));
        let destinations = destinations.unwrap_or_default();
        say.good(
            format!("Datamappen säkerhetskopierades för {ago} sedan.{destinations}"),
            format!("The data folder was backed up {ago} ago.{destinations}"),
        )
    }

    fn version(&self, say: Localiser) -> Observation {
        let own_version = version_numbers(&self.status.version);
        let software = self.peers.iter().filter_map(|peer| peer.software.as_deref());
        let peer_versions =
            software.filter_map(|name| name.strip_prefix("dela/")).map(version_numbers);
        let newer = peer_versions.filter(|version| *version > own_version).count();

        let version = &self.status.version;
        if newer == 0 {
            return say.good(
                format!(
                    "Webbplatsen kör version {version}. Ingen ansluten webbplats har en nyare."
                ),
                format!("The node runs version {version}. No connected node has a newer one."),
            );
        }

        let text = say.of(
            format!(
                "Webbplatsen kör version {version}; {newer} av {} anslutna webbplatser har en nyare.",
                self.peers.len()
            ),
            format!(
                "The node runs version {version}; {newer} of {} connected nodes have a newer one.",
                self.peers.len()
            ),
        );
        let hint = say.of(
            "Uppgradera när det passar: närliggande versioner fungerar tillsammans.",
            "Upgrade when convenient: consecutive versions are compatible.",
        );
        Observation::Advice(text, hint)
    }

    fn questions(&self, say: Localiser, now: Timestamp) -> Observation {
        let Some(first) = self.asked.first() else {
            return say.good("Ingen väntar på svar.", "No questions are waiting for a reply.");
        };
        let asked = self.asked.len();
        let days = now.since(*first).as_secs() / DAY;
        let text = say.of(
            format!(
                "{asked} väntar på organisationens svar; den äldsta har väntat i {days} dagar."
            ),
            format!(
                "Questions waiting for the agency's reply: {asked}. The oldest has waited {days} \
                 days."
            ),
        );
        if days < ANSWERED_WITHIN_DAYS {
            return Observation::Good(text, None);
        }
        let hint = say.of(
            "Logga in och se Frågor och önskemål; att ni undersöker saken är också ett svar.",
            "Sign in and see Questions and requests. Replying that you are looking into it \
             also counts.",
        );
        Observation::Advice(text, hint)
    }

    fn council(&self, say: Localiser) -> Observation {
        let awaiting = self.awaiting;
        let applications = self.applications;
        if awaiting == 0 {
            return say.good(
                "Inget väntar på organisationens röst.",
                "No motions are waiting for the agency's vote.",
            );
        }
        let text = say.of(
            format!(
                "{awaiting} förslag väntar på organisationens röst; {applications} \
                 organisationer ansöker."
            ),
            format!(
                "Motions waiting for the agency's vote: {awaiting}. Membership applications: \
                 {applications}."
            ),
        );
        let hint = say.of(
            "Se `dela federation motions`, eller logga in och se sidan Nätverket.",
            "See `dela federation motions`, or sign in and see the page Network.",
        );
        Observation::Advice(text, hint)
    }
}

fn describe_state(state: NodeState, say: Localiser) -> String {
    match state {
        NodeState::Ready => say.of("Webbplatsen är i gång.", "The node is up and running."),
        NodeState::CatchingUp => {
            say.of("Webbplatsen hämtar vad andra har publicerat.", "The node is catching up.")
        }
        NodeState::Confirming => say.of(
            "Webbplatsen väntar på att en annan webbplats bekräftar organisationens katalog. Till \
             dess publicerar den inget.",
            "The node is waiting for a peer to confirm the agency's catalogue, and publishes \
             nothing until then.",
        ),
        NodeState::Recovering => say.of(
            "Webbplatsen hämtar tillbaka organisationens egen katalog.",
            "The node is recovering the agency's own catalogue.",
        ),
        NodeState::Impaired => say.of(
            "Webbplatsen fungerar inte fullt ut, på grund av ett annat brådskande problem.",
            "The node is not fully operational, because of another urgent problem.",
        ),
    }
}

/// Parses the numeric components of a version for comparison: `0.2.0 (…)` sorts after `0.1.9`.
fn version_numbers(version: &str) -> Vec<u64> {
    let numbers = version.split(|c: char| !c.is_ascii_digit() && c != '.').next();
    numbers.unwrap_or_default().split('.').filter_map(|number| number.parse().ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn versions_are_compared_by_their_numbers() {
        assert!(version_numbers("0.10.0 (abc123)") > version_numbers("0.9.9"));
        assert_eq!(version_numbers("0.1.0"), version_numbers("0.1.0 (1f2e3d)"));
        assert!(version_numbers("") < version_numbers("0.1.0"));
    }
}
