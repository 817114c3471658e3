//! Warnings about files in the reports of a publication, in Swedish and English.

use dela_catalogue::language::{Language, words};
use dela_protocol::api::{DatasetFiles, Finding, ImportFiles};
use dela_protocol::id::{EntityId, FileId};
use dela_tables::{Refusal, Sentence, Warning, WarningCode};

use crate::publish::descriptions::messages::{finding, localised};
use crate::publish::in_language;

/// How many datasets get a warning of each kind. The report's own fields list them all.
const WARNED_MAX: usize = 100;

/// Returns the warnings about kept datasets and trashed files. They repeat fields of the report
/// for clients that do not know those fields.
pub(crate) fn of_import(report: &ImportFiles, dry_run: bool, language: Language) -> Vec<Finding> {
    let trashed = report.trashed_files.iter().map(|dataset| trashed(dataset, dry_run, language));
    let kept = report.kept_for_files.iter().map(|dataset| kept_for_files(dataset, language));
    trashed.take(WARNED_MAX).chain(kept.take(WARNED_MAX)).collect()
}

fn kept_for_files(dataset: &DatasetFiles, language: Language) -> Finding {
    let title = &dataset.title;
    let files = dataset.files.join(", ");
    finding(
        "kept-for-files",
        &dataset.id.to_string(),
        localised(
            language,
            format!("”{title}” saknas i katalogen men behålls, eftersom den har filer: {files}"),
            format!("\"{title}\" is not in the input but is kept, because it has files: {files}"),
        ),
        words("en uppladdad fil kan vara den enda kopian", "an uploaded file may be the only copy"),
        words(
            "avpublicera datamängden för sig, eller importera med --withdraw-files",
            "withdraw the dataset by itself, or import with --withdraw-files",
        ),
        language,
    )
}

/// Returns the warning that a dataset's uploaded files move to the trash.
pub(crate) fn trashed(dataset: &DatasetFiles, dry_run: bool, language: Language) -> Finding {
    let title = &dataset.title;
    let files = dataset.files.join(", ");
    finding(
        "files-trashed",
        &dataset.id.to_string(),
        match (language, dry_run) {
            (Language::Swedish, true) => {
                format!("filerna i ”{title}” skulle flyttas till papperskorgen: {files}")
            }
            (Language::Swedish, false) => {
                format!("filerna i ”{title}” har flyttats till papperskorgen: {files}")
            }
            (Language::English, true) => {
                format!("the files of \"{title}\" would move to the trash: {files}")
            }
            (Language::English, false) => {
                format!("the files of \"{title}\" were moved to the trash: {files}")
            }
        },
        words(
            "bara en publicerad och offentlig datamängd kan ha filer",
            "only a published, public dataset can have files",
        ),
        words(
            "`dela trash restore` återställer en fil, och `dela trash empty` raderar den",
            "`dela trash restore` recovers a file, and `dela trash empty` deletes it",
        ),
        language,
    )
}

/// Returns the warning that the trash does not get all editions of these files.
pub(crate) fn not_trashed(dataset: EntityId, names: &[String], language: Language) -> Finding {
    let files = names.join(", ");
    finding(
        "editions-missing",
        &dataset.to_string(),
        localised(
            language,
            format!("utgåvor som saknas på webbplatsen hamnar inte i papperskorgen: {files}"),
            format!("editions that are missing from this node do not reach the trash: {files}"),
        ),
        words("andra webbplatser raderar sina kopior", "other nodes delete their copies"),
        words("spara originalen om de behövs igen", "keep the originals if you need them again"),
        language,
    )
}

/// Returns the warning that a file, or a part of it, could not be checked for personal data.
pub(crate) fn unchecked(name: &str, warning: &Sentence, language: Language) -> Finding {
    finding(
        "file-unchecked",
        name,
        in_language(warning, language),
        words("en publicerad fil är öppen för alla", "a shared file is public"),
        words(
            "kontrollera själv att filen saknar personuppgifter",
            "check manually that the file contains no personal data",
        ),
        language,
    )
}

/// Reports that earlier editions of a redacted file have left the public list, if any have.
pub(crate) fn superseded(name: &str, count: usize, language: Language) -> Option<Finding> {
    let message = match language {
        Language::Swedish => format!(
            "Tidigare utgåvor som visar mer än den här flyttas till papperskorgen, och slutar vara offentliga: {count}."
        ),
        Language::English => format!(
            "Earlier editions that show more than this one move to the trash, and stop being public: {count}."
        ),
    };
    let remedy = words(
        "radera dem ur papperskorgen om de inte ska sparas",
        "`dela redact --remove-earlier` deletes them permanently",
    );
    (count > 0)
        .then(|| finding("editions-superseded", name, message, words("", ""), remedy, language))
}

/// Warns that a new edition was not compared with the previous one.
pub(crate) fn not_compared(name: &str, language: Language) -> Finding {
    let message = words(
        "Tabellen är för stor för att jämföras med förra utgåvan, så ändrade rader visas inte.",
        "The table is too large to compare with the previous edition, so changed rows are not shown.",
    );
    finding(
        "not-compared",
        name,
        message.text(language).to_owned(),
        words("", ""),
        words(
            "ingen: alla rader går att söka i och hämta",
            "none: all rows can be queried and downloaded",
        ),
        language,
    )
}

/// Reports that a file from the trash has missed changes that were made after a restored backup.
pub(crate) fn from_backup(name: &str, language: Language) -> Finding {
    let message = words(
        "Filen kommer från en säkerhetskopia, och datamängden ändrades efter den. Senare rättelser \
         och begränsningar av åtkomsten kan saknas.",
        "The file comes from a backup, and its dataset was changed after that. Later corrections and \
         restrictions of access may be missing.",
    );
    let remedy = words("kontrollera filen och beskrivningen", "check the file and the description");
    finding("from-backup", name, message.text(language).to_owned(), words("", ""), remedy, language)
}

/// The warning that a dataset has returned with only one of its files.
pub(crate) fn left_in_trash(dataset: EntityId, names: &[String], language: Language) -> Finding {
    let message = words(
        "Datamängden är publicerad igen, men dessa filer ligger kvar i papperskorgen:",
        "The dataset is published again, but these files are still in the trash:",
    );
    let message = format!("{} {}", message.text(language), names.join(", "));
    let remedy = words("återställ dem också", "restore them too");
    let mut warning = finding("left-in-trash", "", message, words("", ""), remedy, language);
    warning.remedy = format!("{}: `dela trash restore {}`", warning.remedy, dataset.short());
    warning
}

/// The warning that an upload has the bytes of a lost earlier edition, and so only repairs that.
pub(crate) fn only_repaired(name: &str, language: Language) -> Finding {
    let message = words(
        "Filen är en tidigare utgåva som saknades, så den lagas bara. Den senaste utgåvan ändras inte.",
        "The file is an earlier edition that was missing, so that is only repaired. The newest \
         edition does not change.",
    );
    let remedy = words(
        "ladda upp filen en gång till om den ska bli den senaste",
        "upload the file once more if it should become the newest",
    );
    finding(
        "only-repaired",
        name,
        message.text(language).to_owned(),
        words("", ""),
        remedy,
        language,
    )
}

/// Warns that queries do not count a file together with the files like it, if there are any.
pub(crate) fn like_files(name: &str, others: &[String], language: Language) -> Option<Finding> {
    let other = others.last()?;
    let message = match language {
        Language::Swedish => format!(
            "{name} liknar {other}, men filerna är inte en tabell och summeras var för sig."
        ),
        Language::English => format!(
            "{name} resembles {other}, but the files are not one table, and are summed apart."
        ),
    };
    let remedy = words(
        "ange om de är delar av en tabell eller skilda tabeller, på datamängdens sida eller med `dela table`",
        "state whether they are parts of one table or separate, on the dataset's page or with `dela table`",
    );
    Some(finding("like-files", name, message, words("", ""), remedy, language))
}

/// Reports a warning about a table. `source` names the table, if the file has several.
pub fn table_warning(name: &str, source: &str, warning: &Warning, language: Language) -> Finding {
    let message = in_language(&warning.message, language);
    let message = if source.is_empty() { message } else { format!("{source}: {message}") };
    let remedy = if warning.is_any_of(&[
        WarningCode::MandatoryNote,
        WarningCode::Redacted,
        WarningCode::RowsRedacted,
    ]) {
        words("ingen: anmärkningen visas med tabellen", "none: the note is shown with the table")
    } else if warning.is(WarningCode::PartialTable) {
        words(
            "exportera alla rader från källan och dela den filen i stället",
            "export all rows from the source, and share that file instead",
        )
    } else {
        words(
            "granska tabellen, och rätta filen eller dess schema om den har lästs fel",
            "review the table, and correct the file or its schema if it is misread",
        )
    };
    let finding = finding(&warning.code, name, message, words("", ""), remedy, language);
    Finding { path: warning.column.clone(), ..finding }
}

/// Returns the warning that a file has no table, with the reason.
pub(crate) fn no_table(name: &str, refusal: &Refusal, language: Language) -> Finding {
    let reason = in_language(&refusal.message, language);
    let message = localised(
        language,
        format!("{name} har ingen tabell: {reason}"),
        format!("{name} has no table: {reason}"),
    );
    let remedy = words("filen kan hämtas som den är", "the file can still be downloaded");
    let finding = finding("no-table", name, message, words("", ""), remedy, language);
    let hint = refusal.hint.as_ref().map(|hint| in_language(hint, language));
    Finding { remedy: hint.unwrap_or(finding.remedy), ..finding }
}

/// Returns the warning that an earlier edition with privacy findings is still public.
pub(crate) fn earlier_findings(
    dataset: EntityId,
    name: &str,
    edition: &FileId,
    language: Language,
) -> Finding {
    let warning = finding(
        "earlier-edition-has-findings",
        name,
        localised(
            language,
            format!("en tidigare utgåva av {name} hade anmärkningar och är fortfarande öppen"),
            format!("an earlier edition of {name} had privacy findings and is still public"),
        ),
        words(
            "tidigare utgåvor går att ladda ner även efter att filen har ersatts",
            "earlier editions can be downloaded after a file is replaced",
        ),
        words("radera utgåvan", "delete that edition"),
        language,
    );
    let command = format!("dela put --remove NAME --edition {edition} --dataset {dataset}");
    Finding { remedy: format!("{}: {command}", warning.remedy), ..warning }
}
