//! The problems of a node that has gone back in time: the flag itself, the members whose answers it
//! waits for, the tokens that stay disabled afterwards, a twin, and a rehearsal.

use std::path::Path;

use dela_catalogue::language::Language;
use dela_os::data_folder::went_back::WentBack;
use dela_os::data_folder::{self, EXPECTED_MEMBERS, JOBS, LINKS, SOURCES};

use super::{Problem, day, quoted};
use crate::ops::health::Localiser;
use crate::query::Index;

pub(crate) const KIND: &str = "restore";

/// The subject of the problem of a node that waits because of a twin.
pub(crate) const TWIN: &str = "twin";

/// The subject of the problem that remains after the flag is cleared.
pub(super) const TOKENS: &str = "tokens";

/// The subject of the problem that too few members have answered.
pub(crate) const SILENT_MEMBERS: &str = "silent-members";

/// Returns the problem, if there is one. Reads the disk.
pub(crate) fn find(data: &Path, say: Localiser) -> Option<Problem> {
    // An unreadable flag is among the damaged files.
    let flag = WentBack::read(data).ok()?;
    if flag.since.is_some() {
        let [cause, remedy] = describe(&flag, say.0);
        return Some(Problem::new(KIND, "went-back", cause, remedy).urgent().since(flag.since));
    }
    let remedy = say.of(
        "Aktivera de nycklar som fortfarande ska gälla, och ta bort de andra. Kommandona är `dela \
         token enable NAMN` och `dela token revoke NAMN`.",
        "Enable the tokens that should still be valid, and revoke the others. The commands are \
         `dela token enable NAME` and `dela token revoke NAME`.",
    );
    Some(Problem::new(KIND, TOKENS, disabled_tokens(&flag, say)?, remedy))
}

/// Returns the problem of a node that may have a twin, and signs nothing.
pub(crate) fn twin(say: Localiser) -> Problem {
    let [cause, remedy] = describe_twin(say.0);
    Problem::new(KIND, TWIN, cause, remedy).urgent()
}

/// Returns why a node with a twin waits, and what a person should do.
pub fn describe_twin(language: Language) -> [String; 2] {
    let say = Localiser(language);
    let cause = say.of(
        "Webbplatsens datamapp är en kopia, och en annan webbplats kan ha samma identitet. Inget \
         publiceras eller raderas här, eftersom det skulle gälla båda.",
        "This node's data folder is a copy, and another node may have the same identity. Nothing is \
         published or removed here, because it would apply to both.",
    );
    let remedy = say.of(
        "Stäng av den ena för gott. Om det är den här som ska fortsätta, bekräfta det. Kommandot \
         är `dela resume --only-node`.",
        "Stop one of them for good. If this is the one to keep, confirm that. The command is `dela \
         resume --only-node`.",
    );
    [cause, remedy]
}

/// Returns a reminder if the data folder was restored for a rehearsal.
pub(crate) fn rehearsal(data: &Path, say: Localiser) -> Option<Problem> {
    if !data_folder::is_rehearsal(data) {
        return None;
    }
    let cause = say.of(
        "Det här är en övning med en säkerhetskopia, utan nätverk, e-post, webhook och hämtningar.",
        "This is a rehearsal with a backup. It has no peers, mail, webhook or jobs.",
    );
    let remedy = say.of(
        "Radera datamappen efter övningen. Den innehåller organisationens nycklar.",
        "Delete the data folder after the rehearsal. It has the agency's keys.",
    );
    Some(Problem::new(KIND, "rehearsal", cause, remedy))
}

/// Returns a problem if the node has lost data, and needs more answers than it has.
pub(crate) fn silent_members(index: &Index, say: Localiser) -> Option<Problem> {
    let [cause, remedy] = describe_silence(index, say.0)?;
    Some(Problem::new(KIND, SILENT_MEMBERS, cause, remedy).urgent())
}

/// Returns who has not answered and what a person can do, if a person can end the wait.
pub fn describe_silence(index: &Index, language: Language) -> Option<[String; 2]> {
    let silent = index.silent_members().filter(|silent| silent.has_answer)?;
    let names = quoted(&silent.list());
    let say = Localiser(language);
    let cause = say.of(
        format!(
            "Webbplatsen har förlorat data, och publicerar inget förrän ännu en medlem har svarat \
             vad den har av er katalog. Inget svar från: {names}."
        ),
        format!(
            "The node has lost data, and publishes nothing until another member has said what it \
             holds of your catalogue. No answer from: {names}."
        ),
    );

    let request = if index.topology().is_hub == Some(false) {
        say.of(
            "Den här webbplatsen hör bara nav. Be ännu ett nav att starta, om nätverket har något.",
            "This node hears only hubs. Ask another hub to start, if the federation has one.",
        )
    } else {
        say.of("Be någon av dem att starta sin webbplats.", "Ask one of them to start its node.")
    };
    let remedy = say.of(
        format!(
            "{request} Om ni fortsätter utan dem kan ändringar som bara de har gå förlorade, så att \
             avpublicerade datamängder blir offentliga igen. Kommandot är `dela resume --accept-loss`."
        ),
        format!(
            "{request} If you continue without them, changes that only they have may be lost, so \
             that withdrawn datasets become public again. The command is `dela resume --accept-loss`."
        ),
    );
    Some([cause, remedy])
}

fn disabled_tokens(flag: &WentBack, say: Localiser) -> Option<String> {
    let count = Some(flag.disabled_tokens.len()).filter(|count| *count > 0)?;
    Some(say.of(
        format!("Nycklar som är avstängda, eftersom någon kan ha tagit bort dem: {count}."),
        format!("Tokens that are disabled, because somebody may have revoked them: {count}."),
    ))
}

/// Returns what has happened and what waits, and what a person should check.
pub fn describe(flag: &WentBack, language: Language) -> [String; 2] {
    let say = Localiser(language);
    let mut cause = vec![match flag.restored_to.map(day) {
        Some(date) => say.of(
            format!("Webbplatsen har gått tillbaka till en säkerhetskopia från {date}."),
            format!("The node has gone back to a backup from {date}."),
        ),
        // A key recovery can start from an empty data folder.
        None if flag.is_signed_by_retired_key => say.of(
            "Webbplatsens datamapp var tom eller en äldre kopia.",
            "The node's data folder was empty, or an older copy.",
        ),
        None => say.of(
            "Webbplatsen har gått tillbaka till en äldre kopia av sin datamapp.",
            "The node has gone back to an older copy of its data folder.",
        ),
    }];
    if flag.is_signed_by_retired_key {
        cause.push(say.of(
            "Det som kom tillbaka från andra webbplatser är signerat med en nyckel som ni har bytt \
             ut. Om den var stulen kan någon annan ha ändrat i katalogen, så kontrollera den.",
            "A retired key signed what came back from peers. If that key was stolen, somebody \
             else may have changed the catalogue, so check it.",
        ));
    }

    if flag.withholds_files {
        cause.push(say.of(
            "Era filer visas inte förrän alla andra medlemmar har svarat, eller någon har gått \
             igenom listan över dem och låtit webbplatsen fortsätta.",
            "Your files are not served until all other members have answered, or somebody has \
             checked the list of them and let the node continue.",
        ));
    }

    let jobs = flag.count(JOBS);
    let sources = flag.count(SOURCES);
    let kinds = [
        (jobs, say.of(format!("schemalagda hämtningar ({jobs})"), format!("jobs ({jobs})"))),
        (sources, say.of(format!("källor ({sources})"), format!("sources ({sources})"))),
        (flag.count(LINKS), say.of("länkkontrollen", "link checks")),
        (flag.count(EXPECTED_MEMBERS), say.of("automatiska röster", "automatic votes")),
    ];
    let waiting: Vec<_> =
        kinds.into_iter().filter(|(count, _)| *count > 0).map(|(_, label)| label).collect();
    if !waiting.is_empty() {
        let list = waiting.join(", ");
        cause.push(
            say.of(format!("Det här väntar: {list}."), format!("These wait for a person: {list}.")),
        );
    }
    cause.extend(disabled_tokens(flag, say));

    let remedy = say.of(
        "Gör om det som har ändrats sedan dess: hämtningar, källor, regler för maskering, \
         kontroller av nya utgåvor, dolda datamängder och blockerade organisationer. Kontrollera \
         att raderade filer och avpublicerade datamängder är borta. Låt sedan webbplatsen fortsätta. Kommandot är `dela resume`.",
        "Repeat what has been changed since then: jobs, sources, redaction rules, checks of new \
         editions, hidden datasets and blocked agencies. Check that removed files and withdrawn \
         datasets are gone. Then let the node continue. The command is `dela resume`.",
    );
    [cause.join(" "), remedy]
}

#[cfg(test)]
mod tests {
    use dela_os::data_folder::went_back;

    use super::*;

    fn english_cause(folder: &tempfile::TempDir) -> String {
        let [cause, _] = describe(&WentBack::read(folder.path()).unwrap(), Language::English);
        cause
    }

    #[test]
    fn the_cause_mentions_a_retired_key_once_one_is_noted() {
        let folder = tempfile::tempdir().unwrap();

        went_back::set(folder.path(), None).unwrap();
        assert!(!english_cause(&folder).contains("retired key"));

        went_back::note_retired_key(folder.path()).unwrap();
        assert!(english_cause(&folder).contains("A retired key signed what came back"));
    }

    #[test]
    fn a_retired_key_alone_does_not_prove_that_the_folder_is_an_old_copy() {
        let folder = tempfile::tempdir().unwrap();
        went_back::note_retired_key(folder.path()).unwrap();

        let cause = english_cause(&folder);

        assert!(
            cause.starts_with("The node's data folder was empty, or an older copy."),
            "{cause}"
        );
    }
}
