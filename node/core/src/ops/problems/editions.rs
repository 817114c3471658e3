//! Problems with editions that wait for review, and with links that wait to be resumed.

use dela_catalogue::language::Language;
use dela_protocol::id::EntityId;

use super::{Problem, id_of, quoted};
use crate::ops::health::Localiser;
use crate::publish::{HeldEdition, PendingEdition, PublishError, Publisher};

pub(crate) const KIND: &str = "edition";

/// Returns one problem for each file with a held edition or an unreviewed change. It lasts until
/// the file is right again, however many doubtful editions arrive meanwhile.
pub(crate) fn find(publisher: &Publisher, say: Localiser) -> Result<Vec<Problem>, PublishError> {
    let pending = publisher.review().pending_editions()?;
    let mut found: Vec<_> =
        pending.iter().map(|edition| pending_edition_problem(publisher, edition, say)).collect();
    for link in publisher.paused_links().links {
        let name = quoted(&link.name);
        let title = quoted(&publisher.dataset_title(link.dataset));
        let cause = say.of(
            format!("{name} i ”{title}” hämtas inte, eftersom filen har tagits bort."),
            format!("{name} in \"{title}\" is not being fetched, because the file was removed."),
        );
        let remedy = say.of(
            "Ta bort länken, eller återuppta den under datamängdens filer när källan är rättad. \
             Kommandot är `dela links resume`.",
            "Remove the link, or resume it under the dataset's files once the source is corrected. \
             The command is `dela links resume`.",
        );
        let subject = format!("paused {} {}", link.dataset, link.name);
        found.push(Problem::new(super::links::KIND, &subject, cause, remedy).about(link.dataset));
    }
    Ok(found)
}

/// Returns the id of the problem with a file's held edition.
pub(super) fn id_of_hold(dataset: EntityId, file: &str) -> String {
    id_of(KIND, &subject(true, dataset, file))
}

fn subject(is_held: bool, dataset: EntityId, file: &str) -> String {
    format!("{is_held} {dataset} {file}")
}

fn topics(pending: &PendingEdition, language: Language) -> String {
    let mut topics = Vec::new();
    for topic in pending.concerns().iter().map(|concern| concern.topic().text(language)) {
        if !topics.contains(&topic) {
            topics.push(topic);
        }
    }
    topics.join("; ")
}

fn closed_period_problem(publisher: &Publisher, held: &HeldEdition, say: Localiser) -> Problem {
    let name = quoted(&held.name);
    let title = quoted(&publisher.dataset_title(held.dataset));
    let cause = say.of(
        format!("”{title}” har börjat på en ny period. Den förra sparas som {name}, som inte är publicerad."),
        format!("\"{title}\" has started a new period. The last one is kept as {name}, which is not published."),
    );
    let remedy = say.of(
        "Publicera den som en del av tabellen, eller radera den. Kommandot är `dela held`.",
        "Publish it as a part of the table, or discard it. The command is `dela held`.",
    );
    let problem = Problem::new(KIND, &subject(true, held.dataset, &held.name), cause, remedy);
    problem.since(held.since).about(held.dataset)
}

fn pending_edition_problem(
    publisher: &Publisher,
    pending: &PendingEdition,
    say: Localiser,
) -> Problem {
    if let PendingEdition::Held(held) = pending
        && held.closed_file.is_some()
    {
        return closed_period_problem(publisher, held, say);
    }

    let (dataset, file) = pending.file();
    let is_held = matches!(pending, PendingEdition::Held(_));
    let name = quoted(file);
    let title = quoted(&publisher.dataset_title(dataset));
    let cause = if is_held {
        say.of(
            format!("En ny utgåva av {name} i ”{title}” har stoppats och väntar på granskning."),
            format!("A new edition of {name} in \"{title}\" is held for review."),
        )
    } else {
        say.of(
            format!("{name} i ”{title}” har publicerats med en stor ändring som ingen granskat."),
            format!("{name} in \"{title}\" was published with a sharp change, without review."),
        )
    };
    let cause = format!(
        "{cause} {}",
        say.of(
            format!("Orsak: {}.", topics(pending, Language::Swedish)),
            format!("Reason: {}.", topics(pending, Language::English)),
        )
    );

    let remedy = say.of(
        "Rätta exporten, eller godkänn utgåvan om den är riktig. Kommandot är `dela held`.",
        "Fix the export, or accept the edition if it is right. The command is `dela held`.",
    );
    // The reasons name columns of a file that is not public, so they stay out of the webhook.
    let reasons: Vec<_> =
        pending.concerns().iter().map(|concern| &*concern.message.english).collect();
    let problem = Problem::new(KIND, &subject(is_held, dataset, file), cause, remedy);
    problem.urgent_if(is_held).since(pending.since()).about(dataset).with_detail(reasons.join(" "))
}
