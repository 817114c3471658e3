//! Health checks, each with a hint on how to fix it, for `dela doctor`, the admin UI and the
//! metrics.
//!
//! Invariant: a check never reports a good state that the node cannot verify.

use core::time::Duration;
use std::fs;
use std::path::{Path, PathBuf};

use dela_catalogue::language::Language;
use dela_os::atomic_file::unless_missing;
use dela_os::{data_folder, disk};
use dela_protocol::agency::Agency;
use dela_protocol::api::{
    HealthCheck, HealthPart, HealthReport, HealthState, NodeState, PartHealth, Peer, Status,
    TroubleKind,
};
use dela_protocol::time::Timestamp;

use super::backup;
use super::problems::{self, Problem};
use crate::identity::{self, key_check, key_file};

pub mod files;
pub(crate) mod links;
pub(crate) mod records;
pub mod replicas;

const DAY: u64 = 24 * 60 * 60;

/// How long a question may wait for a first reply. After a week, the sender assumes that none is
/// coming.
const ANSWERED_WITHIN_DAYS: u64 = 7;

/// The share of free disk space below which the check warns, well before the disk is full.
const FREE_PERCENT_MIN: u64 = 10;

/// How long peers may take to confirm a publication: a few rounds of reconciliation.
const CONFIRMED_WITHIN: Duration = Duration::from_secs(10 * 60);

/// A data folder, as the health checks inspect it.
#[derive(Debug, Clone, Default)]
pub struct DataFolder(PathBuf);

impl DataFolder {
    /// Wraps the path of a data folder.
    pub fn new(folder: &Path) -> Self {
        Self(folder.to_owned())
    }

    /// Returns the time of the latest backup, if there is one.
    pub fn backed_up_at(&self) -> Option<Timestamp> {
        backup::made_at(self.path()?)
    }

    /// Returns the folder, unless the node has none.
    #[doc(hidden)]
    pub fn path(&self) -> Option<&Path> {
        Some(self.0.as_path()).filter(|path| !path.as_os_str().is_empty())
    }

    /// Returns whether the node runs with old settings because a reload failed.
    pub(crate) fn has_failed_reload(&self) -> bool {
        self.0.join(data_folder::RELOAD_FAILED).exists()
    }

    /// Returns the problems with the keys and the backup. `known` has the agency's key statements
    /// as they are in the store.
    pub(crate) fn problems(
        &self,
        known: Option<&Agency>,
        now: Timestamp,
        say: Localiser,
    ) -> Vec<Problem> {
        let Some(folder) = self.path() else { return Vec::new() };
        let mut found = problems::keys::find(folder, known, say);
        found.extend(problems::backup::find(folder, known, now, say));
        found
    }

    /// Records whether the settings were loaded, so that a failed reload shows in the report.
    pub fn note_reload(&self, has_succeeded: bool) {
        let path = self.0.join(data_folder::RELOAD_FAILED);
        let noted = if has_succeeded { fs::remove_file(path) } else { fs::write(path, "") };
        if let Err(error) = unless_missing(noted) {
            tracing::warn!(%error, "could not record the result of reloading the settings");
        }
    }

    /// Returns whether all keys of the agency are encrypted.
    fn has_encrypted_keys(&self) -> bool {
        key_check::key_files(&self.0)
            .is_ok_and(|names| names.iter().all(|name| key_file::is_locked(&self.0.join(name))))
    }

    /// Returns whether the agency could be recovered without its keys.
    fn has_recovery_keys(&self) -> bool {
        identity::stated(&self.0).is_ok_and(|agency| !agency.current().recovery_keys.is_empty())
    }
}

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

/// The result of one check: its state, message and hint.
type PartStatus = (HealthState, String, Option<String>);

impl Examined<'_> {
    /// Runs all checks, and returns the report in `language`.
    pub fn report(&self, now: Timestamp, language: Language) -> HealthReport {
        let say = Localiser(language);
        self.report_with(&self.folder.problems(None, now, say), now, say)
    }

    /// Returns the report, in which the checks of the keys and the backup summarise `found`.
    pub(crate) fn report_with(
        &self,
        found: &[Problem],
        now: Timestamp,
        say: Localiser,
    ) -> HealthReport {
        let parts = HealthPart::ALL.map(|part| {
            let (state, message, hint) = match part {
                HealthPart::Service => self.service(say),
                HealthPart::Clock => self.clock(say),
                HealthPart::Disk => self.disk(say),
                HealthPart::Peers => self.peers(say),
                HealthPart::Reach => {
                    summary(found, problems::hubs::KIND).unwrap_or_else(|| self.reach(say))
                }
                HealthPart::Copies => self.copies(say, now),
                HealthPart::Sources => self.sources(say),
                HealthPart::Keys => {
                    summary(found, problems::keys::KIND).unwrap_or_else(|| self.keys(say))
                }
                HealthPart::Backup => {
                    summary(found, problems::backup::KIND).unwrap_or_else(|| self.backup(say, now))
                }
                HealthPart::Version => self.version(say),
                HealthPart::Council => {
                    join(summary(found, problems::council::KIND), self.council(say))
                }
                HealthPart::Questions => self.questions(say, now),
            };
            PartHealth { part, state, message, hint }
        });
        HealthReport { examined_at: now, parts: parts.into() }
    }

    fn service(&self, say: Localiser) -> PartStatus {
        let (state, text) = match self.status.state {
            NodeState::Ready => {
                (HealthState::Good, say.of("Webbplatsen är i gång.", "The node is up and running."))
            }
            NodeState::CatchingUp => (
                HealthState::Warning,
                say.of("Webbplatsen hämtar vad andra har publicerat.", "The node is catching up."),
            ),
            NodeState::Confirming => (
                HealthState::Warning,
                say.of(
                    "Webbplatsen väntar på att en annan webbplats bekräftar organisationens \
                     katalog. Till dess publicerar den inget.",
                    "The node is waiting for a peer to confirm the agency's catalogue, and \
                     publishes nothing until then.",
                ),
            ),
            NodeState::Recovering => (
                HealthState::Bad,
                say.of(
                    "Webbplatsen hämtar tillbaka organisationens egen katalog.",
                    "The node is recovering the agency's own catalogue.",
                ),
            ),
            NodeState::Impaired => (
                HealthState::Bad,
                say.of(
                    "Något hindrar webbplatsen från att göra allt den ska; se nedan.",
                    "The node is not fully operational; see the checks below.",
                ),
            ),
        };
        let reason = self.status.reason.clone();
        if !self.folder.has_failed_reload() {
            return (state, text, reason);
        }
        let failed = say.of(
            "Den senaste omläsningen av inställningarna misslyckades, så de gamla gäller.",
            "The last reload of the settings failed, so the previous ones still apply.",
        );
        let hint = say.of(
            "Loggen eller `delad config --check` visar felet. Rätta det och läs om igen.",
            "The log or `delad config --check` shows the error. Correct it and reload again.",
        );
        (state.max(HealthState::Warning), format!("{text} {failed}"), reason.or(Some(hint)))
    }

    fn clock(&self, say: Localiser) -> PartStatus {
        let swedish = [
            "Klockan går fel jämfört med de flesta andra noders.",
            "Ställ klockan, helst med NTP.",
        ];
        if let Some(found) = self.trouble(say, TroubleKind::Clock, swedish) {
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

    /// Returns the active alert of this kind as a result. Alerts are in English, so `swedish`
    /// supplies the translated message and hint.
    fn trouble(&self, say: Localiser, kind: TroubleKind, swedish: [&str; 2]) -> Option<PartStatus> {
        let trouble = self.status.troubles.iter().find(|trouble| trouble.kind == kind)?;
        let [message, hint] = swedish;
        let hint = say.of(hint, trouble.hint.as_str());
        Some((HealthState::Bad, say.of(message, trouble.message.as_str()), Some(hint)))
    }

    fn disk(&self, say: Localiser) -> PartStatus {
        let swedish = [
            "Disken är nästan full, och webbplatsen tar inte in vad andra publicerar.",
            "Gör plats på disken med webbplatsens datamapp.",
        ];
        if let Some(found) = self.trouble(say, TroubleKind::Disk, swedish) {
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
        let name = folder.file_name().filter(|_| folder != self.folder.0);
        let place = name.map_or_else(String::new, |name| {
            format!(" {} {}", say.of("med mappen", "with the folder"), name.display())
        });
        let text = say.of(
            format!("{percent} % av disken{place} är ledigt ({gigabytes} GB)."),
            format!("{percent} % of the disk{place} is free ({gigabytes} GB)."),
        );
        if percent >= FREE_PERCENT_MIN {
            return (HealthState::Good, text, None);
        }
        let hint = say.of(
            "Gör plats i tid: när disken är full tar webbplatsen inte in något nytt.",
            "Free up disk space soon: the node accepts no new records when the disk is full.",
        );
        (HealthState::Warning, text, Some(hint))
    }

    fn peers(&self, say: Localiser) -> PartStatus {
        let swedish = [
            "En andra webbplats kör med samma identitet, och vad någon av dem publicerar når \
             kanske ingen.",
            "Stoppa kopian men spara dess datamapp: det som publicerats där finns kanske ingen \
             annanstans och måste publiceras igen på originalet.",
        ];
        if let Some(found) = self.trouble(say, TroubleKind::Identity, swedish) {
            return found;
        }
        let swedish = [
            "Webbplatsen har nått gränsen för antalet organisationer. Någon kan ha skapat falska.",
            "Ta bara emot dem du namnger (`dela federation allow`), eller gå med i en federation \
             med ett råd.",
        ];
        if let Some((_, text, hint)) = self.trouble(say, TroubleKind::Agencies, swedish) {
            return (HealthState::Warning, text, hint);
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
            return (HealthState::Warning, text, Some(hint));
        }
        let count = self.peers.len();
        say.good(format!("Anslutna webbplatser: {count}."), format!("Connected nodes: {count}."))
    }

    fn reach(&self, say: Localiser) -> PartStatus {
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
        (HealthState::Unknown, text, Some(hint))
    }

    /// Checks how many peers have confirmed the agency's latest records.
    fn copies(&self, say: Localiser, now: Timestamp) -> PartStatus {
        let Some(published) = self.published_at else {
            return say.good(
                "Organisationen har inte publicerat något än.",
                "The agency has not published anything yet.",
            );
        };
        let known = self.peers.iter().filter_map(|peer| peer.knew_own_at);
        let newest = known.clone().max();
        let since = known.filter(|at| *at >= published).count();
        let ago = newest.map(|at| say.ago(now.since(at)));
        if since > 0 {
            let ago = ago.unwrap_or_default();
            return say.good(
                format!(
                    "{since} av {} anslutna webbplatser har det senaste vi publicerat; en \
                     bekräftade det för {ago} sedan.",
                    self.peers.len()
                ),
                format!(
                    "{since} of {} connected nodes have the agency's latest records; the \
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
            return (HealthState::Unknown, text, None);
        }
        let hint = say.of(
            "Se till att webbplatsen är ansluten till andra. `dela peers` visar vilka.",
            "Make sure that the node is connected to other nodes. `dela peers` lists them.",
        );
        (HealthState::Warning, text, Some(hint))
    }

    fn sources(&self, say: Localiser) -> PartStatus {
        let sources = self.status.sources;
        let look = Some(say.of("Se `dela sources`.", "See `dela sources`."));
        let ill = sources.failing + sources.refused + sources.suspicious;
        match (sources.total, ill) {
            (0, _) => say.good("Det finns inga källor.", "There are no sources."),
            (total, 0) => say.good(
                format!("Källor som läses som de ska: {total}."),
                format!("Sources harvested without problems: {total}."),
            ),
            (total, ill) => {
                let text = say.of(
                    format!("{ill} av {total} källor behöver åtgärdas."),
                    format!("{ill} of {total} sources need attention."),
                );
                (HealthState::Warning, text, look)
            }
        }
    }

    fn keys(&self, say: Localiser) -> PartStatus {
        let (are_encrypted, have_recovery) =
            (self.folder.has_encrypted_keys(), self.folder.has_recovery_keys());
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
            return (HealthState::Good, format!("{encrypted} {text}"), None);
        }
        let text = say.of(
            "Om de går förlorade kan organisationen inte återställas.",
            "The agency cannot be recovered if they are lost.",
        );
        let hint = say.of(
            "Gör återställningsnycklar med `delad recovery`, och lämna dem till kollegor.",
            "Create recovery keys with `delad recovery`, and give them to colleagues.",
        );
        (HealthState::Warning, format!("{encrypted} {text}"), Some(hint))
    }

    fn backup(&self, say: Localiser, now: Timestamp) -> PartStatus {
        let Some(at) = self.status.backed_up_at else {
            let hint = problems::backup::remedy(say);
            return (HealthState::Warning, problems::backup::never(say), Some(hint));
        };
        let ago = say.ago(now.since(at));
        say.good(
            format!("Datamappen säkerhetskopierades för {ago} sedan."),
            format!("The data folder was backed up {ago} ago."),
        )
    }

    fn version(&self, say: Localiser) -> PartStatus {
        let own = version_numbers(&self.status.version);
        let newer = self.peers.iter().filter_map(|peer| peer.software.as_deref());
        let newer =
            newer.filter_map(|software| software.strip_prefix("dela/")).map(version_numbers);
        let newer = newer.filter(|other| *other > own).count();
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
        (HealthState::Warning, text, Some(hint))
    }

    fn questions(&self, say: Localiser, now: Timestamp) -> PartStatus {
        let Some(first) = self.asked.first() else {
            return say.good("Ingen väntar på svar.", "No questions are waiting for a reply.");
        };
        let (asked, days) = (self.asked.len(), now.since(*first).as_secs() / DAY);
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
            return (HealthState::Good, text, None);
        }
        let hint = say.of(
            "Logga in och se Frågor och önskemål; att ni undersöker saken är också ett svar.",
            "Sign in and see Questions and requests. Replying that you are looking into it \
             also counts.",
        );
        (HealthState::Warning, text, Some(hint))
    }

    fn council(&self, say: Localiser) -> PartStatus {
        let (awaiting, applications) = (self.awaiting, self.applications);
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
        (HealthState::Warning, text, Some(hint))
    }
}

/// Returns the result of a check under the check's name.
fn named(name: &str, (state, message, hint): PartStatus) -> HealthCheck {
    HealthCheck::new(name, state, message, hint)
}

/// Puts the summary of a check's problems, if it has any, before its own result.
fn join(problems: Option<PartStatus>, own: PartStatus) -> PartStatus {
    match problems {
        Some((state, causes, remedy)) => (state, format!("{causes} {}", own.1), remedy),
        None => own,
    }
}

/// Returns the result of a check that has problems of this kind, with the worst one first.
fn summary(found: &[Problem], kind: &str) -> Option<PartStatus> {
    let mut found: Vec<_> = found.iter().map(Problem::view).filter(|it| it.kind == kind).collect();
    found.sort_by_key(|problem| core::cmp::Reverse(problem.state));
    let causes: Vec<&str> = found.iter().map(|problem| problem.cause.as_str()).collect();
    found.first().map(|worst| (worst.state, causes.join(" "), Some(worst.remedy.clone())))
}

/// Parses the numeric components of a version for comparison: `0.2.0 (…)` sorts after `0.1.9`.
fn version_numbers(version: &str) -> Vec<u64> {
    let numbers = version.split(|c: char| !c.is_ascii_digit() && c != '.').next();
    numbers.unwrap_or_default().split('.').filter_map(|number| number.parse().ok()).collect()
}

/// Chooses texts in one language.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Localiser(pub(crate) Language);

impl Localiser {
    pub(crate) fn of(self, swedish: impl Into<String>, english: impl Into<String>) -> String {
        match self.0 {
            Language::Swedish => swedish.into(),
            Language::English => english.into(),
        }
    }

    /// Returns the result of a check that has passed.
    fn good(self, swedish: impl Into<String>, english: impl Into<String>) -> PartStatus {
        (HealthState::Good, self.of(swedish, english), None)
    }

    /// Returns the result of a check that cannot be made.
    fn unknown(self, swedish: impl Into<String>, english: impl Into<String>) -> PartStatus {
        (HealthState::Unknown, self.of(swedish, english), None)
    }

    /// Formats a duration in its largest unit.
    pub(crate) fn ago(self, time: Duration) -> String {
        let seconds = time.as_secs();
        let (count, swedish, english) = match seconds {
            0..60 => (seconds, ("sekund", "sekunder"), "second"),
            60..3_600 => (seconds / 60, ("minut", "minuter"), "minute"),
            3_600..DAY => (seconds / 3_600, ("timme", "timmar"), "hour"),
            _ => (seconds / DAY, ("dag", "dagar"), "day"),
        };
        let one = count == 1;
        self.of(
            format!("{count} {}", if one { swedish.0 } else { swedish.1 }),
            format!("{count} {english}{}", if one { "" } else { "s" }),
        )
    }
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

    #[test]
    fn a_duration_is_shown_in_its_largest_unit() {
        let english = Localiser(Language::English);
        let swedish = Localiser(Language::Swedish);
        assert_eq!(english.ago(Duration::from_secs(61)), "1 minute");
        assert_eq!(swedish.ago(Duration::from_secs(2 * DAY + 5)), "2 dagar");
        assert_eq!(swedish.ago(Duration::from_secs(3_600)), "1 timme");
    }
}
