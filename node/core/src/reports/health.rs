//! The node's status, its health report and its problems, gathered from all services.

use dela_catalogue::language::{Language, Words, words};
use dela_os::clock::now;
use dela_protocol::api::{
    Extended, HealthChecks, HealthPart, HealthReport, HealthState, NodeProblem, NodeState, Role,
    SourcesStatus, Status,
};
use dela_protocol::time::Timestamp;

use super::replicas::figures;
use crate::federation::council::Council;
use crate::federation::own_details::OwnDetails;
use crate::harvest::source::Scheduler;
use crate::identity::tokens::Tokens;
use crate::jobs::Jobs;
use crate::oidc::Provider;
use crate::ops::disk_usage::DiskMeter;
use crate::ops::health::{DataFolder, Examined, Localiser, files, links, records, replicas, space};
use crate::ops::mail::Mailer;
use crate::ops::problems::next_start::StartCheck;
use crate::ops::problems::settings::SettingFault;
use crate::ops::problems::single_copy::{self, Exposed};
use crate::ops::problems::{self, CurrentProblems, ProblemTracker, Survey};
use crate::publish::community::inbox::{Inbox, Received};
use crate::publish::storage::own_files::Depth;
use crate::publish::{PublishError, Publisher, Withdrawals};
use crate::query::{Index, IndexError};
use crate::replicas::Replicas;
use crate::tasks::TaskMonitor;
use crate::telemetry::replicas::ReplicaFigures;

/// The health report with all its checks.
pub type FullHealth = Extended<HealthReport, HealthChecks>;

const NONE_OVERDUE: Words = words(
    "Ingen fråga har väntat en vecka på svar.",
    "No question has waited a week for an answer.",
);
const OVERDUE: Words = words(
    "Någon har väntat på svar i minst en vecka.",
    "A question has waited a week or more for an answer.",
);

/// The reason in the status of a node whose key is no longer the agency's.
const KEY_REPLACED: &str = "the agency has replaced the key that this node signs with: restore a \
                            backup from after the key change, or use `delad recovery`";

/// The lowest role that sees unpublished submissions from the public.
pub const SEES_SUBMISSIONS: Role = Role::Publish;

/// The services that the status, the health report and the notifications are built from.
#[derive(Debug, Clone, Copy)]
pub struct HealthReporter<'a> {
    /// The query service.
    pub index: &'a Index,
    /// The publisher, whose files are checked.
    pub publisher: &'a Publisher,
    /// The data folder.
    pub folder: &'a DataFolder,
    /// The service that measures the data folder, if the node has one.
    pub disk: Option<&'a DiskMeter>,
    /// The wrong settings that the node runs with.
    pub setting_faults: &'a [SettingFault],
    /// The checks of a start, if the node has settings.
    pub start_check: Option<&'a StartCheck>,
    /// The start times of the problems.
    pub tracker: &'a ProblemTracker,
    /// The results of background work.
    pub tasks: &'a TaskMonitor,
    /// The named tokens.
    pub tokens: &'a Tokens,
    /// The harvest scheduler, if the node has one.
    pub scheduler: Option<&'a Scheduler>,
    /// The council, if the node is part of a federation.
    pub council: Option<&'a Council>,
    /// The inbox, if the node accepts submissions from the public.
    pub inbox: Option<&'a Inbox>,
    /// The replica service, if the node has one.
    pub replicas: Option<&'a Replicas>,
    /// The identity provider, if the node has single sign-on.
    pub oidc: Option<&'a Provider>,
    /// The jobs, if the node runs any.
    pub jobs: Option<&'a Jobs>,
    /// The pending withdrawals of the web UI, if the node has one.
    pub withdrawals: Option<&'a Withdrawals>,
    /// The mailer, if the node sends e-mail.
    pub mailer: Option<&'a Mailer>,
    /// The agency's details, if staff can enter them.
    pub details: Option<&'a OwnDetails>,
}

impl HealthReporter<'_> {
    /// Returns the node's status, including its sources and its last backup.
    pub fn status(&self) -> Result<Status, IndexError> {
        let mut status = self.index.status()?;
        status.sources = self.sources_status();
        status.backed_up_at = self.folder.backed_up_at();
        if self.is_key_replaced() {
            // Responses are incomplete while the node is recovering, so that state must show.
            if status.state != NodeState::Recovering {
                status.state = NodeState::Impaired;
            }
            status.reason = Some(KEY_REPLACED.to_owned());
        }
        Ok(status)
    }

    fn is_key_replaced(&self) -> bool {
        let Some(catalogue) = self.index.reader().catalogue(&self.index.own()) else {
            return false;
        };
        self.folder.path().is_some_and(|data| problems::keys::is_replaced(data, &catalogue.agency))
    }

    /// Returns the status of the harvest sources.
    pub fn sources_status(&self) -> SourcesStatus {
        self.scheduler.map_or_default(|scheduler| scheduler.sources().status())
    }

    /// Returns the unpublished submissions that a role may see.
    pub fn submissions_for(&self, role: Role) -> Vec<Received> {
        if role < SEES_SUBMISSIONS {
            return Vec::new();
        }
        self.inbox.map_or_default(Inbox::waiting)
    }

    /// Examines the node for the holder of a token. Below [`SEES_SUBMISSIONS`], the report shows
    /// only whether an answer is overdue, as `/metrics` does, and counts no submissions.
    pub fn health_for(&self, role: Role, language: Language) -> Result<FullHealth, IndexError> {
        let mut report = self.health(language)?;
        if role >= SEES_SUBMISSIONS {
            return Ok(report);
        }

        // The full message counts the submissions, which this role may not see.
        let checks = &mut report.base.parts;
        if let Some(check) = checks.iter_mut().find(|check| check.part == HealthPart::Questions) {
            let message = if check.state == HealthState::Good { NONE_OVERDUE } else { OVERDUE };
            message.text(language).clone_into(&mut check.message);
        }
        Ok(report)
    }

    /// Examines the node for a person, which includes a fresh check of its files.
    fn health(&self, language: Language) -> Result<FullHealth, IndexError> {
        Ok(self.examine(&self.status()?, language, Depth::Thorough).0)
    }

    /// Returns the times of the questions that await the agency's answer, oldest first.
    ///
    /// They are the submissions that the role may see and the unanswered notes. While the index is
    /// unavailable, only the submissions are included.
    pub fn unanswered_since(&self, role: Role) -> Vec<Timestamp> {
        let submissions = self.submissions_for(role);
        let mut since = self.index.unanswered_since(&self.index.own()).unwrap_or_default();
        since.extend(submissions.iter().map(|submission| submission.at));
        since.sort_unstable();
        since
    }

    /// Examines the node for metrics and notifications, which are requested often.
    pub fn health_with(
        &self,
        status: &Status,
        language: Language,
    ) -> (FullHealth, CurrentProblems) {
        self.examine(status, language, Depth::Quick)
    }

    /// Returns the node's problems, using a recent check of its files.
    pub fn problems(&self, language: Language) -> Result<CurrentProblems, IndexError> {
        Ok(self.health_with(&self.status()?, language).1)
    }

    /// Accepts that the keys or files which now exist on this machine only have no other copy.
    /// Returns the problems that this ends.
    pub fn accept_single_copy(&self, language: Language) -> Result<Vec<NodeProblem>, PublishError> {
        let mut problems = self.problems(language)?.list;
        problems.retain(single_copy::is_acceptable);
        if let Some(data) = self.folder.path() {
            single_copy::accept(data, &problems).map_err(PublishError::Disk)?;
        }
        Ok(problems)
    }

    /// Returns the state of replicas in numbers, if the node has a replica service.
    pub fn replica_figures(&self) -> Option<ReplicaFigures> {
        self.replicas.map(|service| figures(service, &self.index.own(), now()))
    }

    fn examine(
        &self,
        status: &Status,
        language: Language,
        depth: Depth,
    ) -> (FullHealth, CurrentProblems) {
        let say = Localiser(language);
        let examined_at = now();
        let mut survey = Survey::default();
        self.survey_node(&mut survey, status, examined_at, depth, say);
        self.survey_services(&mut survey, examined_at, depth, say);
        self.survey_catalogue(&mut survey, examined_at, say);

        let mut health = survey.report(examined_at);
        let problems = self.tracker.update(survey, examined_at, say);
        health.more.problems.clone_from(&problems.list);
        (health, problems)
    }

    /// Adds the problems of the services. A new source of problems is one more line here.
    fn survey_services(&self, survey: &mut Survey, now: Timestamp, depth: Depth, say: Localiser) {
        problems::tasks::survey(self.tasks, survey, say);
        survey.found.extend(problems::settings::find(self.setting_faults, say));
        survey.found.extend(self.start_check.and_then(|check| check.find(depth, say)));
        survey.found.extend(self.tracker.store.find(depth, say));
        if let Some(data) = self.folder.path() {
            survey.found.extend(self.tracker.damage.find(data, depth, say));
            survey.found.extend(problems::membership::incomplete_move(data, say));
            survey.found.extend(problems::went_back::find(data, say));
            survey.found.extend(problems::went_back::rehearsal(data, say));
        }

        let sources = self.scheduler.map_or_default(|scheduler| scheduler.sources().list());
        survey.found.extend(problems::sources::find(&sources, now, say));
        if let Some(scheduler) = self.scheduler {
            survey.found.extend(problems::sources::cut_off(scheduler.sources(), say));
        }
        survey.found.extend(problems::links::find(self.index.links(), say));
        survey.found.extend(problems::membership::find(self.index, say));
        problems::membership::survey_isolation(self.index, survey, say);

        survey.found.extend(self.oidc.and_then(|provider| problems::sign_in::find(provider, say)));
        survey.found.extend(problems::tokens::find(self.tokens, now, say));
        if let Some(jobs) = self.jobs {
            problems::jobs::survey(jobs, self.tasks, survey, say);
        }
        if let Some(withdrawals) = self.withdrawals {
            survey.found.extend(problems::withdrawals::find(withdrawals, say));
        }
        survey.found.extend(self.mailer.and_then(|mailer| mailer.problem(say)));
    }

    /// Adds the problems of what the agency has published.
    fn survey_catalogue(&self, survey: &mut Survey, now: Timestamp, say: Localiser) {
        let export = self.details.map(|details| {
            problems::export::find(self.index, &details.current(), &self.tracker.export, say)
        });
        let export = export.transpose().map(Option::flatten);
        survey.add(problems::export::KIND, export, self.tasks);
        survey.add(
            problems::handover::KIND,
            problems::handover::find(self.publisher, say),
            self.tasks,
        );

        let campaigns = problems::shared::campaigns(self.index, say);
        survey.add(problems::shared::CAMPAIGN, campaigns, self.tasks);
        let specifications = problems::shared::specifications(self.index, say);
        survey.add(problems::shared::SPECIFICATION, specifications, self.tasks);
        let listings = problems::listings::find(self.index, self.publisher, say);
        survey.add(problems::listings::KIND, listings, self.tasks);
        let doubles =
            problems::doubles::find(self.index, self.scheduler.map(Scheduler::sources), say);
        survey.add(problems::listings::KIND, doubles, self.tasks);

        let editions = problems::editions::find(self.publisher, say);
        survey.add(problems::editions::KIND, editions, self.tasks);
        let unredacted = problems::redaction::find(self.publisher, say);
        survey.add(problems::redaction::KIND, unredacted, self.tasks);
        let undecided =
            problems::like_files::find(self.index, self.publisher, &self.tracker.undecided, say);
        survey.add(problems::like_files::KIND, undecided, self.tasks);

        let periods =
            problems::periods::find(self.index, self.publisher, &self.tracker.periods, now, say);
        survey.add(problems::periods::KIND, periods, self.tasks);
        let tables = problems::tables::find(self.index, self.publisher, &self.tracker.tables, say);
        survey.add(problems::tables::KIND, tables, self.tasks);
        let overdue =
            problems::overdue::find(self.index, self.jobs, &self.tracker.deadlines, now, say);
        survey.add(problems::overdue::KIND, overdue, self.tasks);
    }

    /// Adds the problems of the node itself, and observes each part that has a health check.
    fn survey_node(
        &self,
        survey: &mut Survey,
        status: &Status,
        now: Timestamp,
        depth: Depth,
        say: Localiser,
    ) {
        let own = self.index.reader().catalogue(&self.index.own());
        survey.found.extend(self.folder.problems(own.as_ref().map(|own| &own.agency), now, say));
        if let Some(council) = self.council {
            survey.found.extend(problems::council::find(self.index, council.has_seat(), say));
            if council.has_unlisted_key() && !council.has_seat() {
                survey.found.push(problems::council::unlisted_key(say));
            }
        }

        let roles = self.index.roles();
        let figures = self.replica_figures();
        let without_room = figures.as_ref().map_or(0, |figures| figures.without_room);
        survey.found.extend(problems::hubs::unreachable(&self.index.topology().unreachable, say));
        survey.found.extend(problems::hubs::find(self.index, &roles, without_room, say));

        let is_held_for_twin = self.index.driver_status().is_held_for_twin();
        if is_held_for_twin {
            survey.found.push(problems::went_back::twin(say));
        } else {
            survey.found.extend(problems::went_back::silent_members(self.index, say));
        }

        let head = self.index.head_of(&self.index.own());
        let examined = Examined {
            folder: self.folder,
            status,
            peers: &self.index.peers().peers,
            published_at: head.map(|head| head.commitment().issued_at),
            awaiting: self.council.map_or(0, Council::awaiting_own),
            applications: self.index.applications().len(),
            asked: self.unanswered_since(SEES_SUBMISSIONS),
        };
        let role = roles.role.is_some().then(|| problems::hubs::role(&roles));
        examined.observe(survey, role, now, say);

        if let Some(data) = self.folder.path() {
            survey.found.extend(single_copy::find(data, self.exposed(figures.as_ref()), now, say));
        }
        self.observe_files(survey, figures.as_ref(), depth, say);
        links::observe(survey, self.index.links(), say);
        records::observe(survey, self.index, say);
        if let Some(disk) = self.disk {
            let usage = if matches!(depth, Depth::Thorough) { disk.fresh() } else { disk.recent() };
            space::observe(survey, &usage, say);
        }
    }

    /// Returns what only a backup would bring back. Keys matter once something depends on them.
    fn exposed(&self, figures: Option<&ReplicaFigures>) -> Exposed {
        let has_dataset = self.index.own_datasets().is_ok_and(|mut all| all.next().is_some());
        let is_in_use = has_dataset || self.index.live_federation().members().nth(1).is_some();
        Exposed {
            keys: is_in_use && !self.folder.has_recovery_keys(),
            editions: figures.map_or(0, |figures| figures.single_copies),
        }
    }

    /// Observes the agency's own files, and their replicas.
    fn observe_files(
        &self,
        survey: &mut Survey,
        figures: Option<&ReplicaFigures>,
        depth: Depth,
        say: Localiser,
    ) {
        let is_recovering = self.index.driver_status().is_recovering();
        let own_files = self.publisher.own_files().check(depth);
        files::observe(survey, &own_files, is_recovering, say);

        let Some(figures) = figures else { return };
        // After a start, the replica service needs a moment to read the catalogue.
        let has_files = own_files.is_ok_and(|check| check.editions > 0);
        let is_listed = !is_recovering && (figures.own_files > 0 || !has_files);
        replicas::observe(survey, figures, is_listed, say);
    }
}
