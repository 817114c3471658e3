//! Data folder layout: the file and folder names that several modules use. Other names are defined
//! by the module that owns the file. All are listed in docs/reference/configuration.md.

/// The store.
pub const STORE: &str = "store";
/// The search index.
pub const SEARCH: &str = "search";
/// The searchable cell values of shared files.
pub const VALUES: &str = "values";
/// How far the agency's sequence is used.
pub const HIGH_WATER: &str = "high-water";
/// The acts of the federation's council.
pub const COUNCIL_ACTS: &str = "council-acts";
/// The other nodes that are known.
pub const ADDRESS_BOOK: &str = "address-book";
/// How the catalogues were, day by day.
pub const HISTORY: &str = "history";
/// How data were used.
pub const COUNTS: &str = "counts";
/// The sources.
pub const SOURCES: &str = "sources";
/// The files that the agency shares.
pub const FILES: &str = "files";
/// The names and datasets of those files, kept outside the store.
pub const MANIFESTS: &str = "manifests";
/// Uploaded files that no record names any more.
pub const TRASH: &str = "trash";
/// Editions that wait for a person's decision.
pub const HELD: &str = "held";
/// Each dataset's settings for sharp changes, and the last good editions of its files.
pub const GUARDS: &str = "guards";
/// The agency's records from a backup, until they are back in the store.
pub const RESTORED_RECORDS: &str = "restored-records";
/// The address at which the running node serves HTTP.
pub const HTTP_ADDRESS: &str = "http-address";
/// Copies of files that others share.
pub const COPIES: &str = "copies";
/// Replicas of other agencies' files, which this node has offered to keep.
pub const REPLICAS: &str = "replicas";
/// The unfinished downloads, within [`REPLICAS`].
pub const PARTIAL_REPLICAS: &str = "partial";
/// The operator's pins and exclusions of replicas.
pub const REPLICA_RULES: &str = "replica-rules";
/// The agency's removed files, and the holders that have confirmed each removal.
pub const REMOVALS: &str = "removals";
/// Tables that were converted to Parquet for download.
pub const EXPORTS: &str = "exports";
/// Combined tables and their parts, in one folder for each specification.
pub const COMBINED: &str = "combined";
/// What belongs to federations that the node has left.
pub const ELSEWHERE: &str = "elsewhere";
/// Room that is kept for the next start.
pub const RESERVE: &str = "reserve";
/// What opens writing.
pub const TOKEN: &str = "token";
/// What others may do who hold a token with a name.
pub const TOKENS: &str = "tokens";
/// What the webhook was told.
pub const TOLD: &str = "told";
/// Who did what.
pub const TRACE: &str = "trace";
/// When the folder was last backed up.
pub const BACKED_UP: &str = "backed-up";
/// Present while the node runs with old settings because a reload failed.
pub const RELOAD_FAILED: &str = "reload-failed";
/// What is known of links.
pub const LINKS: &str = "links";
/// Letters from the public.
pub const INBOX: &str = "inbox";
/// The agency's name and other details, as saved in the web UI.
pub const AGENCY_DETAILS: &str = "agency-details";
/// The logo that was uploaded in the web UI.
pub const AGENCY_LOGO: &str = "agency-logo";
/// Whether the web UI still shows the first steps.
pub const FIRST_STEPS: &str = "first-steps";
