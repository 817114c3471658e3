//! The wording of every action in the audit log, in Swedish and English.
//!
//! Each row has the requests that it describes: a method, a route and, where a route has several
//! uses, a variant. A text begins with a verb in the past tense and in the infinitive, separated by
//! a bar. A name in braces stands for the target.
//!
//! Invariant: rows are never removed, because the log keeps entries from earlier releases.

use dela_catalogue::language::{Words, words};

/// Returns the wording of a request, or that of its route if its variant has none.
pub(super) fn find(request: &str, variant: &str) -> Option<Words> {
    // The most specific key comes first, as in `vote yes`, then `vote`, then no variant.
    let variant_first_word = variant.split(' ').next().unwrap_or_default();
    let keys = [
        format!("{request} {variant}"),
        format!("{request} {variant_first_word}"),
        request.to_owned(),
    ];

    let find_row = |key: &str| ACTIONS.iter().find(|(requests, ..)| requests.contains(&key));
    let (_, swedish, english) = keys.iter().find_map(|key| find_row(key))?;
    Some(words(swedish, english))
}

const ACTIONS: &[(&[&str], &str, &str)] = &[
    // Sessions and tokens
    (
        &["POST /share/sign-in", "POST /share/sign-in/link", "GET /share/sign-in/callback"],
        "loggade|logga in",
        "signed|sign in",
    ),
    (&["POST /share/sign-out"], "loggade|logga ut", "signed|sign out"),
    (
        &["POST /share/access", "POST /api/v1/tokens"],
        "skapade|skapa {token}",
        "created|create {token}",
    ),
    (
        &["POST /share/access/revoke", "DELETE /api/v1/tokens/{name}"],
        "tog|ta bort {token}",
        "revoked|revoke {token}",
    ),
    (
        &["POST /share/access/enable", "POST /api/v1/tokens/{name}/enable"],
        "aktiverade|aktivera {token}",
        "enabled|enable {token}",
    ),
    (
        &["POST /share/went-back", "POST /api/v1/resume"],
        "lät|låta webbplatsen fortsätta efter en återställning",
        "let|let the node continue after a restore",
    ),
    (
        &["POST /share/went-back/only-node", "POST /api/v1/resume/only-node"],
        "bekräftade|bekräfta att det här är organisationens enda webbplats",
        "confirmed|confirm that this is the agency's only node",
    ),
    (
        &["POST /share/went-back accept-loss", "POST /api/v1/resume accept-loss"],
        "lät|låta webbplatsen fortsätta utan de medlemmar som inte hade svarat",
        "let|let the node continue without the members that had not answered",
    ),
    (
        &["POST /share/access/revoke-links"],
        "spärrade|spärra de oanvända engångslänkarna",
        "revoked|revoke the unused one-time links",
    ),
    (
        &["POST /share/access/end", "DELETE /api/v1/sessions"],
        "avslutade|avsluta åtkomsten för {user}",
        "ended|end the access of {user}",
    ),
    // Datasets
    (
        &["POST /share/dataset/publish", "POST /api/v1/datasets"],
        "publicerade|publicera {dataset}",
        "published|publish {dataset}",
    ),
    (&["PATCH /api/v1/datasets/{id}"], "ändrade|ändra {dataset}", "edited|edit {dataset}"),
    (
        &["DELETE /api/v1/datasets/{id}", "POST /share/withdraw done", "POST /share/resume done"],
        "avpublicerade|avpublicera {dataset}",
        "withdrew|withdraw {dataset}",
    ),
    (
        &["POST /share/withdraw", "POST /share/resume"],
        "begärde|begära att {dataset} avpubliceras",
        "requested|request the withdrawal of {dataset}",
    ),
    (
        &["POST /share/undo"],
        "ångrade|ångra avpubliceringen av {dataset}",
        "cancelled|cancel the withdrawal of {dataset}",
    ),
    (
        &["POST /api/v1/withdrawals"],
        "avpublicerade|avpublicera allt som organisationen har publicerat",
        "withdrew|withdraw everything that the agency has published",
    ),
    (
        &["POST /share/import/do", "POST /api/v1/imports"],
        "läste|läsa in en katalog",
        "imported|import a catalogue",
    ),
    // Files
    (
        &["POST /share/files/share", "POST /api/v1/datasets/{id}/files"],
        "publicerade|publicera {file} i {dataset}",
        "shared|share {file} in {dataset}",
    ),
    (
        &["POST /share/files/share give-up"],
        "avstod|avstå från att publicera {file} i {dataset}",
        "chose|choose not to share {file} in {dataset}",
    ),
    (
        &["POST /share/files/take-back", "DELETE /api/v1/datasets/{id}/files"],
        "raderade|radera {file} från {dataset}",
        "removed|remove {file} from {dataset}",
    ),
    (
        &["POST /share/files/take-back personal", "DELETE /api/v1/datasets/{id}/files personal"],
        "raderade|radera personuppgifter i {file} från {dataset}",
        "removed|remove personal data in {file} from {dataset}",
    ),
    (
        &["POST /share/files/resume-link", "POST /api/v1/datasets/{id}/links/resume"],
        "återupptog|återuppta en pausad länk i {dataset}",
        "resumed|resume a paused link of {dataset}",
    ),
    (
        &["POST /share/files/take-back edition", "DELETE /api/v1/datasets/{id}/files edition"],
        "raderade|radera en utgåva av {file} från {dataset}",
        "removed|remove an edition of {file} from {dataset}",
    ),
    (
        &["POST /share/files/current", "POST /api/v1/datasets/{id}/files/current"],
        "gick|gå tillbaka till en tidigare utgåva av {file} i {dataset}",
        "went|go back to an earlier edition of {file} in {dataset}",
    ),
    (
        &["POST /share/files/kept", "PUT /api/v1/datasets/{id}/files/kept"],
        "bevarade|bevara en utgåva av {file} i {dataset}",
        "kept|keep an edition of {file} in {dataset}",
    ),
    (
        &["POST /share/files/kept no", "DELETE /api/v1/datasets/{id}/files/kept"],
        "slutade|sluta bevara en utgåva av {file} i {dataset}",
        "stopped|stop keeping an edition of {file} in {dataset}",
    ),
    (
        &["POST /share/files/contract", "PATCH /api/v1/datasets/{id}/contract"],
        "ändrade|ändra kontrollerna av {file} i {dataset}",
        "changed|change the contract of {file} in {dataset}",
    ),
    (
        &["POST /share/files/tables", "PATCH /api/v1/datasets/{id}/tables"],
        "ändrade|ändra vilka filer som är en tabell i {dataset}",
        "changed|change which files are one table in {dataset}",
    ),
    (
        &["POST /share/files/rules", "PATCH /api/v1/datasets/{id}/redaction"],
        "ändrade|ändra maskeringen av {file} i {dataset}",
        "changed|change the redaction of {file} in {dataset}",
    ),
    (
        &["POST /share/files/guard", "PATCH /api/v1/datasets/{id}/guard"],
        "ändrade|ändra kontrollen av nya utgåvor i {dataset}",
        "changed|change how new editions of {dataset} are checked",
    ),
    (
        &["POST /share/held/accept", "POST /api/v1/held/{id}/accept"],
        "godkände|godkänna en utgåva av {file} som väntade på granskning",
        "accepted|accept an edition of {file} that was waiting for review",
    ),
    (
        &["POST /share/held/discard", "DELETE /api/v1/held/{id}"],
        "förkastade|förkasta en utgåva av {file} som väntade på granskning",
        "discarded|discard an edition of {file} that was waiting for review",
    ),
    (
        &["PUT /api/v1/datasets/{id}/schema"],
        "bekräftade|bekräfta kolumnerna i {dataset}",
        "confirmed|confirm the columns of {dataset}",
    ),
    (
        &["POST /api/v1/previews", "POST /api/v1/job-previews"],
        "förhandsgranskade|förhandsgranska {file}",
        "previewed|preview {file}",
    ),
    (&["POST /api/v1/uploads"], "påbörjade|påbörja en uppladdning", "started|start an upload"),
    (
        &["PATCH /api/v1/uploads/{upload}"],
        "skickade|skicka en del av en uppladdning",
        "sent|send part of an upload",
    ),
    (
        &["POST /api/v1/uploads/{upload}"],
        "ändrade|ändra en pågående uppladdning",
        "updated|update an upload in progress",
    ),
    (
        &["DELETE /api/v1/uploads/{upload}"],
        "avbröt|avbryta en uppladdning",
        "cancelled|cancel an upload",
    ),
    (
        &["POST /share/trash/restore", "POST /api/v1/trash/{id}/restore"],
        "återställde|återställa {trashed} från papperskorgen",
        "restored|restore {trashed} from the trash",
    ),
    (
        &["POST /share/trash/delete", "DELETE /api/v1/trash/{id}"],
        "raderade|radera {trashed} från papperskorgen",
        "deleted|delete {trashed} from the trash",
    ),
    (&["DELETE /api/v1/trash"], "tömde|tömma papperskorgen", "emptied|empty the trash"),
    // Specifications
    (
        &["POST /share/specifications/publish", "POST /api/v1/specifications"],
        "publicerade|publicera {specification}",
        "published|publish {specification}",
    ),
    (
        &["POST /share/specifications/withdraw", "DELETE /api/v1/specifications/{id}"],
        "avpublicerade|avpublicera {specification}",
        "withdrew|withdraw {specification}",
    ),
    (
        &["POST /share/files/join"],
        "anslöt|ansluta {dataset} till en specifikation",
        "added|add {dataset} to a specification",
    ),
    (
        &["POST /share/files/mapping"],
        "kopplade|koppla kolumnerna i {dataset} till en specifikation",
        "mapped|map the columns of {dataset} to a specification",
    ),
    (
        &["POST /share/files/leave"],
        "tog|ta bort {dataset} från en specifikation",
        "removed|remove {dataset} from a specification",
    ),
    // Sources and links
    (
        &["POST /share/sources", "POST /api/v1/sources"],
        "lade|lägga till {source}",
        "added|add {source}",
    ),
    (
        &["POST /share/sources/change", "PATCH /api/v1/sources/{id}"],
        "ändrade|ändra inställningarna för {source}",
        "changed|change the settings of {source}",
    ),
    (
        &["POST /share/sources/remove", "DELETE /api/v1/sources/{id}"],
        "tog|ta bort {source}",
        "removed|remove {source}",
    ),
    (
        &["POST /share/sources/run", "POST /api/v1/sources/{id}/run"],
        "startade|starta en hämtning från {source}",
        "started|start a harvest of {source}",
    ),
    (
        &["DELETE /api/v1/sources/{id}/run"],
        "avbröt|avbryta hämtningen från {source}",
        "cancelled|cancel the harvest of {source}",
    ),
    (
        &["POST /share/sources/accept", "POST /api/v1/sources/{id}/accept"],
        "godkände|godkänna att det som saknas i {source} avpubliceras",
        "confirmed|confirm the withdrawal of the datasets that are missing from {source}",
    ),
    (
        &["POST /api/v1/source-previews"],
        "förhandsgranskade|förhandsgranska en katalog",
        "previewed|preview a catalogue",
    ),
    (
        &["POST /share/organisations/alias", "POST /api/v1/organisations/aliases"],
        "ändrade|ändra vilka namn som är samma organisation",
        "changed|change which names are one organisation",
    ),
    (
        &["POST /share/organisations/confirm", "POST /api/v1/organisations/confirmations"],
        "svarade|svara på om en medlem är en listad organisation",
        "answered|answer whether a member is a listed organisation",
    ),
    (
        &["POST /share/organisations/exclude", "POST /api/v1/organisations/exclusions"],
        "slutade|sluta lista en organisation",
        "stopped|stop listing an organisation",
    ),
    (
        &["POST /share/organisations/take-over", "POST /api/v1/organisations/takeovers"],
        "tog|ta över myndighetens listade datamängder",
        "took|take over the agency's listed datasets",
    ),
    (
        &["POST /share/organisations/attach", "POST /api/v1/attachments"],
        "anslöt|ansluta en listad datamängd till en specifikation",
        "attached|attach a listed dataset to a specification",
    ),
    (
        &["DELETE /api/v1/attachments/{id}"],
        "tog|ta bort {dataset} från en specifikation",
        "detached|detach {dataset} from a specification",
    ),
    (
        &["POST /share/links", "PUT /api/v1/links"],
        "ändrade|ändra inställningen för länkkontroll",
        "changed|change the setting for link checking",
    ),
    (&["POST /share/links yes"], "slog|slå på länkkontrollen", "turned|turn on link checking"),
    (
        &["POST /share/links no"],
        "stängde|stänga av länkkontrollen",
        "turned|turn off link checking",
    ),
    (
        &["POST /share/links/fetch", "POST /api/v1/links/fetch"],
        "begärde|begära att länkar hämtas",
        "requested|request a fetch of links",
    ),
    // Jobs and e-mail
    (&["POST /share/jobs/address"], "undersökte|undersöka en webbadress", "examined|examine a URL"),
    (
        &["POST /share/jobs/new"],
        "hämtade|hämta data till en ny schemalagd hämtning för {file}",
        "fetched|fetch data for a new job for {file}",
    ),
    (
        &["POST /api/v1/jobs"],
        "lade|lägga till en schemalagd hämtning för {file}",
        "added|add a job for {file}",
    ),
    (
        &["POST /share/jobs/change", "PATCH /api/v1/jobs/{id}"],
        "ändrade|ändra en schemalagd hämtning",
        "changed|change a job",
    ),
    (
        &["POST /share/jobs/remove", "DELETE /api/v1/jobs/{id}"],
        "tog|ta bort en schemalagd hämtning",
        "removed|remove a job",
    ),
    (
        &["POST /share/jobs/run", "POST /api/v1/jobs/{id}/run"],
        "startade|starta en schemalagd hämtning",
        "started|start a job",
    ),
    (
        &["POST /share/health/accept", "POST /api/v1/problems/accept-single-copy"],
        "godtog|godta att nycklar eller filer bara finns på en maskin",
        "accepted|accept that keys or files exist on one machine only",
    ),
    (
        &["POST /share/recovery-key"],
        "registrerade|registrera en återställningsnyckel",
        "registered|register a recovery key",
    ),
    (
        &["POST /share/health/mail", "POST /api/v1/mail/test"],
        "skickade|skicka ett testmeddelande",
        "sent|send a test e-mail",
    ),
    // Notes and submissions
    (
        &["POST /share/note", "POST /api/v1/notes"],
        "publicerade|publicera {note}",
        "published|publish {note}",
    ),
    (
        &["POST /share/notes"],
        "hanterade|hantera ett inkommet meddelande",
        "handled|handle a submission",
    ),
    (
        &["POST /share/notes publish", "POST /share/notes own"],
        "publicerade|publicera ett inkommet meddelande",
        "published|publish a submission",
    ),
    (
        &["POST /share/notes answer"],
        "besvarade|besvara ett inkommet meddelande",
        "answered|answer a submission",
    ),
    (&["POST /share/note/edit"], "ändrade|ändra ett inlägg", "edited|edit a note"),
    (
        &["POST /share/note/withdraw"],
        "avpublicerade|avpublicera ett inlägg",
        "withdrew|withdraw a note",
    ),
    (
        &["POST /share/notes pass"],
        "avböjde|avböja ett inkommet meddelande",
        "declined|decline a submission",
    ),
    (
        &["POST /share/notes delete"],
        "raderade|radera ett inkommet meddelande",
        "deleted|delete a submission",
    ),
    // Replicas
    (
        &["POST /share/replicas/rule"],
        "ändrade|ändra reglerna för vad webbplatsen förvarar",
        "changed|change the rules for replicas",
    ),
    (
        &["POST /share/replicas/rule pin dataset", "PUT /api/v1/replicas/rules/datasets/{id} pin"],
        "valde|välja att alltid förvara {dataset}",
        "pinned|pin {dataset}",
    ),
    (
        &[
            "POST /share/replicas/rule exclude dataset",
            "PUT /api/v1/replicas/rules/datasets/{id} exclude",
        ],
        "valde|välja att aldrig förvara {dataset}",
        "excluded|exclude {dataset} from the replicas",
    ),
    (
        &["POST /share/replicas/rule pin agency", "PUT /api/v1/replicas/rules/agencies/{id} pin"],
        "valde|välja att alltid förvara filer från {agency}",
        "pinned|pin the files of {agency}",
    ),
    (
        &[
            "POST /share/replicas/rule exclude agency",
            "PUT /api/v1/replicas/rules/agencies/{id} exclude",
        ],
        "valde|välja att aldrig förvara filer från {agency}",
        "excluded|exclude the files of {agency} from the replicas",
    ),
    (
        &["PUT /api/v1/replicas/rules/datasets/{id}"],
        "ändrade|ändra regeln om att förvara {dataset}",
        "changed|change the replica rule for {dataset}",
    ),
    (
        &["PUT /api/v1/replicas/rules/agencies/{id}"],
        "ändrade|ändra regeln om att förvara filer från {agency}",
        "changed|change the replica rule for {agency}",
    ),
    (
        &["POST /share/replicas/rule undo dataset", "DELETE /api/v1/replicas/rules/datasets/{id}"],
        "tog|ta bort regeln om att förvara {dataset}",
        "removed|remove the replica rule for {dataset}",
    ),
    (
        &["POST /share/replicas/rule undo agency", "DELETE /api/v1/replicas/rules/agencies/{id}"],
        "tog|ta bort regeln om att förvara filer från {agency}",
        "removed|remove the replica rule for {agency}",
    ),
    // The agency and its federation
    (
        &["POST /share/campaigns", "POST /api/v1/campaigns"],
        "utlyste|utlysa en kampanj",
        "announced|announce a campaign",
    ),
    (
        &["POST /share/campaigns/withdraw", "DELETE /api/v1/campaigns/{id}"],
        "avpublicerade|avpublicera en kampanj",
        "withdrew|withdraw a campaign",
    ),
    (
        &["POST /share/notices", "POST /api/v1/notices"],
        "satte|sätta upp ett anslag",
        "posted|post a notice",
    ),
    (
        &["POST /share/notices/withdraw", "DELETE /api/v1/notices/{id}"],
        "tog|ta ner ett anslag",
        "withdrew|withdraw a notice",
    ),
    (
        &["POST /share/suggestions/dismiss"],
        "dolde|dölja ett förslag",
        "dismissed|dismiss a suggestion",
    ),
    (
        &["POST /share/files/discard"],
        "raderade|radera en opublicerad fil",
        "discarded|discard an unpublished file",
    ),
    (
        // Only the logs of release 0.4.0 have this.
        &["POST /share/files/accept-gaps"],
        "behöll|behålla omaskerade filer i {dataset}",
        "kept|keep unredacted files in {dataset}",
    ),
    (
        &["POST /share/suggestions/restore"],
        "återställde|återställa ett förslag",
        "restored|restore a suggestion",
    ),
    (
        &["PATCH /api/v1/suggestions/{id}"],
        "ändrade|ändra ett förslag",
        "changed|change a suggestion",
    ),
    (&["POST /share/setup/dismiss"], "dolde|dölja de första stegen", "hid|hide the first steps"),
    (
        &["POST /share/setup", "PATCH /api/v1/agency"],
        "ändrade|ändra organisationens uppgifter",
        "changed|change the agency's details",
    ),
    (
        &["POST /share/federation/{deed}"],
        "gjorde|göra en ändring som rör nätverket",
        "made|make a change that concerns the federation",
    ),
    (
        &["POST /share/federation/{deed} admit"],
        "föreslog|föreslå att {agency} släpps in",
        "proposed|propose admitting {agency}",
    ),
    (
        &["POST /share/federation/{deed} refuse"],
        "föreslog|föreslå att ansökan från {agency} avslås",
        "proposed|propose refusing the application of {agency}",
    ),
    (
        &["POST /share/federation/{deed} suspend"],
        "föreslog|föreslå att {agency} stängs av",
        "proposed|propose suspending {agency}",
    ),
    (
        &["POST /share/federation/{deed} revoke"],
        "föreslog|föreslå att {agency} utesluts",
        "proposed|propose revoking the membership of {agency}",
    ),
    (
        &["POST /share/federation/{deed} quota"],
        "föreslog|föreslå en ny kvot för {agency}",
        "proposed|propose a new quota for {agency}",
    ),
    (
        &["POST /share/federation/{deed} amend"],
        "föreslog|föreslå en ändring av stadgarna",
        "proposed|propose an amendment to the charter",
    ),
    (
        &["POST /share/federation/admit-review"],
        "granskade|granska ansökningar",
        "reviewed|review applications",
    ),
    (
        &["POST /share/federation/admit-selected", "POST /api/v1/federation/admissions"],
        "röstade|rösta för att anta sökande",
        "voted|vote to admit applicants",
    ),
    (
        &["POST /api/v1/handover/take"],
        "kopierade|kopiera en annan organisations datamängder",
        "copied|copy another agency's datasets",
    ),
    (
        &["POST /api/v1/handover/give"],
        "överlämnade|överlämna datamängder till en efterträdare",
        "handed|hand datasets over to a successor",
    ),
    (
        &["PUT /api/v1/federation/expected"],
        "bytte|byta listan över väntade medlemmar",
        "replaced|replace the list of expected members",
    ),
    (
        &["POST /share/federation/withdraw", "DELETE /api/v1/federation/motions/{id}"],
        "drog|dra tillbaka {motion}",
        "withdrew|withdraw {motion}",
    ),
    (&["POST /api/v1/federation/motions"], "lade|lägga fram {motion}", "proposed|propose {motion}"),
    (
        &["POST /share/federation/{deed} vote", "POST /api/v1/federation/votes"],
        "röstade|rösta om {motion}",
        "voted|vote on {motion}",
    ),
    (
        &["POST /share/federation/{deed} vote yes"],
        "röstade|rösta ja till {motion}",
        "voted|vote for {motion}",
    ),
    (
        &["POST /share/federation/{deed} vote no"],
        "röstade|rösta nej till {motion}",
        "voted|vote against {motion}",
    ),
    (
        &["POST /share/federation/{deed} key", "POST /api/v1/federation/key"],
        "bytte|byta organisationens signeringsnyckel",
        "replaced|replace the agency's signing key",
    ),
    (
        &["POST /share/federation/{deed} join", "POST /api/v1/federation/join"],
        "flyttade|flytta webbplatsen till ett annat nätverk",
        "moved|move the node to another federation",
    ),
    (
        &["POST /share/federation/{deed} found", "POST /api/v1/federation/found"],
        "grundade|grunda ett nätverk",
        "founded|found a federation",
    ),
    (
        &["POST /share/federation/{deed} resign", "POST /api/v1/federation/resignation"],
        "lämnade|lämna nätverket",
        "left|leave the federation",
    ),
    (
        &["POST /share/federation/{deed} hide", "PUT /api/v1/hidden/{id}"],
        "dolde|dölja {entry} på den här webbplatsen",
        "hid|hide {entry} on this site",
    ),
    (
        &["POST /share/federation/show", "DELETE /api/v1/hidden/{id}"],
        "visade|visa {entry} igen",
        "showed|show {entry} again",
    ),
    (
        &["POST /share/federation/domain", "POST /api/v1/federation/domains"],
        "kontrollerade|kontrollera domänen för {agency}",
        "checked|check the domain of {agency}",
    ),
    (
        &["PUT /api/v1/federation/policy"],
        "ändrade|ändra vilka som webbplatsen tillåter och blockerar",
        "changed|change the node's allowlists and blocklists",
    ),
];

#[cfg(test)]
mod tests {
    use super::*;

    fn placeholders(text: &str) -> Vec<&str> {
        text.split(' ').filter(|word| word.starts_with('{')).collect()
    }

    #[test]
    fn both_languages_have_the_same_placeholders() {
        for (_, swedish, english) in ACTIONS {
            assert_eq!(placeholders(swedish), placeholders(english));
        }
    }

    #[test]
    fn every_action_begins_with_two_forms_of_its_verb() {
        for (_, swedish, english) in ACTIONS {
            for text in [swedish, english] {
                let (verb, _) = text.split_once(' ').unwrap_or((text, ""));
                assert!(verb.contains('|'), "{text}");
            }
        }
    }
}
