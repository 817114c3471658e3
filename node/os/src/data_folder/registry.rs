//! The registry of state: every name in the data folder, with its rules.
//!
//! Backups, restores, moves, erasure, the check for damage and the manual's table all follow from
//! it. The first entry that matches a path applies.

use super::declaration::{Cells, Declaration as Name};
use crate::state_file::Encoding::{Checksummed, Hashed, Json, JsonLines, Lines};

const FROM_BACKUP: &str = "Restore a backup.";
const FROM_PEERS: &str = "Peers return it.";
const REBUILT: &str = "It is rebuilt.";
const NONE: &str = "None.";

/// All entries.
pub const REGISTRY: &[Name] = &[
    // The agency's identity.
    Name::new("agency.key", "The agency's signing key", FROM_BACKUP),
    Name::new("agency-next.key", "The key that the next rotation switches to", FROM_BACKUP),
    Name::new("agency-coming.key", "The new next key, during a rotation", FROM_BACKUP),
    Name::new("council.key", "The key with which the agency votes", FROM_BACKUP),
    Name::new("node.key", "The node's network identity", "Peers need the new peer id."),
    Name::new("inception.cose", "The first key statement; its hash is the id", FROM_BACKUP),
    Name::new("rotation-*.cose", "The later key statements", FROM_BACKUP),
    Name::new(
        "retired-keys",
        "The position at which each earlier key was retired",
        "If the store is lost too, check the catalogue that peers return: a thief of an earlier \
         key may have added to it.",
    )
    .sealed("dela retired keys 1")
    .warns("Om katalogen måste hämtas tillbaka: kontrollera att ingen annan har ändrat i den."),
    Name::new("keys-coming", "Keys that are being put in place", FROM_BACKUP),
    Name::new("recovery", "An unfinished key recovery", "Begin the recovery again.").rebuilt(),
    Name::new("recovered", "Present if a key recovery began with an empty folder", NONE)
        .rebuilt()
        .left_out(),
    Name::new("*.key.replaced", "Keys that a recovery replaced", NONE).rebuilt().left_out(),
    Name::new("*.replaced", "Key statements that a recovery replaced", NONE).rebuilt(),
    // The agency's files.
    Name::new(
        "files",
        "The agency's shared files",
        "They are fetched from replicas. `dela doctor` lists those that must be uploaded again.",
    )
    .rebuilt()
    .with_cells(Cells::Erased),
    Name::new(
        "datasets/*",
        "A dataset's state: its files with their holds, redaction rules and trash, its settings for \
         checks, and its earlier restriction",
        "The dataset takes no files while the damaged file exists, but its data can be taken down. \
         Without a backup, its holds are lost and its trash has no names. State its redaction rules \
         and its checks again.",
    )
    .sealed("dela dataset 1")
    .with_cells(Cells::Erased)
    .urgent(
        "Datamängden tar inte emot filer, men det går att ta bort data. Utan säkerhetskopia måste \
         reglerna för maskering och skydden anges igen.",
    ),
    Name::new(
        "trash/*/label",
        "Up to 0.5.0: the origin of a file in the trash",
        "The file is listed without its name and dataset.",
    )
    .sealed("dela trash 1")
    .warns("Filen visas utan namn och datamängd."),
    Name::new("trash/*/*", "An edition in the trash", "The edition cannot be restored.")
        .encoded(Hashed)
        .warns("Utgåvan kan inte återställas.")
        .with_cells(Cells::Erased),
    Name::new(
        "held/*/label",
        "Up to 0.5.0: the findings of a held edition",
        "The edition cannot be reviewed. Delete its folder, and submit the file again.",
    )
    .sealed("dela held 1")
    .urgent("Utgåvan kan inte granskas. Ta bort dess mapp och lämna in filen igen."),
    Name::new(
        "held/*/*",
        "A held edition. One with a privacy finding or redaction rules is not backed up",
        "The edition cannot be accepted. Discard it, and submit the file again.",
    )
    .encoded(Hashed)
    .warns("Utgåvan kan inte godkännas. Kasta den och lämna in filen igen.")
    .with_cells(Cells::Erased),
    Name::new(
        "contracts/*",
        "A file's contract",
        "It is learnt again from the kept editions. Relax its rules again, and check its schema.",
    )
    .sealed("dela contract 1")
    .with_cells(Cells::Erased)
    .warns("Kontrollerna lärs in igen från de sparade utgåvorna. Se över regler och enheter."),
    Name::new(
        "withdrawals",
        "Withdrawals that can still be undone",
        "Their datasets stay published. Withdraw them again.",
    )
    .encoded(Json)
    .urgent("Datamängder som skulle dras tillbaka är kvar. Dra tillbaka dem igen."),
    Name::new("removal-statements/*.erase", "Marks an unfinished erasure", NONE).rebuilt(),
    Name::new(
        "removal-statements/*",
        "An agency's signed removals or retractions",
        "Peers return them. Without peers, removed personal data can be uploaded again, and \
         paused links resume.",
    )
    .encoded(Checksummed)
    .warns("Andra webbplatser skickar tillbaka borttagningarna. Annars kan filerna delas igen."),
    Name::new(
        "removals",
        "The agency's removed files, and the holders that have confirmed",
        "Holders still delete the files, but their confirmations are not collected.",
    )
    .sealed("dela removals 1")
    .warns("Borttagna filer raderas ändå hos andra, men deras bekräftelser samlas inte in.")
    .moving(),
    // Unattended work.
    Name::new("jobs/*", "A job and its log", "The job does not run. Add it again.")
        .sealed("dela job 1")
        .with_cells(Cells::Erased)
        .urgent("En schemalagd hämtning körs inte. Lägg till det igen.")
        .waiting(),
    Name::new("command-errors", "The last error output of each job's command", NONE)
        .rebuilt()
        .left_out()
        .with_cells(Cells::Deleted),
    Name::new(
        "sources/*",
        "A source, and the records that it owns",
        "The source is not harvested. Add it again, and withdraw any entries that have \
         disappeared from it meanwhile.",
    )
    .sealed("dela source 1")
    .urgent("En källa läses inte. Lägg till den igen och dra tillbaka det som försvunnit ur den.")
    .waiting(),
    Name::new("links/on", "Exists while link checking is on", "Run `dela links on`.")
        .sealed("dela link 1")
        .rebuilt()
        .waiting(),
    Name::new(
        "links/*",
        "The results for one link",
        "The link is checked again.",
    )
    .sealed("dela link 1")
    .warns("Länken kontrolleras igen."),
    Name::new(
        "expected-members",
        "The agencies that the seat votes for automatically",
        "The seat casts no automatic votes. Give the list again.",
    )
    .sealed("dela expected members 1")
    .warns("Webbplatsen röstar inte automatiskt på väntade medlemmar. Lämna listan igen.")
    .waiting()
    .moving(),
    // The federation.
    Name::new(
        "federation",
        "The current federation, and the nodes through which it was joined",
        "Set `federation` at the next start.",
    )
    .encoded(Lines),
    Name::new("moving", "The destination of an unfinished move", "Join again.").encoded(Lines),
    Name::new(
        "carry",
        "The federation whose records are still to be published here",
        "Those records are not published here.",
    )
    .encoded(Lines),
    Name::new(
        "carry-incomplete",
        "Exists if a move could not bring all the agency's records",
        NONE,
    )
    .rebuilt(),
    Name::new(
        "store",
        "The records of all agencies. A backup has the agency's own",
        "Peers return the records. Without peers, restore a backup.",
    )
    .rebuilt()
    .left_out()
    .moving()
    .with_cells(Cells::Erased),
    Name::new("store.damaged-*", "An unreadable store", NONE)
        .rebuilt()
        .left_out()
        .with_cells(Cells::Deleted),
    Name::new("store.*", "The store's lock, and its copy during `delad compact`", NONE)
        .rebuilt()
        .left_out()
        .with_cells(Cells::Erased),
    Name::new(
        "high-water",
        "The high-water mark",
        "If the store is lost too, the node publishes again once it has fetched its catalogue.",
    )
    .left_out()
    .moving(),
    Name::new(
        "council-acts",
        "The council's decisions",
        "Peers return them. Without peers, restore a backup.",
    )
    .warns("Andra webbplatser skickar tillbaka rådets beslut. Annars behövs en säkerhetskopia.")
    .moving(),
    Name::new("applications", "Applications for membership", FROM_PEERS)
        .sealed("dela applications 1")
        .rebuilt()
        .moving(),
    Name::new("address-book", "The known nodes", FROM_PEERS)
        .sealed("dela address book 1")
        .rebuilt()
        .moving(),
    Name::new(
        "peers-gone",
        "Exists from `--reset-catalogue` until a peer responds",
        "The node waits for a peer. Start it once more with `--reset-catalogue`.",
    )
    .rebuilt()
    .left_out()
    .moving(),
    Name::new("leaf", "Exists while the node is a leaf", REBUILT).rebuilt(),
    Name::new("domains", "Results of domain verification", "Check the domains again.")
        .encoded(Json)
        .rebuilt(),
    Name::new(
        "elsewhere/*/departure",
        "The departure from a former federation. The rest of `elsewhere/ID` follows the rules of \
         the same names in this table",
        "Removals may not reach that federation. Contact its members if you remove a file.",
    )
    .sealed("dela departure 1")
    .warns("Borttagningar når kanske inte en tidigare nätverk. Kontakta då dess medlemmar."),
    Name::new(
        "elsewhere/*/address-book",
        "The nodes of a former federation",
        "Removals may not reach that federation. Contact its members if you remove a file.",
    )
    .sealed("dela address book 1")
    .warns("Borttagningar når kanske inte en tidigare nätverk. Kontakta då dess medlemmar."),
    // Settings and access.
    Name::new("delad.toml", "The settings", "Enter them again."),
    Name::new("agency-details", "The agency's details from the web UI", "Enter them again.")
        .sealed("dela agency details 1")
        .urgent("Fyll i myndighetens uppgifter igen."),
    Name::new("agency-logo", "The logo from the web UI", "Upload it again.")
        .warns("Ladda upp logotypen igen."),
    Name::new("agency-logo-hash", "The logo's checksum", NONE).sealed("dela logo hash 1").rebuilt(),
    Name::new("policy.json", "Blocked or allowed agencies", "The rules no longer apply.")
        .encoded(Json),
    Name::new("hidden.json", "Hidden entries", "They are shown again.").encoded(Json),
    Name::new("replica-rules", "Pins and exclusions of replicas", "The rules no longer apply.")
        .sealed("dela replica rules 1"),
    Name::new("token", "The operator's token", "It is created again.").left_out(),
    // Earlier releases would restore this name as it is, and so bring back revoked tokens.
    Name::new("tokens", "Hashes of the named tokens", "Create the tokens again.")
        .encoded(Json)
        .left_out(),
    Name::new("saved-tokens", "The name that `tokens` has within a backup", NONE)
        .rebuilt()
        .left_out(),
    Name::new(
        "went-back",
        "The flag that the folder has gone back in time, with all that waits or is disabled",
        "Outdated jobs run, and revoked tokens may work again.",
    )
    .sealed("dela went back 1"),
    Name::new("token-use", "When each expiring token was last used", "Its next use is recorded.")
        .sealed("dela token use 1")
        .rebuilt()
        .left_out(),
    Name::new("sign-in-links", "Hashes of one-time sign-in links", "Create new links.")
        .rebuilt()
        .left_out(),
    // Logs, statistics and submissions.
    Name::new("trace", "The audit log", "Some of the audit log is lost.")
        .encoded(JsonLines)
        .warns("En del av händelseloggen är förlorad."),
    Name::new("trace.before", "The older part of the audit log", "Some of the audit log is lost.")
        .encoded(JsonLines)
        .warns("En del av händelseloggen är förlorad."),
    Name::new("history", "Daily statistics", "The statistics lack some days.")
        .encoded(JsonLines)
        .warns("Statistiken saknar vissa dagar.")
        .moving(),
    Name::new(
        "finished-months/*",
        "The members' figures for a finished month, and its revisions",
        "The report of that month lacks the members that have left, and its list of revisions.",
    )
    .sealed("dela finished month 1")
    .warns("Månadens rapport saknar de medlemmar som har lämnat nätverket.")
    .moving(),
    Name::new("counts", "Usage counts that are not signed yet", "Counting starts from zero.")
        .sealed("dela counts 1")
        .warns("Räkningen av besök och hämtningar börjar om från noll."),
    Name::new("inbox/key", "The key of the public forms", "It is created again.").rebuilt(),
    Name::new("inbox/*.json", "A submission from the public", "The submission is lost.")
        .encoded(Json)
        .warns("Ett meddelande från allmänheten går inte att läsa."),
    Name::new("dismissed-suggestions", "Dismissed suggestions", "They are shown again.")
        .sealed("dela dismissed suggestions 1")
        .warns("Dolda förslag visas igen."),
    Name::new(
        "month-ends",
        "Monthly summaries that wait to be signed",
        "Those months may get no summary.",
    )
    .sealed("dela month ends 1")
    .warns("En månad kan saknas i nätverkets rapport."),
    Name::new(
        "imported",
        "The entries that imports have created",
        "The next import withdraws nothing. Withdraw any entries that its file no longer has.",
    )
    .sealed("dela imported 1")
    .warns("Nästa import avpublicerar inget. Avpublicera det som filen inte längre innehåller."),
    Name::new(
        "filled-in",
        "The agency's details as its datasets have them",
        "Datasets may keep a former name.",
    )
    .sealed("dela filled in 1")
    .warns("Datamängder kan ha kvar ett tidigare namn på organisationen."),
    Name::new(
        "unpublished-files",
        "Reminders of uploads that were not published",
        "They leave the to-do list.",
    )
    .sealed("dela unpublished files 1")
    .warns("Påminnelser om opublicerade filer kan saknas."),
    // Derived data.
    Name::new("search", "The search index", REBUILT).rebuilt().left_out().moving(),
    Name::new("search.aside*", "Other files that were in the index's folder", NONE).rebuilt(),
    Name::new("values", "Searchable cell values", REBUILT)
        .sealed("dela values 1")
        .rebuilt()
        .left_out()
        .with_cells(Cells::Erased),
    Name::new("combined", "Combined tables", REBUILT)
        .rebuilt()
        .left_out()
        .with_cells(Cells::Erased),
    Name::new("exports", "Parquet downloads", REBUILT)
        .rebuilt()
        .left_out()
        .with_cells(Cells::Erased),
    Name::new("copies", "The cache of other agencies' files", FROM_PEERS)
        .rebuilt()
        .left_out()
        .with_cells(Cells::Erased),
    Name::new("replicas", "Replicas of other agencies' files", FROM_PEERS)
        .rebuilt()
        .left_out()
        .with_cells(Cells::Erased),
    // Backups and restores.
    Name::new("backed-up", "The time of the latest backup", "Make a new backup.")
        .rebuilt()
        .left_out(),
    Name::new("backup-receipt", "Its key and federation", NONE).encoded(Json).rebuilt(),
    Name::new("backup-store-*", "A copy of the store, while a stopped node is backed up", NONE)
        .rebuilt()
        .left_out()
        .with_cells(Cells::Deleted),
    Name::new("backup-misdated", "The time of a backup that a wrong clock has dated", NONE)
        .rebuilt()
        .left_out(),
    Name::new("backup-to-*", "The latest backups to one destination, and its error", NONE)
        .encoded(Json)
        .rebuilt()
        .left_out(),
    Name::new("backup-failed", "Up to 0.5.0: the error of the latest attempt", NONE)
        .rebuilt()
        .left_out(),
    Name::new("before-restore-*", "The contents that `delad restore --replace` has set aside", NONE)
        .rebuilt()
        .left_out(),
    Name::new("rehearsal", "Exists if the folder was restored for a rehearsal", NONE)
        .rebuilt()
        .left_out(),
    Name::new(
        "provenance",
        "Whether the folder is a copy, and whether it has heard of a twin",
        "A node that was restored counts as a copy, and any other as the original.",
    )
    .sealed("dela provenance 1")
    .rebuilt()
    .left_out(),
    Name::new("restoring", "A backup that is being unpacked", NONE)
        .rebuilt()
        .left_out()
        .with_cells(Cells::Deleted),
    Name::new(
        "restored-records",
        "The records of a restored backup, until they are in the store",
        "Records that no peer has are lost. Restore another backup.",
    )
    .urgent("Poster som ingen annan webbplats har saknas. Återställ en annan säkerhetskopia.")
    .with_cells(Cells::Erased),
    Name::new("catalogue.ttl", "The descriptions in a restored backup", NONE).rebuilt().left_out(),
    Name::new(
        "restored-from",
        "The times of the last restored backup, and of its restore",
        "A newer backup from before the restore can be replaced.",
    )
    .encoded(Json)
    .warns("En nyare säkerhetskopia från före återställningen kan skrivas över."),
    Name::new("before-damage", "Intact copies of damaged files, from a restored backup", NONE)
        .rebuilt(),
    Name::new("*.restored", "Restored files whose names were taken", NONE).rebuilt(),
    // The stores of earlier releases. A start imports them, and leaves only those that are damaged.
    Name::new("manifests/*", "Up to 0.5.0: the names of a dataset's files", REBUILT)
        .sealed("dela manifest 1")
        .rebuilt(),
    Name::new(
        "guards/*",
        "Up to 0.5.0: a dataset's settings for checks, and its earlier restriction",
        "Set the dataset's checks again. Until then, a damaged one holds uploads with a sharp \
         change. A dataset without files takes none until its access rights are stated as public.",
    )
    .sealed("dela guard 1")
    .warns("Ställ in datamängdens skydd igen. Tills dess stoppas filer med stora ändringar."),
    Name::new(
        "redactions/*",
        "Up to 0.5.0: a dataset's redaction rules",
        "No edition of its files is published until you state their rules again.",
    )
    .sealed("dela redaction 1")
    .urgent("Ingen utgåva av filen publiceras förrän du har angett reglerna för maskering igen."),
    Name::new(
        "expired/*",
        "Up to 0.5.0: the names and hashes of a dataset's latest expired editions",
        "They can be removed only with their whole file.",
    )
    .sealed("dela expired 1")
    .warns("Utgångna utgåvor kan bara tas bort tillsammans med hela filen."),
    // Status.
    Name::new("problems", "When each problem began", "Their times start again.")
        .sealed("dela problems 1")
        .rebuilt(),
    Name::new("told", "The webhook's delivery state", "Pending notifications are sent again.")
        .encoded(Json)
        .rebuilt(),
    Name::new("mailed", "The e-mail delivery state", "Pending notifications are sent again.")
        .sealed("dela mailed 1")
        .rebuilt(),
    Name::new("oidc-rejected", "Exists while the identity provider rejects the node", NONE)
        .sealed("dela oidc-rejected 1")
        .rebuilt(),
    Name::new("single-copy", "What staff accept to have on one machine only", "They are asked again.")
        .encoded(Json)
        .rebuilt(),
    Name::new("first-steps", "Whether the web UI shows the first steps", NONE).rebuilt(),
    Name::new("reload-failed", "Exists after a failed reload", NONE).rebuilt().left_out(),
    Name::new("http-address", "The running node's HTTP address", NONE).rebuilt().left_out(),
    Name::new("reserve", "16 MiB that let the node start on a full disk", REBUILT)
        .rebuilt()
        .left_out(),
    Name::new("clock", "The last time that the node trusted", REBUILT)
        .sealed("dela clock 1")
        .rebuilt(),
];
