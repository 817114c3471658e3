//! Request and response bodies of the HTTP API, shared by the node and its clients. There is one
//! file per resource.
//!
//! Invariant: within `/api/v1`, every field here is documented, is never removed and keeps its
//! meaning. Times are RFC 3339 in UTC, identifiers are lower-case hexadecimal, and an error is
//! always a [`Problem`].

mod admissions;
mod agencies;
mod basis;
mod campaigns;
mod check;
mod combined;
mod council;
mod counts;
mod datasets;
mod domain;
mod editing;
mod events;
mod extended;
mod federation;
mod files;
mod handover;
mod health;
mod hidden;
mod imports;
mod insight;
mod invitation;
mod job_state;
mod jobs;
mod links;
mod listings;
mod nodes;
mod notes;
mod notices;
mod peers;
mod policy;
mod problem;
mod quality;
mod removals;
mod replicas;
mod report;
mod short_forms;
mod sources;
mod specifications;
mod sql;
mod status;
mod tables;
mod token;
mod trash;

pub use admissions::{Admissions, ExpectedMember, ExpectedMembers, NewAdmissions};
pub use agencies::{
    AgencyKeys, AgencyList, AgencyProfile, AgencySort, AgencyState, AgencySummary, AgencyThrottled,
    ForkSummary,
};
pub use basis::PublisherBasis;
pub use campaigns::{CampaignList, CampaignParty, CampaignProgress, CampaignSummary, NewCampaign};
pub use check::{CheckReport, Finding, Severity};
pub use combined::{CombinedEdition, CombinedSources, DataOrigin, MissingRows, SourceCounts};
pub use council::{
    ActKind, ActList, ApplicationView, AwaitedView, CardText, CharterView, CouncilReport,
    EndedView, Foresight, KeyChange, MemberView, MotionKind, MotionOutcomes, MotionProgress,
    MotionView, NewKey, NewMotion, NewResignation, NewVote, OwnSeat, Resignation, SeatView,
    SignedAct, StandingView, VoteView, Voted, is_typed,
};
pub use counts::{
    CountReport, CountedUses, DatasetUses, DayList, DayUses, MonthUses, Sought, SoughtList,
};
pub use datasets::{
    DatasetKind, DatasetSummary, DatasetView, EarlierVersion, Facet, FacetValue, NewDataset,
    NewDistribution, Proof, Provenance, Related, Relation, SearchPage, Sort,
};
pub use domain::{DomainAnswer, DomainCheck, DomainOutcome, DomainProof, WhoseDomain};
pub use editing::{DatasetPatch, DescriptionChanges, PropertyValue, ReducedEntry};
pub use events::{Event, EventDetails, EventKind, EventList};
pub use extended::Extended;
pub use federation::{AgencyStates, FederationReport};
pub use files::{DatasetFiles, EditionReport, ImportFiles, SourceFiles, UploadNotices};
pub use handover::{HandoverEntry, HandoverReport, NewHandover};
pub use health::{
    HealthCheck, HealthChecks, HealthPart, HealthReport, HealthState, NodeProblem, NodeProblemList,
    PartHealth,
};
pub use hidden::{HiddenEntry, HiddenList, NewHidden};
pub use imports::{Change, ChangeKind, ImportReport, NotCarried, PublishReport};
pub use insight::{
    AgencyInsight, AgencyInsightList, Breakdown, InsightReport, InsightSort, ValueCount, YearCount,
};
pub use invitation::{InvitationText, Join, Moving, NewFederation};
pub use job_state::{JobOutcome, JobState};
pub use jobs::{
    Job, JobChange, JobFile, JobList, JobLog, JobProgress, JobRun, LinkSelection, MailReport,
    NewJob,
};
pub use links::{Link, LinkList, LinkState, LinksChange};
pub use listings::{
    AttachmentCandidate, AttachmentReport, CandidateList, CataloguePreview, EntryListing,
    ListedFiles, ListedOrganisation, ListingCounts, ListingSettings, MemberClaim,
    MemberConfirmation, NewAttachment, OrganisationAlias, OrganisationExclusion, OrganisationList,
    OrganisationReport, PublisherCount, SourcePublishers, Takeover, TakeoverReport,
};
pub use nodes::{KnownNode, NodeList};
pub use notes::{
    NewNote, NoteList, NoteReport, NoteSummary, NoteView, NoteWarnings, Subject, SubjectKind,
};
pub use notices::{NewNotice, NoticeList, NoticeSummary};
pub use peers::{CutOff, HubView, NetworkRoles, Peer, PeerList, Strike, Throttled};
pub use policy::NodePolicy;
pub use problem::Problem;
pub use quality::{
    DatasetIndicator, DatasetQuality, DimensionScore, HighValueCategory, HighValueReport,
    HistoryPoint, IndicatorOutcome, IndicatorShare, QualityReport, Ratings,
};
pub use removals::{
    FormerFederation, KeptBackup, PausedLink, PausedLinkList, RemovalReport, RemovedEdition,
};
pub use replicas::{
    AgencyReplicas, DatasetReplicas, FileRemoval, FileReplicas, NewReplicaRule, OwnReplicas,
    RemovalList, RemovalParty, ReplicaCandidate, ReplicaCopy, ReplicaCopyList, ReplicaHolder,
    ReplicaOverview, ReplicaRuleReport, ReplicaScope, ShortfallList,
};
pub use report::{
    MaturityEvidence, MaturityQuestion, NetworkReport, ReportFigure, ReportMonth, ReportSection,
};
pub use sources::{
    NewSource, Outcome, Source, SourceChange, SourceError, SourceKind, SourceList, SourceReport,
    SourceRun, SourceState, SourcesStatus, Suspicion, Waiting,
};
pub use specifications::{
    ColumnDeviation, DatasetSpecifications, FileConformance, NewDatasetDetails,
    SpecificationColumn, SpecificationList, SpecificationSummary, SpecificationView,
};
pub use sql::{SqlQuery, SqlSource, SqlTable};
pub use status::{FederationStatus, NodeState, RecoveryStatus, Status, Trouble, TroubleKind};
pub use tables::{
    DataUrls, DatasetTables, MultiFileTableView, TableCalendar, TableChange, TablePeriod,
};
pub use token::{
    CurrentToken, Deed, MadeToken, NamedToken, NewToken, Resumed, Role, SessionList, TokenFile,
    TokenList, TokenScope, Trace, UserAccess, WebSession,
};
pub use trash::{TrashList, TrashedFile};
