//! The stable public paths of `dela_node`, re-exported from the crates that define the items.
//!
//! The crates under `node/` are internal and may change. The paths and names here are those of the
//! releases, and keep working. Hidden re-exports are the paths that c4f586b had.

/// Items of [`dela_core::membership`].
pub mod belonging {
    pub use dela_core::membership::{
        CurrentFederation as Home, Founding, INVITED_TO_MAX, Invitation, Membership as Belonging,
        MembershipError as BelongingError, REVIEWED_AFTER, card_from_text, card_to_text,
    };

    /// Items of [`dela_core::membership::moving`].
    pub mod moving {
        pub use dela_core::membership::moving::{Carry, ask, carry_out, demand_unset, prepare};
    }
}

/// Items of [`dela_p2p::ws_inbound`].
pub mod calls {
    pub use dela_p2p::ws_inbound::{Call, MESSAGE_BYTES_MAX, channel};
}

/// Items of [`dela_os::clock`].
pub mod clock {
    pub use dela_os::clock::now;
}

/// Items of [`dela_core::control::command`].
pub mod command {
    pub use dela_core::control::command::{Command, CommandRefused, PublishRefused, Published};
}

/// Items of [`dela_core::config`].
pub mod config {
    pub use dela_core::config::{Config, ConfigError, FILE_NAME, Flags, LogFormat};
}

/// Items of [`dela_core::files::cache`].
pub mod copies {
    pub use dela_core::files::cache::{
        CacheError as NotFetched, DatasetRef as Named, FileCache as Copies,
    };
}

/// Items of [`dela_core::federation::council`].
pub mod council {
    pub use dela_core::federation::council::{
        CardTexts, Council, CouncilError, Keys, SwitchSettings as Place,
    };
}

/// Items of [`dela_core::usage`].
pub mod counting {
    pub use dela_core::usage::{UsageCounter as Counting, UsageKind as Way};
}

/// Items of [`dela_os::disk`].
pub mod disk {
    pub use dela_os::disk::{Disk, DiskSpace as Room};
}

/// Items of [`dela_core::federation::domain`].
pub mod domain {
    pub use dela_core::federation::domain::{
        Dns, DomainError, Domains, TxtResolver as Names, proof,
    };
}

/// Items of [`dela_core::driver`].
pub mod driver {
    pub use dela_core::driver::{Driver, DriverParts, ExitReason as Ending};
    #[doc(hidden)]
    pub use dela_os::clock::now;
}

/// Items of [`dela_core::fetch`].
pub mod fetch {
    #[doc(hidden)]
    pub use dela_catalogue::fetch::{Answer, Document, Fetch, FetchError, Request, Validators};
    pub use dela_core::fetch::{
        Limits, Network, Networks, ParseNetworkError, Web, check_address, is_public,
    };
}

/// Items of [`dela_files`].
pub mod files {
    pub use dela_files::{Draft, Files, Received};
}

/// Items of [`dela_os::data_folder`].
pub mod folder {
    pub use dela_os::data_folder::{
        ADDRESS_BOOK, BACKED_UP, COPIES, COUNCIL_ACTS, COUNTS, ELSEWHERE, HIGH_WATER, HISTORY,
        INBOX, LINKS, RESERVE, SEARCH, SOURCES, STORE, TOKEN, TOKENS, TOLD, TRACE,
    };
}

/// Items of [`dela_core::ops::health`].
pub mod health {
    pub use dela_core::ops::health::{DataFolder, Examined};
}

/// Items of [`dela_core::query::hidden`].
pub mod hidden {
    pub use dela_core::query::hidden::Hidden;
}

/// Items of [`dela_core::query::statistics::history`].
pub mod history {
    #[doc(hidden)]
    pub use dela_core::query::statistics::daily::follow;
    pub use dela_core::query::statistics::history::{
        Churn, History, LogPosition as Counted, Today,
    };
    #[doc(hidden)]
    pub use dela_os::data_folder::HISTORY as FILE_NAME;
}

/// Items of [`dela_http`] and [`dela_web`].
pub mod http {
    pub use dela_http::{Access, App, ClientAddress, api_description, serve};
    pub use dela_web::router;
}

/// Items of [`dela_core::identity`].
pub mod identity {
    pub use dela_core::identity::{Identity, IdentityError, Rotation};
}

/// Items of [`dela_core::publish::community::inbox`].
pub mod inbox {
    pub use dela_core::publish::community::inbox::{
        Inbox, InboxError as NotTaken, LINE_CHARS_MAX, LetterId, Outcome, Received,
        Submission as Letter, TEXT_CHARS_MAX,
    };
}

/// Items of [`dela_core::query`].
pub mod index {
    #[doc(hidden)]
    pub use dela_core::control::status::DriverStatus as Live;
    #[doc(hidden)]
    pub use dela_core::query::statistics::history::{Churn, LogPosition as Counted, Today};
    pub use dela_core::query::{
        Activity, Agency, AgencyNews, AgencyRequest, DatasetName, Described, Done, Entries, Entry,
        Events, Index, IndexError, IndexParts, ListRequest, Listed, Listing, News, NotesRequest,
        Overview, Profile, Reach, SearchRequest, SearchSource, SignedEntry, StartPage as Front,
        State, UsageTotals as Used, VisibleReader as ShownReader, Visited,
    };

    /// Items of [`dela_core::query::statistics::daily`].
    pub mod daily {
        pub use dela_core::query::statistics::daily::follow;
    }
}

/// Items of [`dela_core::identity::key_file`].
pub mod key_file {
    pub use dela_core::identity::key_file::{KeyFileError, Passphrase, is_encrypted, read};
}

/// Items of [`dela_core::links`].
pub mod links {
    pub use dela_core::links::checker::{LinkAccess as LinkReach, LinkChecker as LinkReader};
    pub use dela_core::links::{BYTES_MAX, Links, needs_somebody};
}

/// Items of [`dela_core::control::status`].
pub mod live {
    pub use dela_core::control::status::{Arrival, DriverStatus as Live};
}

/// Items of [`dela_p2p`].
pub mod network {
    pub use dela_p2p::{
        Bytes, Dropped, Limits, Network, NetworkConfig, NetworkError, NetworkEvent, Pace, Peer,
        Places, Reflection, TransportKind, check_peer_address, stays_on_this_machine, widest_first,
    };
}

/// Items of [`dela_core::driver::startup_publish`].
pub mod opening {
    #[doc(hidden)]
    pub use dela_core::control::status::Arrival;
    pub use dela_core::driver::startup_publish::StartupPublication as Opening;
}

/// Items of [`dela_core::policy`].
pub mod policy {
    pub use dela_core::policy::{PolicyFileError, of_node, of_replica, read, write};
}

/// Items of [`dela_core::publish`].
pub mod publish {
    #[doc(hidden)]
    #[expect(deprecated, reason = "these are the old paths")]
    pub use crate::deprecated::publish::{check, check_read};
    #[doc(hidden)]
    pub use dela_core::control::command::{Command, CommandRefused, PublishRefused, Published};
    pub use dela_core::publish::{
        ImportRequest, NewEdition, PublishError, Publisher, ReadFile, Shares, Withdrawals,
    };

    /// Items of [`dela_core::publish::descriptions::postponed`].
    pub mod postponed {
        pub use dela_core::publish::descriptions::postponed::{
            FILE_NAME, POSTPONED_MAX, PostponeError, Postponed, PostponedState, UNDO_WITHIN,
            Withdrawals,
        };
    }
}

/// Items of [`dela_core::sandbox`].
pub mod reader {
    pub use dela_core::sandbox::{Contents, ReadError, Sandbox as Readers, Web};
}

/// Items of [`dela_search`].
pub mod search {
    pub use dela_search::{
        Condition, Division, Document, Filters, Highlighter as Marking, Hits, Key, LIMIT_MAX,
        Listing, Matching, Order, Part, Query, Search, SearchError, Selected, Selection, Tallies,
        Tally, Term, Values, Writer, kind_name, kind_words, note_words, publishers_of,
    };

    /// Items of [`dela_search::baseline`].
    pub mod bare {
        pub use dela_search::baseline::{Baseline as Bare, Prepared};
        #[doc(hidden)]
        pub use dela_search::plain_bm25::PlainBm25;
    }

    /// Items of [`dela_search::indexer`].
    pub mod indexer {
        pub use dela_search::indexer::{
            COMMIT_INTERVAL, COMMIT_INTERVAL_MAX, Follower, Indexed, Indexer, IndexerError,
            Notifier, PAUSE, Source, SourceError, Step,
        };
    }
}

/// Items of [`dela_core::site`].
pub mod site {
    pub use dela_core::site::{
        Accent, Colour, GROUNDS, Logo, OwnPage, Review, Site, SiteError, SiteSettings,
    };
}

/// Items of [`dela_core::harvest::source`].
pub mod source {
    pub use dela_core::harvest::source::{
        SOURCES_MAX, Scheduler as Keeper, SourceAccess as Reach, SourceFault, Sources,
        needs_somebody,
    };
}

/// Items of [`dela_store`].
pub mod storage {
    pub use dela_store::{
        Change, Compacted, Opened, Options, Reader, SledStore, StoreError, Verified, Version,
        compact, packed_bytes,
    };
}

/// Items of [`dela_core::telemetry`].
pub mod telemetry {
    pub use dela_core::telemetry::{
        Counts, LogError, LogFormat, METRICS_MEDIA_TYPE, Metrics, start_logging,
    };
}

/// Items of [`dela_core::identity::tokens`].
pub mod tokens {
    pub use dela_core::identity::tokens::{
        NAME_CHARS_MAX, OPERATOR, TOKENS_MAX, TokenFault, TokenHolder as Holder, Tokens,
    };
}

/// Items of [`dela_core::identity::audit_log`].
pub mod trace {
    pub use dela_core::identity::audit_log::{ABOUT_CHARS_MAX, AuditLog as Trace};
}

/// Items of [`dela_core::ops::alerts`].
pub mod trouble {
    pub use dela_core::ops::alerts::{Alerts as Troubles, Findings, is_out_of_step, refusal};
}

/// Items of [`dela_core::files::uploads`].
pub mod uploads {
    pub use dela_core::files::uploads::{UploadError, UploadId, Uploads};
}

/// Items of [`dela_core::ops::webhook`].
pub mod webhook {
    pub use dela_core::ops::webhook::{
        Dispatcher as Teller, Notice, Webhook, WebhookError, WebhookSettings, follow,
    };
}
