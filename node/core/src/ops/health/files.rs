//! The health checks `files_observation` and `trash_observation`.

use dela_files::Condition;

use super::{Localiser, Observation};
use crate::ops::problems::Survey;
use crate::publish::PublishError;
use crate::publish::storage::own_files::{BadFile, FileCheck, RecoveryFailure, RecoveryState};

/// How many bad files a message names. The debug log has them all.
const NAMED_MAX: usize = 10;

/// Observes the agency's own files and the trash.
pub(crate) fn observe(
    survey: &mut Survey,
    check: &Result<FileCheck, PublishError>,
    is_recovering: bool,
    say: Localiser,
) {
    match check {
        Ok(check) => {
            survey.observe("files", files_observation(check, is_recovering, say));
            survey.observe("trash", trash_observation(check, say));
        }
        Err(error) => {
            let text = say.of(
                format!("Filerna kan inte kontrolleras: `{error}`."),
                format!("The files cannot be checked: {error}."),
            );
            let hint = say.of(
                "Kontrollera disken och behörigheterna i datamappen.",
                "Check the disk and the permissions in the data folder.",
            );
            survey.observe("files", Observation::Urgent(text, hint));
        }
    }
}

fn files_observation(check: &FileCheck, is_recovering: bool, say: Localiser) -> Observation {
    let total = check.editions;
    let unchecked = check.unchecked;

    if !check.bad.is_empty() {
        return bad_files_observation(check, is_recovering, say);
    }
    if is_recovering {
        return say.unknown(
            "Filerna kontrolleras när katalogen har kommit tillbaka.",
            "The files will be checked once the catalogue has been recovered.",
        );
    }
    if unchecked > 0 {
        return say.unknown(
            format!("{unchecked} av {total} publicerade filer är inte kontrollerade än."),
            format!("{unchecked} of {total} shared files have not been checked yet."),
        );
    }

    let text = if total == 0 {
        say.of("Organisationen delar inga filer.", "The agency shares no files.")
    } else {
        say.of(
            format!(
                "Alla publicerade filer stämmer med sina signerade kontrollsummor. Utgåvor: {total}."
            ),
            format!("All shared files match their signed hashes. Editions: {total}."),
        )
    };
    Observation::Good(text, None)
}

fn bad_files_observation(check: &FileCheck, is_recovering: bool, say: Localiser) -> Observation {
    let total = check.editions;
    let bad = check.bad.len();
    let names: Vec<String> =
        check.bad.iter().take(NAMED_MAX).map(|file| describe_bad_file(file, say)).collect();
    let names = names.join("; ") + if bad > NAMED_MAX { "; …" } else { "" };
    let text = say.of(
        format!("Publicerade filer som saknas eller är skadade: {bad} av {total}. {names}."),
        format!("Shared files that are missing or damaged: {bad} of {total}. {names}."),
    );

    let (recovery, hint) = describe_recovery(&check.bad, is_recovering, say);
    let text = format!("{text}{recovery}");
    let is_urgent = check.bad.iter().any(|file| file.is_newest);
    if is_urgent { Observation::Urgent(text, hint) } else { Observation::Warning(text, hint) }
}

/// Returns the sentences about the recovery of these files, each after a space, and the hint.
fn describe_recovery(bad: &[BadFile], is_recovering: bool, say: Localiser) -> (String, String) {
    let count = |state: RecoveryState| bad.iter().filter(|file| file.recovery == state).count();
    let in_progress = count(RecoveryState::InProgress);
    let without_source = count(RecoveryState::Failed(RecoveryFailure::NoSource));
    let hidden = count(RecoveryState::Failed(RecoveryFailure::Hidden));
    let error = bad.iter().find_map(|file| match &file.recovery {
        RecoveryState::Failed(RecoveryFailure::Local(error)) => Some(error),
        _ => None,
    });

    let mut text = String::new();
    if in_progress > 0 && is_recovering {
        text += &say.of(
            " De hämtas från andra webbplatser när katalogen har kommit tillbaka.",
            " They will be fetched from other nodes once the catalogue has been recovered.",
        );
    } else if in_progress > 0 {
        text += &say.of(
            format!(" Återställning från andra webbplatser pågår: {in_progress} kvar."),
            format!(" Recovery from other nodes is in progress: {in_progress} left."),
        );
    }
    if without_source > 0 {
        text += &say.of(
            format!(" Ingen nåbar webbplats har en kopia av {without_source} av dem. Webbplatsen försöker igen."),
            format!(" No reachable node has a copy of {without_source} of them; the node keeps trying."),
        );
    }
    if hidden > 0 {
        text += &say.of(
            format!(" Filer i dolda datamängder hämtas inte: {hidden}."),
            format!(" Files of hidden datasets are not fetched: {hidden}."),
        );
    }
    if let Some(error) = error {
        text += &say.of(
            format!(" En återställning misslyckades: `{error}`."),
            format!(" A recovery failed: {error}."),
        );
    }

    let hint = if in_progress == bad.len() {
        say.of(
            "Vänta, och kör `dela doctor` igen. Du kan också ladda upp filen igen med `dela put`.",
            "Wait, and run `dela doctor` again. You can also upload the file with `dela put`.",
        )
    } else {
        say.of(
            "Ladda upp filen igen med `dela put FIL --dataset ID`. En tidigare utgåva som inte \
             finns kvar tar du bort med `dela put --remove NAMN --edition HASH --dataset ID`.",
            "Upload the file again with `dela put FILE --dataset ID`. If an earlier edition is \
             permanently lost, remove it with `dela put --remove NAME --edition HASH --dataset \
             ID`.",
        )
    };
    (text, hint)
}

fn describe_bad_file(bad: &BadFile, say: Localiser) -> String {
    let fault = match bad.condition {
        Condition::Missing => say.of("saknas", "missing"),
        _ => say.of("skadad", "damaged"),
    };
    let name = &bad.name;
    let dataset = bad.dataset.short();
    let hash = bad.edition.file;
    let edition = if bad.is_newest {
        String::new()
    } else {
        say.of(format!(", tidigare utgåva {hash}"), format!(", earlier edition {hash}"))
    };
    say.of(
        format!("{name} i {dataset}{edition}: {fault}"),
        format!("{name} in {dataset}{edition}: {fault}"),
    )
}

fn trash_observation(check: &FileCheck, say: Localiser) -> Observation {
    let superseded = check.superseded;
    if check.trashed == 0 && superseded > 0 {
        let text = say.of(
            format!("Papperskorgen har bara avpublicerade filer och tidigare utgåvor av maskerade filer: {superseded}."),
            format!("The trash has only removed files and earlier editions of redacted files: {superseded}."),
        );
        return Observation::Good(text, None);
    }
    if check.trashed == 0 {
        return say.good("Papperskorgen är tom.", "The trash is empty.");
    }

    let count = check.trashed;
    let kilobytes = check.trashed_bytes.div_ceil(1_000);
    let text = say.of(
        format!("Filer i papperskorgen, som inte är publicerade: {count} ({kilobytes} kB)."),
        format!("Files in the trash, which are not served: {count} ({kilobytes} kB)."),
    );
    let hint = say.of(
        "Återställ eller radera dem under Papperskorg, eller med `dela trash`.",
        "`dela trash` lists them, `dela trash restore` recovers one, and `dela trash empty` \
         deletes them.",
    );
    Observation::Advice(text, hint)
}
