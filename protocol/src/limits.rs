//! All protocol limits in one place, each with its reason: sizes, counts, rate limits, timeouts and
//! retry intervals.
//!
//! Invariant: untrusted input is never read, stored, queued or processed beyond a limit defined
//! here.

use core::time::Duration;

/// The maximum size of a signed record. The largest description among 12,681 real datasets is 310
/// KB (a GeoJSON polygon), and the median is 1.4 KB.
pub const RECORD_BYTES_MAX: usize = 512 * 1024;

/// The maximum size of a description. It leaves room in a record for the envelope of about 200
/// bytes.
pub const DESCRIPTION_BYTES_MAX: usize = RECORD_BYTES_MAX - 1024;

/// The maximum number of RDF triples in a description. The largest real dataset has about 2,000,
/// and parsing that many takes milliseconds.
pub const TRIPLES_MAX: usize = 20_000;

/// The maximum length of an IRI, language tag or datatype. Browsers and servers have limits of
/// 2,000 to 8,000 characters, and real catalogues reach 2,100.
pub const IRI_BYTES_MAX: usize = 8 * 1024;

/// The maximum size of a file shared through the federation. It equals the largest table that can
/// be queried, which holds a large city's supplier ledger for ten years. Larger files belong on a
/// separate web server. Nodes of release 0.1.0 fetch files of up to 256 MiB.
pub const SHARED_FILE_BYTES_MAX: u64 = 1024 * 1024 * 1024;

/// The maximum number of shared files per dataset: fifty years of monthly files. Their list must fit
/// in one record.
#[doc(hidden)]
pub const DATASET_FILES_MAX: usize = 600;

/// The most files whose list has the whole outlines of all their tables, and the most multi-file
/// tables in a dataset. Releases up to 0.5.0 share no more files in a dataset, but read any number.
pub const FILES_PER_DATASET_MAX: usize = 64;

/// The maximum size of the statement of a dataset's multi-file tables, which every query reads. The
/// files of a full dataset take 20 KiB, and the rest is for patterns and renamed columns.
pub const FILE_GROUPING_BYTES_MAX: usize = 32 * 1024;

/// The maximum size of the statement of the addresses and periods of a dataset's tables, which every
/// query reads. A part takes about 45 bytes, and a renamed file 70.
#[doc(hidden)]
pub const TABLE_DETAILS_BYTES_MAX: usize = 96 * 1024;

/// The maximum number of editions listed for one file. This covers a year of monthly updates, or a
/// week of repeated corrections.
pub const EDITIONS_PER_FILE_MAX: usize = 12;

/// The maximum number of datasets listed individually in one usage record. A node with a hundred
/// agencies has tens of thousands of datasets, but most are not opened in a given month.
pub const COUNTED_DATASETS_MAX: usize = 5_000;

/// The maximum number of searches listed in one usage record. This is about as many as a person
/// would review in a month.
pub const COUNTED_SEARCHES_MAX: usize = 500;

/// The maximum length of a listed search, in bytes. This is enough for a typical typed query.
pub const SEARCH_WORDS_BYTES_MAX: usize = 100;

/// The maximum length of a file name, in bytes. Every file system accepts this length, with room
/// for a suffix.
pub const FILE_NAME_BYTES_MAX: usize = 200;

/// The maximum size of a catalogue file that is sent or parsed. The 5,920 datasets of the largest
/// Swedish publisher take 22 MB as RDF/XML, and three times that leaves room for growth.
pub const FILE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// The maximum size of a signed head. A head needs 300 bytes, and the rest is reserved for fields
/// in later versions.
pub const HEAD_BYTES_MAX: usize = 1024;

/// The maximum size of a signed key statement. An inception with the maximum number of recovery
/// keys takes 700 bytes.
pub const STATEMENT_BYTES_MAX: usize = 2 * 1024;

/// The maximum number of key statements per agency. This allows one rotation a year for thirty
/// years, and they still fit in an announcement.
pub const STATEMENTS_MAX: usize = 32;

/// The maximum number of keys that can share the recovery of an agency.
pub const RECOVERY_KEYS_MAX: usize = 16;

/// The maximum total size of an agency's key statements. This allows ten recoveries signed by the
/// maximum number of keys, or the maximum number of statements signed by a few. They are stored
/// with the agency's catalogue and sent with its heads.
pub const STATEMENTS_BYTES_MAX: usize = 128 * 1024;

/// The maximum number of agencies in a replica. Sweden has 356 publishers with data, the design
/// target is 2,000, and each agency uses about 3 KB of memory.
pub const AGENCIES_MAX: usize = 20_000;

/// The maximum number of agencies that nodes on one network can introduce to an open federation,
/// where creating an agency is free. This is a tenth of the total capacity, and more than Sweden
/// has.
pub const AGENCIES_PER_NETWORK_MAX: usize = 2_048;

/// The amount of key statement data for which an agency is charged one extra agency slot. A typical
/// agency has about 300 bytes.
pub const AGENCY_UNIT_BYTES: usize = 4 * 1024;

/// The maximum number of records per agency. The largest Swedish publisher has 5,920 datasets, and
/// a million records of 1 KB fit easily on one disk.
pub const RECORDS_PER_AGENCY_MAX: u64 = 1_000_000;

/// The maximum size of a gossip announcement. Each node receives an announcement about six times,
/// so a larger change is announced by its head alone and fetched once.
pub const ANNOUNCEMENT_BYTES_MAX: usize = 16 * 1024;

/// The maximum size of a message between two nodes. A page with one record of the maximum size fits
/// in it twice.
pub const MESSAGE_BYTES_MAX: usize = 2 * 1024 * 1024;

/// The number of bytes of records that a node requests per page, and the most that it serves. This
/// is large enough to make round trips negligible, and small enough that four pages in flight are
/// cheap.
pub const PAGE_BYTES: usize = 1024 * 1024;

/// The maximum number of records per page. A record takes at least 180 bytes, so a full page of the
/// smallest records has about 6,000.
pub const RECORDS_PER_PAGE_MAX: usize = 8_192;

/// The maximum number of agencies in one request or response. Their heads total 100 KB.
pub const AGENCIES_PER_MESSAGE_MAX: usize = 256;

/// The number of agencies up to which a root mismatch is answered with a full list instead of
/// bucket digests. The bucket digests take 2 KB, as much as 64 summaries.
pub const AGENCIES_WITHOUT_BUCKETS_MAX: usize = 32;

/// The maximum number of heads in one response. Each requested agency can have four: the stored
/// head, a newer one and the two heads of a fork.
pub const HEADS_PER_MESSAGE_MAX: usize = 4 * AGENCIES_PER_MESSAGE_MAX;

/// The maximum number of positions in one request for individual records. This is more records than
/// fit in a response.
pub const POSITIONS_PER_REQUEST_MAX: usize = 4096;

/// The maximum number of positions in one response. They take 4 MB in memory, and 500 KB on the
/// wire if none are consecutive. A larger set takes several responses.
pub const POSITIONS_PER_MAP_MAX: usize = 250_000;

/// The maximum number of bytes of records that a repair buffers in memory before it stores them and
/// compares again.
pub const REPAIR_BYTES_MAX: usize = 16 * 1024 * 1024;

/// The maximum number of concurrent repairs. Repairs are rare, and each one buffers the records
/// that it has received.
pub const REPAIRS_MAX: usize = 8;

/// The maximum number of concurrent repairs that use the same peer. A peer may be deliberately
/// slow.
pub const REPAIRS_PER_PEER_MAX: usize = 2;

/// The maximum total number of records in all sets under repair at once. A million positions take
/// 80 MB of memory.
pub const REPAIR_POSITIONS_MAX: u64 = 2 * RECORDS_PER_AGENCY_MAX;

/// The maximum number of requests in flight to one peer. This keeps the connection busy without
/// letting one peer occupy all slots.
pub const REQUESTS_PER_PEER_MAX: usize = 4;

/// The maximum number of catalogues fetched concurrently, across all peers. This limits the pages
/// in memory to 16 MiB. The same number can be prefetched before their heads have been seen.
pub const PULLS_MAX: usize = 16;

/// The maximum number of agencies whose changes are prefetched in one round, before their heads
/// have been seen. At four requests at a time this takes 32 round trips. For more agencies it is
/// faster to request the heads.
pub const PROMISES_PER_ROUND_MAX: usize = 128;

/// The maximum number of positions that a head can be ahead for its changes to be prefetched. With
/// more records, the 400 bytes saved are negligible.
pub const PROMISED_POSITIONS_MAX: u64 = 64;

/// The maximum number of head updates undone to check whether a peer's bucket matches an earlier
/// state of this node. Each step costs one hash of the bucket, regardless of the peer's input.
pub const BUCKET_STEPS_BACK_MAX: usize = 4;

/// The maximum number of peers remembered as able to serve a claimed head. The next reconciliation
/// round finds others.
pub const SOURCES_PER_AGENCY_MAX: usize = 8;

/// The interval at which a replica reconciles with a random peer. Gossip delivers changes within
/// milliseconds, so this only limits how long a lost announcement goes unnoticed.
pub const RECONCILE_INTERVAL: Duration = Duration::from_secs(60);

/// The minimum interval between two rounds triggered by a peer's differing root. This stops a peer
/// from keeping the node busy.
pub const RECONCILE_INTERVAL_MIN: Duration = Duration::from_secs(2);

/// The delay before retrying a peer after a failed request. A lost response should not cost a whole
/// reconciliation interval.
pub const RECONCILE_RETRY: Duration = Duration::from_secs(10);

/// The timeout for a request to a peer. A page of the maximum size takes 20 s at 1 Mbit/s.
pub const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// The time within which an agency promises to sign its next head, after which it is shown as
/// stale. This is one day plus a grace period of two hours.
pub const HEARTBEAT_WITHIN: Duration = Duration::from_secs(26 * 60 * 60);

/// The interval at which an agency signs a new head when nothing has changed.
pub const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(24 * 60 * 60);

/// The time for which a withdrawal is retained before its agency may prune it. This is longer than
/// nodes are usually offline.
pub const WITHDRAWAL_KEPT: Duration = Duration::from_secs(90 * 24 * 60 * 60);

/// The size of a backward jump at which the clock is considered to have been set back. This is
/// larger than normal adjustments by time synchronisation.
pub const CLOCK_SET_BACK: Duration = Duration::from_secs(10 * 60);

/// The maximum size of a presence message. It contains only a time, a number and a boolean.
pub const PRESENCE_BYTES_MAX: usize = 64;

/// The maximum number of nodes whose restarts are remembered. This is five times the number of
/// simultaneous connections.
pub const LIVES_MAX: usize = 1_024;

/// The time for which a node identity is reported as duplicated after both instances were seen.
/// Each instance reports its presence three times a minute.
pub const DOUBLE_REMEMBERED: Duration = Duration::from_secs(2 * 60);

/// The maximum time that a signed timestamp can be ahead of the local clock and still be trusted.
/// Clock drift is common, but an error of a whole day is not.
pub const CLOCK_SKEW_MAX: Duration = Duration::from_secs(24 * 60 * 60);

/// The gap that an agency leaves in its sequence when it starts a new epoch. It prevents collisions
/// with records from the old epoch that arrive late.
pub const EPOCH_GAP: u64 = 1024;

/// The number of epochs available to each key of an agency. An agency that lost its disk every hour
/// would take a century to use them, and there is room for 4,000 keys.
pub const EPOCHS_PER_KEY: u32 = 1 << 20;

/// The number of sequence numbers available to each key. This is more than any agency will sign,
/// and leaves room for as many keys as the epochs do.
pub const SEQS_PER_KEY: u64 = 1 << 52;

/// The number of members that must report their state of this node's own catalogue before it resumes
/// publishing after data loss, unless there are fewer. A single peer may be outdated or dishonest.
#[doc(hidden)]
pub const RECOVERY_ANSWERS_MIN: usize = 2;

/// The number of such reports after which the node waits for no more. Each one lowers the risk that
/// all are outdated.
pub const RECOVERY_ANSWERS: usize = 3;

/// The time to wait for more responses after the first one, if fewer peers than that are connected.
/// This is longer than it takes to dial the known peers.
pub const RECOVERY_SETTLE: Duration = Duration::from_secs(5);

/// The time to wait since the last recovered data, when more is known to have been signed. This is
/// longer than a reconciliation interval, so any peer that has the data would have reported it.
pub const RECOVERY_PATIENCE: Duration = Duration::from_secs(90);

/// The delay of a timer beyond which the machine is assumed to have slept, or its clock to have
/// been changed. The node could not have received responses during that time.
pub const ASLEEP: Duration = Duration::from_secs(10);

/// The maximum size of this agency's records that peers lack and that are kept in memory for
/// republishing. This covers a year of changes by a busy agency.
pub const SALVAGE_BYTES_MAX: usize = 64 * 1024 * 1024;

/// The size of one batch of records for signature verification, in bytes. This is about 300 records
/// and takes 15 ms.
pub const CHECKS_BYTES: usize = 512 * 1024;

/// The maximum number of concurrent verification batches. This is enough to keep two threads busy.
pub const CHECKS_MAX: usize = 4;

/// The maximum number of records in a page that is verified inline, so that a small change appears
/// immediately. This takes 3 ms.
pub const CHECKED_AT_ONCE_MAX: usize = 64;

/// The maximum number of superseded heads remembered per agency, to detect a fork that is several
/// heads old. This uses 10 KB for each agency that has signed that many.
pub const FORMER_HEADS_MAX: usize = 16;

/// The maximum number of superseded heads remembered for this node's own agency. This covers a day
/// with many changes.
pub const OWN_FORMER_HEADS_MAX: usize = 256;

/// The burst size of the rate limit on announcements from one peer. In the worst case, 2,000
/// agencies publish within the same few minutes and all announcements arrive through one peer. Any
/// excess is ignored, and the next reconciliation round finds those changes.
pub const ANNOUNCEMENTS_PER_PEER_BURST: u64 = 5_000;

/// The sustained rate limit on announcements from one peer, per second. This is a hundred times the
/// rate of 2,000 agencies that each publish every half hour. Validating that many uses about 1% of
/// a CPU core.
pub const ANNOUNCEMENTS_PER_PEER_A_SECOND: u64 = 100;

/// The burst size of the rate limit on announcement bytes from one peer. This is a full burst of
/// announcements at 6 KiB each.
pub const ANNOUNCED_BYTES_PER_PEER_BURST: u64 = 32 * 1024 * 1024;

/// The sustained rate limit on announcement bytes from one peer, per second. This is a hundred
/// announcements of the maximum size.
pub const ANNOUNCED_BYTES_PER_PEER_A_SECOND: u64 = 1_600 * 1024;

/// The time for which a peer's gossip is muted after it exceeds its announcement rate limit. By
/// then its budget is more than half refilled. The memory that libp2p retains for five minutes for
/// each message also stays below 10 MB per peer.
pub const HUSHED_FOR: Duration = Duration::from_secs(30);

/// The burst size of the rate limit on work for one peer's requests, in units of 0.1 ms of CPU
/// time. Comparing roots costs one unit, and so does starting a page of changes. A node that
/// fetches one page for each of 20,000 agencies is not delayed.
pub const WORK_PER_PEER_BURST: u64 = 20_000;

/// The sustained rate limit on work for one peer's requests, per second. This is 5% of a CPU core.
pub const WORK_PER_PEER_A_SECOND: u64 = 500;

/// The burst size of the rate limit on record bytes served to one peer. This is 240,000 real
/// records, enough to replicate most federations completely at full speed.
pub const SERVED_BYTES_PER_PEER_BURST: u64 = 1024 * 1024 * 1024;

/// The sustained rate limit on record bytes served to one peer, per minute. This is 8,000 real
/// records per second, about as many as two cores can index. Reading and packing them uses about
/// 15% of a CPU core.
pub const SERVED_BYTES_PER_PEER_A_MINUTE: u64 = 2 * 1024 * 1024 * 1024;

/// The burst size of the rate limit on signature checks for one peer that yield nothing new. At 43
/// microseconds each, this is 0.9 s of CPU time. Valid new data is not counted.
pub const VAIN_CHECKS_PER_PEER_BURST: u64 = 20_000;

/// The sustained rate limit on signature checks for one peer that yield nothing new, per second.
/// This is 4% of a CPU core.
pub const VAIN_CHECKS_PER_PEER_A_SECOND: u64 = 1_000;

/// The number of strikes at which a peer is banned. Only a faulty or dishonest node sends data that
/// earns a strike, and three allow for one bad disk.
pub const STRIKES_MAX: u64 = 3;

/// The time after which one strike expires. One error an hour is bad luck, but two indicate a node
/// that needs repair.
pub const STRIKE_FORGIVEN_AFTER: Duration = Duration::from_secs(60 * 60);

/// The number of strike reasons remembered per peer. This covers the strikes that cause a ban, and
/// as many expired ones.
pub const STRIKES_REMEMBERED: usize = 6;

/// The maximum length of a stored strike reason, about one sentence. Reasons can quote untrusted
/// input.
pub const STRIKE_REASON_CHARS_MAX: usize = 200;

/// The maximum number of disconnected peers whose strikes and rate limit debts are retained for
/// when they reconnect. Node ids are free to create, so a higher limit would only stop attackers
/// who do not bother to change theirs.
pub const ACCOUNTS_OF_DEPARTED_MAX: usize = 1_024;

/// The number of bans remembered for the operator. This is as many as fit on one screen.
pub const CUT_OFFS_REMEMBERED: usize = 32;

/// The time for which a peer is still shown as throttled after its last rejected message. This lets
/// an operator see it twice in a list that refreshes.
pub const THROTTLED_SHOWN_FOR: Duration = Duration::from_secs(60);

/// The burst size of the rate limit on forwarding and fetching one agency's heads. Users and
/// harvesters publish one to ten at a time.
pub const HEADS_PER_AGENCY_BURST: u64 = 30;

/// The sustained interval between forwarding and fetching two heads of one agency. Heads in between
/// are coalesced: only the newest counts, and it is never lost.
pub const HEAD_PER_AGENCY_EVERY: Duration = Duration::from_secs(2);

/// The burst size of the rate limit on records that one agency changes or withdraws. New records
/// are limited by the record quota instead. A catalogue seventeen times the size of the largest
/// Swedish one can change completely.
pub const CHANGES_PER_AGENCY_BURST: u64 = 100_000;

/// The sustained rate limit on records that one agency changes or withdraws, per day. This is three
/// times the number of datasets of the largest Swedish publisher.
pub const CHANGES_PER_AGENCY_A_DAY: u64 = 20_000;

/// The maximum total size of one agency's records. This is a million records of 2 KB.
pub const BYTES_PER_AGENCY_MAX: u64 = 2 * 1024 * 1024 * 1024;

/// The maximum size of an agency card. It holds three text fields and the key statements from
/// several years of key rotations.
pub const CARD_BYTES_MAX: usize = 16 * 1024;

/// The maximum length of a name, number or domain on a card, in bytes. The longest domain name has
/// 253 characters.
pub const CARD_TEXT_BYTES_MAX: usize = 256;

/// The maximum number of seats on a council. A larger group cannot make decisions together, and
/// each decision carries signatures from more than half of the seats.
pub const SEATS_MAX: usize = 64;

/// The maximum length of a name or purpose in a charter, in bytes. This is about one paragraph.
pub const CHARTER_TEXT_BYTES_MAX: usize = 1_024;

/// The maximum number of decisions that a charter carries over from the previous council. This is
/// one for each agency at the design target. A council that has made this many decisions makes room
/// by amending its charter.
pub const CARRIED_MAX: usize = 2_048;

/// The maximum size of a charter. It fits the maximum number of carried decisions at 34 bytes each,
/// or the maximum number of founders at 1 KB each.
pub const CHARTER_BYTES_MAX: usize = 192 * 1024;

/// The maximum size of a motion. It fits a motion that proposes a charter of the maximum size.
pub const MOTION_BYTES_MAX: usize = CHARTER_BYTES_MAX + 4 * 1024;

/// The maximum length of the reason for a motion, in bytes. This is about one paragraph.
pub const REASON_BYTES_MAX: usize = 1_024;

/// The maximum number of individual entries that an operator can hide on a node. A person has to
/// review each one. To hide more, block the agency.
pub const HIDDEN_MAX: usize = 1_000;

/// The maximum size of a vote. Three identifiers and a signature take 220 bytes.
pub const VOTE_BYTES_MAX: usize = 512;

/// The maximum number of open motions per seat, apart from admissions. A council that meets monthly
/// proposes fewer, and a seat that proposes more only blocks itself.
pub const MOTIONS_PER_SEAT_MAX: usize = 64;

/// The maximum number of open admissions per seat: one for every application that a node keeps.
pub const ADMISSIONS_PER_SEAT_MAX: usize = APPLICATIONS_MAX;

/// The size of one seat's failed motions that are kept for the record, newest first. That is about
/// a thousand admissions, or four of the largest amendments.
pub const FAILED_MOTION_BYTES_MAX: usize = 4 * MOTION_BYTES_MAX;

/// The maximum number of closings that one key signs for one charter, and of recovered keys for one
/// seat. A second is needed only after a restore or another loss.
pub const RESTATEMENTS_MAX: usize = 4;

/// The maximum number of charter amendments. This allows one a month for twenty years.
pub const CHARTERS_MAX: usize = 256;

/// The maximum number of applications that a node keeps, the newest first: more than all Swedish
/// public bodies at once. A forgotten applicant applies again the next time that it connects.
pub const APPLICATIONS_MAX: usize = 1_024;

/// The maximum number of council acts contained or listed in one message. This covers 2,000 members
/// admitted by a council of seven.
pub const ACTS_PER_MESSAGE_MAX: usize = 16_384;

/// The validity period of the certificate that ties a node to its agency. The agency renews it
/// daily.
pub const CERTIFICATE_LIFETIME: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// The interval at which a node sends its certificate to a peer again. This is well before the
/// previous certificate expires.
pub const GREETED_AGAIN_AFTER: Duration = Duration::from_secs(24 * 60 * 60);

/// The maximum number of a revoked member's records that are deleted in one commit. This takes
/// about 10 ms.
pub const PURGED_AT_ONCE_MAX: usize = 512;

/// The maximum size of a certificate. Three identifiers, two timestamps and a signature take 230
/// bytes.
pub const CERTIFICATE_BYTES_MAX: usize = 512;

/// The maximum number of node records that a node stores and forwards. This is twice the design
/// target of 2,000 agencies, and takes 1.2 MB at 300 bytes each.
pub const NODES_MAX: usize = 4096;

/// The maximum size of a signed node record. A record with an agency and two addresses takes 222
/// bytes, and the longest host name fits three times.
pub const NODE_RECORD_BYTES_MAX: usize = 1024;

/// The maximum number of addresses in a node record. This is twice the number needed for two
/// address families on two networks.
pub const NODE_ADDRESSES_MAX: usize = 8;

/// The maximum length of an address in a node record. It fits the longest host name, 253
/// characters, and a port.
pub const NODE_ADDRESS_BYTES_MAX: usize = 272;

/// The maximum validity period of a node record. A node that is offline for a week's holiday is
/// still known, and an abandoned address is forgotten after the same time.
pub const NODE_RECORD_LIFETIME_MAX: Duration = Duration::from_secs(7 * 24 * 60 * 60);

/// The interval at which a node renews its record, even if nothing has changed. This gives six
/// renewals before the record expires.
pub const NODE_RECORD_RENEWED: Duration = Duration::from_secs(24 * 60 * 60);

/// The maximum number of node records in one response. Verifying their signatures takes 11 ms.
pub const NODE_RECORDS_PER_MESSAGE_MAX: usize = 256;

/// The maximum size of a peer discovery response. It fits the maximum number of node records at
/// their maximum size, with their length prefixes.
pub const NODE_MESSAGE_BYTES_MAX: usize = 260 * 1024;

/// The maximum size of a peer discovery request. It fits a 28-byte summary for each of the maximum
/// number of stored nodes.
pub const NODES_REQUEST_BYTES_MAX: usize = 116 * 1024;

/// The number of agencies, besides its publisher, that should hold each file. A file then survives
/// the loss of any three nodes.
pub const REPLICAS_TARGET: usize = 3;

/// The largest file whose newest edition is copied to every node that offers room. Most tables are
/// smaller, so their charts and queries need no download.
pub const SMALL_FILE_BYTES_MAX: u64 = 1024 * 1024;

/// The maximum number of pins in an offer, and of exclusions on a node. This is more agencies than
/// Sweden has publishers, and takes 35 KB in the offer.
pub const REPLICA_RULES_MAX: usize = 1_000;

/// The maximum number of files in one question to a holder. Each proof reads one piece, so an
/// answer reads at most 64 MiB from the disk.
pub const CHALLENGES_MAX: usize = 64;

/// The maximum number of another agency's editions that a node considers for replication. The
/// largest Swedish publisher would have 71,000 with twelve editions of each dataset, and each takes
/// about 320 bytes of memory.
pub const LISTED_FILES_PER_AGENCY_MAX: usize = 200_000;

/// The maximum number of editions that a node considers for replication, from all agencies. This is
/// twice the design target.
pub const LISTED_FILES_MAX: usize = 2_000_000;

/// The maximum length of a specification's title, in characters: two lines in a list.
pub const SPECIFICATION_TITLE_CHARS_MAX: usize = 200;

/// The maximum length of a specification's description, in characters: a page of text.
pub const SPECIFICATION_DESCRIPTION_CHARS_MAX: usize = 4_000;

/// The maximum length of a specification's version, in characters. Real ones are numbers or dates.
pub const SPECIFICATION_VERSION_CHARS_MAX: usize = 40;

/// The maximum number of IRIs that a specification claims. Each is a term in the search for its
/// datasets, and real specifications are known by up to four.
pub const SPECIFICATION_IRIS_MAX: usize = 16;

/// The maximum length of an IRI that a specification claims. Real ones have under 100 bytes.
pub const SPECIFICATION_IRI_BYTES_MAX: usize = 500;

/// The maximum size of a specification's definition. It leaves room in a record for the other
/// fields at their limits.
pub const SPECIFICATION_DEFINITION_BYTES_MAX: usize = 448 * 1024;

/// The maximum number of specifications that an agency publishes, and that a node shows from one
/// agency. A national body would have some dozens, and every node keeps them in memory.
pub const SPECIFICATIONS_PER_AGENCY_MAX: usize = 100;

/// The maximum number of specifications that a node shows, from all agencies. An uploaded file is
/// compared with each of them.
pub const SPECIFICATIONS_MAX: usize = 5_000;

/// The most characters in a campaign's title: two lines.
pub const CAMPAIGN_TITLE_CHARS_MAX: usize = 120;

/// The most characters in a campaign's description: a few paragraphs.
pub const CAMPAIGN_DESCRIPTION_CHARS_MAX: usize = 2_000;

/// The most campaigns of one agency that nodes show, so that it cannot fill the list.
pub const CAMPAIGNS_PER_AGENCY_MAX: usize = 10;

/// The most characters in a notice's title: two lines.
#[doc(hidden)]
pub const NOTICE_TITLE_CHARS_MAX: usize = 120;

/// The most characters in a notice's text, which every member's to-do list shows in full.
#[doc(hidden)]
pub const NOTICE_TEXT_CHARS_MAX: usize = 500;

/// The most coming notices of one agency that nodes show, so that it cannot fill the to-do lists.
#[doc(hidden)]
pub const NOTICES_PER_AGENCY_MAX: usize = 5;

/// The most figures in a monthly summary, which leaves room for later releases.
pub const SUMMARY_FIGURES_MAX: usize = 64;

/// The most specifications in a monthly summary, which keeps it to a few kilobytes.
pub const SUMMARY_SPECIFICATIONS_MAX: usize = 200;

/// The maximum size of a record about listed entries or organisations. A batch of marks for a national
/// portal takes about 3 KB, and 30 KB for its largest publishers.
pub const LISTING_BYTES_MAX: usize = 256 * 1024;

/// The maximum length of a name, an IRI or a contact in such a record. Each is repeated in search hits.
pub const LISTING_TEXT_BYTES_MAX: usize = 300;

/// The most entries that one agency lists. Readers keep their marks in memory, at about 60 bytes
/// each. It is eight times Sweden's national portal.
pub const LISTED_ENTRIES_MAX: usize = 200_000;

/// The most publishers that one agency lists. Sweden's national portal has 360.
pub const LISTED_PUBLISHERS_MAX: usize = 5_000;

/// The most aliases, and the most decisions about members, that one agency states. Each listed
/// publisher is compared with all of them.
pub const ORGANISATION_DECISIONS_MAX: usize = 500;

/// The most specifications that a listed dataset is attached to. One or two are usual.
pub const ATTACHED_SPECIFICATIONS_MAX: usize = 10;

/// The maximum total size of the specifications that a node shows. They are kept in memory, and
/// one with hundreds of aliases takes 40 KB.
pub const SPECIFICATIONS_BYTES_MAX: usize = 32 * 1024 * 1024;

/// The maximum size of a signed removal, which takes about 220 bytes.
pub const REMOVAL_BYTES_MAX: usize = 256;

/// The maximum number of removals that a node keeps of one agency. They must outlast its backups:
/// this is three years of one removal a night. The oldest are dropped first. A node keeps as many
/// retractions.
pub const REMOVALS_PER_AGENCY_MAX: usize = 1_024;

/// The maximum number of agencies whose removals a node keeps: ten times Sweden's public bodies
/// that publish data. Their digests fit in one message.
pub const REMOVAL_AGENCIES_MAX: usize = 4_096;

/// The number of removals of all agencies at which a node accepts no more. They are kept in
/// memory, and take 80 MB.
pub const REMOVALS_MAX: usize = 200_000;

/// The maximum size of a message about removals: all removals and key statements of one agency.
pub const REMOVAL_MESSAGE_BYTES_MAX: usize = 512 * 1024;

/// The maximum size of a message about roles, which has the addresses of one node record.
pub const ROLE_MESSAGE_BYTES_MAX: usize = 2 * NODE_RECORD_BYTES_MAX;

/// How often a leaf replaces its second hub with the next one. Each withholding hub can delay it
/// for this long, and each change costs about 20 kB.
pub const HUB_ROTATION: Duration = Duration::from_secs(15 * 60);
