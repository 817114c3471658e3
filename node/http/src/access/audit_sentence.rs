//! Describes an entry of the audit log as a sentence, with its user, action, target and result. A
//! sentence contains no route and no status code.

use dela_catalogue::language::{Language, Words, words};
use dela_core::identity::actor::Actor;
use dela_core::identity::audit_log::AuditEntry;

use super::audit_actions;

/// The wording of a route that a later release has added.
const UNKNOWN: Words =
    words("gjorde|göra en ändring av okänt slag", "made|make a change of an unknown kind");

/// The forms that redirect also when they change nothing. Release 0.1.0 did not record which.
const UNCERTAIN_FORMS: [&str; 6] = [
    "/share/access",
    "/share/files/share",
    "/share/import/do",
    "/share/sources/change",
    "/share/sources/remove",
    "/share/undo",
];

/// How many digits of an id are shown for a target without a title.
const ID_DIGITS: usize = 8;

/// The kinds of targets.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TargetKind {
    /// A dataset, a note or another entry of a catalogue.
    Entry,
    TrashedFile,
    Source,
    Specification,
    Agency,
    Motion,
    Token,
    /// A user, in the form of an entry's author.
    User,
}

/// Each placeholder with its kind, and its wording with and without a name.
const TARGETS: [(&str, TargetKind, Words, Words); 10] = [
    (
        "{dataset}",
        TargetKind::Entry,
        words("datamängden", "the dataset"),
        words("en datamängd", "a dataset"),
    ),
    ("{note}", TargetKind::Entry, words("inlägget", "the note"), words("ett inlägg", "a note")),
    ("{entry}", TargetKind::Entry, words("posten", "the entry"), words("en post", "an entry")),
    ("{trashed}", TargetKind::TrashedFile, THE_FILE, A_FILE),
    ("{source}", TargetKind::Source, words("källan", "the source"), words("en källa", "a source")),
    (
        "{specification}",
        TargetKind::Specification,
        words("specifikationen", "the specification"),
        words("en specifikation", "a specification"),
    ),
    (
        "{agency}",
        TargetKind::Agency,
        words("organisationen", "the agency"),
        words("en organisation", "an agency"),
    ),
    (
        "{motion}",
        TargetKind::Motion,
        words("förslaget om", "the motion on"),
        words("ett förslag", "a motion"),
    ),
    ("{token}", TargetKind::Token, words("nyckeln", "the token"), words("en nyckel", "a token")),
    ("{user}", TargetKind::User, words("användaren", "the user"), words("en användare", "a user")),
];

const THE_FILE: Words = words("filen", "the file");
const A_FILE: Words = words("en fil", "a file");

/// Returns the wording of an entry's action, and the id or name of its target, which may be empty.
fn action_and_target(entry: &AuditEntry) -> (Words, &str) {
    let (variant, target) = variant_and_target(entry);
    let request = format!("{} {}", entry.method, entry.path);
    (audit_actions::find(&request, &variant).unwrap_or(UNKNOWN), target)
}

/// Returns which use of its route an entry records, and its target.
fn variant_and_target(entry: &AuditEntry) -> (String, &str) {
    let about = entry.about.as_deref().unwrap_or_default();
    let choice = entry.more.choice.as_deref().unwrap_or_default();
    match entry.path.as_str() {
        // `about` is `DEED TARGET`.
        "/share/federation/{deed}" => {
            let (deed, target) = split_first_word(about);
            (format!("{deed} {choice}"), target)
        }
        // `about` is `RULE SCOPE TARGET`, or `undo RULE SCOPE TARGET`.
        "/share/replicas/rule" => {
            let (rule, mut scope_and_target) = split_first_word(about);
            if rule == "undo" {
                (_, scope_and_target) = split_first_word(scope_and_target);
            }
            let (scope, target) = split_first_word(scope_and_target);
            (format!("{rule} {scope}"), target)
        }
        // `about` is `TARGET RULE`, or only `TARGET`.
        path if path.starts_with("/api/v1/replicas/rules/") => match about.rsplit_once(' ') {
            Some((target, rule @ ("pin" | "exclude"))) => (rule.to_owned(), target),
            _ => (String::new(), about),
        },
        _ => (choice.to_owned(), about),
    }
}

fn split_first_word(text: &str) -> (&str, &str) {
    text.split_once(' ').unwrap_or((text, ""))
}

/// Returns the kind and the id of an entry's target, if its sentence names one.
pub(crate) fn target(entry: &AuditEntry) -> Option<(TargetKind, &str)> {
    let (action, id) = action_and_target(entry);
    let (_, kind, ..) = TARGETS.iter().find(|(name, ..)| action.english.contains(name))?;
    (!id.is_empty()).then_some((*kind, id))
}

/// Returns the sentence for an entry.
pub fn sentence(entry: &AuditEntry, language: Language) -> String {
    // A wording has the form `past|infinitive object`.
    let (action, id) = action_and_target(entry);
    let (verbs, object_template) = split_first_word(action.text(language));
    let (past, infinitive) = verbs.split_once('|').unwrap_or((verbs, verbs));

    // Each word is replaced once, so braces in a title stay text.
    let object_words: Vec<String> = object_template
        .split(' ')
        .map(|word| fill_placeholder(word, entry, id, language))
        .collect();
    let object = object_words.join(" ");
    let who = actor(&entry.who, language);

    if let Some(outcome) = unsuccessful_outcome(entry) {
        let tried = words("försökte", "tried to").text(language);
        return format!("{who} {tried} {infinitive} {object}, {}.", outcome.text(language));
    }
    format!("{who} {past} {object}.{}", revoked_tokens(entry, language))
}

/// Returns the clause that ends the sentence, unless the change is known to have been made.
fn unsuccessful_outcome(entry: &AuditEntry) -> Option<Words> {
    let clause = match entry.status {
        None => words(
            "men anslutningen bröts före svaret. Ändringen kan ändå ha gjorts",
            "but the connection ended before the response. The change may still have been made",
        ),
        Some(401 | 403) => words("men nekades", "but was refused"),
        Some(400..500) => words("men det godtogs inte", "but it was not accepted"),
        Some(500..) => words("men det misslyckades", "but it failed"),
        Some(_) if entry.dry_run => {
            words("men bara på prov, så inget ändrades", "as a dry run, so nothing changed")
        }
        Some(_) if changed_nothing(entry) => words("men inget ändrades", "but nothing changed"),
        Some(_) if entry.more.changed.is_none() && is_uncertain(entry) => words(
            "men den här äldre posten visar inte resultatet",
            "but this older entry does not show the result",
        ),
        Some(_) => return None,
    };
    Some(clause)
}

/// Returns a further sentence that names the revoked tokens, if there are any.
fn revoked_tokens(entry: &AuditEntry, language: Language) -> String {
    let names: Vec<String> = entry.more.revoked.iter().map(|name| quote(name, language)).collect();
    if names.is_empty() {
        return String::new();
    }
    let label = words("Borttagna nycklar", "Revoked tokens").text(language);
    format!(" {label}: {}.", names.join(", "))
}

/// Returns whether a form was rejected without effect. For some forms, this can also be inferred
/// from the entries of release 0.1.0.
fn changed_nothing(entry: &AuditEntry) -> bool {
    match entry.path.as_str() {
        "/share/dataset/publish" | "/share/sources" if entry.about.is_none() => true,
        "/share/note" if entry.status == Some(200) => true,
        _ => entry.more.changed == Some(false),
    }
}

fn is_uncertain(entry: &AuditEntry) -> bool {
    let needs_typed_name = entry.path == "/share/federation/{deed}" && entry.status == Some(303);
    needs_typed_name || UNCERTAIN_FORMS.contains(&entry.path.as_str())
}

/// Replaces a placeholder with its target, and returns any other word unchanged.
fn fill_placeholder(word: &str, entry: &AuditEntry, id: &str, language: Language) -> String {
    if word == "{file}" {
        let file_name = entry.more.file.as_deref().unwrap_or_default();
        return noun_phrase(file_name, THE_FILE, A_FILE, language);
    }
    let target = TARGETS.iter().find(|(placeholder, ..)| *placeholder == word);
    let Some(&(_, kind, definite, indefinite)) = target else { return word.to_owned() };

    // The target of a new token is recorded as `name: role`.
    if kind == TargetKind::Token
        && let Some((name, role)) = id.rsplit_once(": ")
    {
        let rights = token_rights(role, language);
        return format!("{} {} {rights}", definite.text(language), quote(name, language));
    }
    if kind == TargetKind::User && !id.is_empty() {
        return format!("{} {}", definite.text(language), quote(&actor(id, language), language));
    }
    if let Some(title) = &entry.more.title {
        return noun_phrase(title, definite, indefinite, language);
    }
    if kind != TargetKind::Token
        && let Some(short) = shorten_hex_id(id)
    {
        return format!("{} (id {short})", indefinite.text(language));
    }
    noun_phrase(id, definite, indefinite, language)
}

/// Returns the first digits of an id, or `None` if the text is a name.
fn shorten_hex_id(text: &str) -> Option<&str> {
    let is_id = text.len() >= 32 && text.bytes().all(|byte| byte.is_ascii_hexdigit());
    if is_id { text.get(..ID_DIGITS) } else { None }
}

/// Returns a phrase such as `the file “a.csv”`, or `a file` if the name is empty.
fn noun_phrase(name: &str, definite: Words, indefinite: Words, language: Language) -> String {
    if name.is_empty() {
        return indefinite.text(language).to_owned();
    }
    format!("{} {}", definite.text(language), quote(name, language))
}

/// Describes a new token's rights, which the log has as `ROLE` or as `ROLE (DATASET)`.
fn token_rights(logged: &str, language: Language) -> String {
    // The log has `ROLE`, or `ROLE (DATASET)` for a token that is limited to one dataset.
    let Some((_role, dataset_and_bracket)) = logged.split_once(" (") else {
        return format!("{} {logged}", words("med rollen", "with the role").text(language));
    };
    let uploads_only =
        words("enbart för uppladdning till en datamängd", "only for uploads to one dataset");
    format!("{} (id {dataset_and_bracket}", uploads_only.text(language))
}

/// Quotes a name. Its own quotation marks are replaced, so that it cannot continue the sentence.
fn quote(name: &str, language: Language) -> String {
    let name = name.replace(['“', '”', '"'], "'");
    format!("{}{name}”", words("”", "“").text(language))
}

/// Names the author of an entry. The kind is always given, because a token or a person can have any
/// name.
pub fn actor(who: &str, language: Language) -> String {
    let text = |swedish, english| words(swedish, english).text(language);
    match Actor::parse(who) {
        Actor::Operator => text("Driftansvarig", "The node's operator").to_owned(),
        Actor::Token(name) => format!("{name} ({})", text("nyckel", "token")),
        Actor::Person { name, .. } => format!("{name} ({})", text("jobbkonto", "work account")),
        Actor::Link(id) => {
            format!("{} {id}", text("Användaren av engångslänk", "The user of one-time link"))
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// Returns the English sentence for Eva's stored entry with these fields, without her name.
    fn sentence_for(mut fields: Value) -> String {
        fields["number"] = json!(1);
        fields["at"] = json!("2026-01-01T00:00:00Z");
        fields["who"] = json!("Eva");
        fields["method"] = json!("POST");
        let entry: AuditEntry = serde_json::from_value(fields).unwrap();
        sentence(&entry, Language::English).strip_prefix("Eva (token) ").unwrap().to_owned()
    }

    #[test]
    fn an_entry_without_a_title_is_named_by_its_short_id() {
        let entry = json!({"path": "/share/withdraw", "about": "ab".repeat(32), "status": 303});
        assert_eq!(sentence_for(entry), "requested the withdrawal of a dataset (id abababab).");
    }

    #[test]
    fn a_title_can_neither_add_a_placeholder_nor_close_its_quotes() {
        let entry = json!({"path": "/share/withdraw", "status": 403, "title": "{file}” B"});
        assert_eq!(
            sentence_for(entry),
            "tried to request the withdrawal of the dataset “{file}' B”, but was refused."
        );
    }

    #[test]
    fn an_entry_that_shows_no_change_reads_as_an_attempt() {
        let unchanged = json!({"path": "/share/dataset/publish", "status": 303});
        assert_eq!(sentence_for(unchanged), "tried to publish a dataset, but nothing changed.");

        let from_older_release = json!({"path": "/share/import/do", "status": 303});
        assert_eq!(
            sentence_for(from_older_release),
            "tried to import a catalogue, but this older entry does not show the result."
        );

        let dry_run = json!({"path": "/api/v1/imports", "status": 200, "dry_run": true});
        assert_eq!(
            sentence_for(dry_run),
            "tried to import a catalogue, as a dry run, so nothing changed."
        );
    }

    #[test]
    fn the_details_of_an_entry_choose_among_the_actions_of_its_path() {
        let rule =
            json!({"path": "/share/replicas/rule", "about": "undo pin agency A B", "status": 303});
        assert_eq!(sentence_for(rule), "removed the replica rule for the agency “A B”.");

        let vote = json!({
            "path": "/share/federation/{deed}", "about": "vote", "choice": "no",
            "status": 303, "changed": true,
        });
        assert_eq!(sentence_for(vote), "voted against a motion.");
    }

    #[test]
    fn an_unknown_path_still_reads_as_a_sentence() {
        let entry = json!({"path": "/later", "status": 200});
        assert_eq!(sentence_for(entry), "made a change of an unknown kind.");
    }
}
