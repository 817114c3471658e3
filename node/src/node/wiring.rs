//! Opens the services that are built from the settings, and starts their background tasks.

use dela_catalogue::language::Language;
use dela_core::config::Config;
use dela_core::control::command::Command;
use dela_core::federation::council::{Council, Keys, SwitchSettings};
use dela_core::federation::domain::Domains;
use dela_core::federation::own_details::OwnDetails;
use dela_core::fetch::Outbound;
use dela_core::harvest::source::{Scheduler, SourceAccess, Sources};
use dela_core::jobs::{JobAccess, Jobs};
use dela_core::links::Links;
use dela_core::links::checker::{LinkAccess, LinkChecker};
use dela_core::ops::health::DataFolder;
use dela_core::ops::problems;
use dela_core::ops::webhook::{Dispatcher, follow_notifications};
use dela_core::publish::community::inbox::Inbox;
use dela_core::publish::descriptions::postponed;
use dela_core::publish::{Publisher, Withdrawals};
use dela_core::query::Index;
use dela_core::replicas::courier;
use dela_core::tasks::Tasks;
use dela_http::App;
use dela_os::clock::now;
use dela_os::data_folder;
use dela_os::subprocess::Program;
use dela_protocol::id::AgencyId;
use tokio::sync::mpsc;

use super::{StartError, system_error};

/// The inputs that all these services share.
#[derive(Clone, Copy)]
pub(super) struct Wiring<'a> {
    pub(super) config: &'a Config,
    pub(super) outbound: &'a Outbound,
    pub(super) tasks: &'a Tasks,
}

impl Wiring<'_> {
    /// Opens the council, with the results of domain verification.
    pub(super) fn open_council(
        self,
        index: &Index,
        commands: &mpsc::Sender<Command>,
        keys: Keys,
        switch_settings: &SwitchSettings,
    ) -> Result<Council, StartError> {
        let Self { config, outbound, tasks } = self;
        let contact = config.public_url.clone();
        let domains =
            Domains::open(&config.data, config.source_networks()?, contact, tasks.token())
                .with_outbound(outbound.clone());
        Ok(Council::new(index.clone(), commands.clone(), keys, switch_settings.clone(), domains))
    }

    /// Starts the link checker, which is idle unless the publisher has turned it on.
    pub(super) fn start_link_checker(
        self,
        links: &Links,
        index: &Index,
        publisher: &Publisher,
    ) -> Result<(), StartError> {
        let Self { config, outbound, tasks } = self;
        let networks = config.link_networks()?;
        let contact = config.public_url.clone();
        let access = LinkAccess { networks, contact, ..LinkAccess::default() };
        LinkChecker::new(links.clone(), index.clone(), publisher.clone(), access, tasks.token())
            .with_outbound(outbound.clone())
            .start_in(tasks);
        Ok(())
    }

    /// Starts to deliver removals to former federations, unless the node is a rehearsal.
    pub(super) fn start_courier(self, index: &Index) {
        let Self { config, outbound, tasks } = self;
        if !data_folder::is_rehearsal(&config.data) {
            courier::start(index, outbound, config.discover, tasks);
        }
    }

    /// Opens the harvest sources, and starts their scheduler.
    pub(super) fn start_scheduler(
        self,
        publisher: Publisher,
        agency: AgencyId,
    ) -> Result<Scheduler, StartError> {
        let Self { config, outbound, tasks } = self;
        let sources =
            Sources::open(&config.data.join(data_folder::SOURCES), publisher.shares().clone())
                .map_err(system_error("opening the sources"))?;
        let networks = config.source_networks()?;
        let contact = config.public_url.clone();
        let access = SourceAccess { networks, contact, ..SourceAccess::default() };
        let scheduler = Scheduler::new(sources, publisher, agency, access, tasks.token())
            .with_outbound(outbound.clone());
        scheduler.start_in(tasks);
        Ok(scheduler)
    }

    /// Opens the withdrawals that an earlier release left unsigned.
    pub(super) fn open_withdrawals(self, publisher: Publisher) -> Withdrawals {
        Withdrawals::open(self.config.data.join(postponed::FILE_NAME), publisher)
    }

    /// Adds the last services to the application, and starts the tasks that need all of it.
    pub(super) fn complete(
        self,
        app: App,
        details: &OwnDetails,
        mut job_access: JobAccess,
        program: Program,
        commands: &mpsc::Sender<Command>,
    ) -> Result<App, StartError> {
        let Self { config, tasks, .. } = self;
        job_access.program = Some(program);
        let jobs = Jobs::start(job_access, app.index.clone(), app.publisher.clone(), tasks);
        let app = app.with_jobs(jobs.map_err(system_error("opening the jobs"))?);

        let inbox = Inbox::open(config.data.join(data_folder::INBOX));
        let inbox = inbox.map_err(system_error("opening the inbox"))?;
        tasks.spawn("inbox cleanup", inbox.clone().tidy(tasks.token()));
        let app = app.with_inbox(inbox).with_data_folder(DataFolder::new(&config.data));
        let app = app.with_own_details(details.clone()).with_task_monitor(tasks.monitor().clone());

        tasks.spawn("monthly summaries", app.publisher.clone().follow_months(tasks.token()));
        tasks.spawn_cancellable("store check", app.problems.store.clone().follow(commands.clone()));
        let damage = app.problems.damage.clone();
        tasks.spawn("verification", damage.follow(config.data.clone(), tasks.token()));
        tasks.spawn(
            "dataset details",
            details.clone().follow_in_datasets(app.publisher.clone(), tasks.token()),
        );
        tasks.spawn("federation renaming", details.clone().replace_placeholder(now()));

        app.council().iter().for_each(|council| council.start_in(tasks));
        app.combiner().start_in(tasks);
        self.start_notifications(app.clone())?;
        Ok(app)
    }

    /// Starts checking for problems, and reporting them by webhook and e-mail if those are set.
    fn start_notifications(self, app: App) -> Result<(), StartError> {
        let Self { config, outbound, tasks } = self;
        if let Some(mailer) = app.mailer.clone() {
            let app = app.clone();
            tasks.spawn_cancellable(
                "mail",
                mailer.follow(move |language| app.reporter().problems(language).ok()),
            );
        }

        if let Some(webhook) = config.webhook()? {
            let language = webhook.language();
            let webhook = webhook.with_outbound(outbound.clone());
            let dispatcher = Dispatcher::open(webhook, &config.data, tasks.token());
            let pending = move || app.notifications(language).ok();
            tasks.spawn("webhook", follow_notifications(dispatcher, pending));
        } else {
            let examine = move || app.waiting(Language::English).map(drop);
            tasks.spawn("problem checks", problems::poll(examine, tasks.token()));
        }
        Ok(())
    }
}
