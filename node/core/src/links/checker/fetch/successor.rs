//! Looks for a table in version 2 of the PxWeb API when its version 1 URL has stopped working.
//!
//! Invariants:
//! - The result is only offered to the publisher. Nothing is shared from it, and the last edition
//!   from version 1 stays.
//! - A URL is offered only if it returned a table, and is verified only if that table was compared
//!   with the last edition.

use std::collections::BTreeSet;
use std::fs::File;
use std::io;
use std::path::Path;
use std::sync::Arc;

use dela_catalogue::cause::FetchCause;
use dela_catalogue::cause::from_message::fetch_cause;
use dela_catalogue::fetch::FetchError;
use dela_catalogue::vocabulary::PxWebRoute;
use dela_files::Draft;
use dela_tables::pxweb::{Leads, Likeness, ServerLimits};

use super::pxweb::{NoTableCause, PxWebClient};
use super::{LinkContent, LinkRequest, on_detached_thread};
use crate::links::closed::Successor;
use crate::sandbox::{StatisticsTask, TableHints};

/// How many tables are compared on one server. Each costs a request, and the right one is nearly
/// always the first.
const COMPARED_MAX: usize = 8;

/// If `content` shows that a version 1 URL does not work, records that and the table's new URL.
pub(super) async fn record_if_closed(
    client: &mut PxWebClient<'_>,
    content: &Result<LinkContent, FetchError>,
) -> io::Result<()> {
    let visit = Arc::clone(&client.visit);
    let Some(route) = PxWebRoute::of(&visit.address) else { return Ok(()) };
    if !suggests_closed_api(content) || !visit.entry.is_search_due(visit.now) {
        return Ok(());
    }

    let last_edition = copy_last_edition(&visit).await?;

    let wanted = &visit.entry.wanted;
    let mut ids = wanted.identifiers.clone();
    ids.push(route.table_name());
    let mut search = Search {
        client,
        last_file: last_edition.path(),
        hints: TableHints { title: wanted.title.clone(), ids },
        language: route.language(),
        best: None,
        is_incomplete: false,
    };
    for root in route.version_2_roots() {
        search.on_server(&root).await?;
    }

    let Search { best, is_incomplete, .. } = search;
    let links = visit.links.clone();
    let id = visit.entry.id.clone();
    let now = visit.now;
    on_detached_thread(move || {
        links.update(&id, |entry| entry.record_search(best, is_incomplete, now))
    })
    .await
}

fn suggests_closed_api(content: &Result<LinkContent, FetchError>) -> bool {
    match content {
        Ok(LinkContent::NoTable(cause)) => *cause != NoTableCause::Folder,
        Ok(_) | Err(FetchError::Status { status: 429, .. }) => false,
        // A closed server may fail for `robots.txt` too.
        Err(error @ FetchError::Refused { .. }) => {
            fetch_cause(error) == Some(FetchCause::RulesUnknown)
        }
        Err(error) => matches!(error, FetchError::Status { .. } | FetchError::Unreachable { .. }),
    }
}

/// Returns a temporary copy of the link's last edition, or an empty file if it has none.
async fn copy_last_edition(visit: &LinkRequest) -> io::Result<Draft> {
    let empty = visit.files.draft();
    drop(File::create(empty.path())?);

    let stored = visit.delivered.and_then(|file| visit.files.find(&file));
    let files = visit.files.clone();
    let copy =
        crate::tasks::blocking(move || stored.map(|path| files.plain_copy(&path)).transpose());
    Ok(copy.await?.unwrap_or(empty))
}

/// The search for one table.
struct Search<'a, 'sandbox> {
    client: &'a mut PxWebClient<'sandbox>,
    /// The last edition, or an empty file.
    last_file: &'a Path,
    hints: TableHints,
    language: &'a str,
    best: Option<Successor>,
    /// Whether a server was temporarily unavailable.
    is_incomplete: bool,
}

impl Search<'_, '_> {
    fn is_over(&self) -> bool {
        self.is_incomplete || self.best.as_ref().is_some_and(|best| best.is_verified)
    }

    /// Tries the table's possible identifiers on one server, and then its search.
    async fn on_server(&mut self, root: &str) -> io::Result<()> {
        let visit = Arc::clone(&self.client.visit);
        let config = format!("{root}/config");
        let is_absent =
            visit.links.server(&config, visit.now).is_some_and(|server| server.is_absent);
        if self.is_over() || is_absent {
            return Ok(());
        }
        let Ok(limits) = self.client.limits(&config).await? else {
            self.is_incomplete = true;
            return Ok(());
        };

        let task = StatisticsTask::Leads(self.hints.clone());
        let leads = self.client.parse::<Leads>(task, &[self.last_file]).await?.unwrap_or_default();
        let mut compared = BTreeSet::new();
        let mut has_tables = self.compare(root, leads.ids, &mut compared).await?;

        for query in leads.queries {
            if self.is_over() || compared.len() >= COMPARED_MAX {
                break;
            }
            let query: String = form_urlencoded::byte_serialize(query.as_bytes()).collect();
            let language = self.language;
            let address =
                format!("{root}/tables?lang={language}&query={query}&includeDiscontinued=true");
            match self.client.request(&address, None).await? {
                Ok(page) => {
                    let task = StatisticsTask::SearchHits;
                    let ids = self.client.parse::<Vec<String>>(task, &[page.path()]).await?;
                    has_tables |=
                        self.compare(root, ids.unwrap_or_default(), &mut compared).await?;
                }
                Err(error) => {
                    self.is_incomplete = error.may_pass();
                    // A server without a search, tables or limits of its own is taken not to have
                    // version 2.
                    let shows_version_2 = has_tables || limits != ServerLimits::default();
                    if !self.is_incomplete && !shows_version_2 {
                        visit.links.mark_server_absent(&config);
                    }
                    break;
                }
            }
        }
        Ok(())
    }

    /// Compares tables with the wanted one. Returns whether any of them exists.
    async fn compare(
        &mut self,
        root: &str,
        ids: Vec<String>,
        compared: &mut BTreeSet<String>,
    ) -> io::Result<bool> {
        let language = self.language;
        let mut exists = false;
        for id in ids {
            if self.is_over() || compared.len() >= COMPARED_MAX {
                break;
            }
            let is_new = compared.insert(id.to_lowercase());
            if !is_new {
                continue;
            }

            let segment: String = form_urlencoded::byte_serialize(id.as_bytes()).collect();
            let table = format!("{root}/tables/{segment}");
            let metadata = format!("{table}/metadata?lang={language}");
            let description = match self.client.request(&metadata, None).await? {
                Ok(description) => description,
                Err(error) => {
                    self.is_incomplete = error.may_pass();
                    continue;
                }
            };

            exists = true;
            let task = StatisticsTask::Compare(self.hints.clone(), id);
            let documents = [self.last_file, description.path()];
            let likeness = self.client.parse::<Likeness>(task, &documents).await?;
            let is_verified = likeness == Some(Likeness::Same);
            if is_verified || (likeness == Some(Likeness::Similar) && self.best.is_none()) {
                let address = format!("{table}?lang={language}");
                self.best = Some(Successor { address, is_verified });
            }
        }
        Ok(exists)
    }
}
