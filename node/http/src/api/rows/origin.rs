//! The origin of queried rows, which is the only difference between the two kinds of table.

use std::sync::Arc;

use dela_core::combined::CombinedTable;
use dela_tables::{PARTIAL_TABLE, Request, TableFile, Warning};

use crate::api::combined;
use crate::api::files::Shared;
use crate::url;

/// The longest title in the name of a download.
const TITLE_CHARS_MAX: usize = 60;

/// Where the rows of a table come from.
#[derive(Debug, Clone)]
pub(crate) enum Origin {
    /// An edition of a dataset's file.
    Edition(Box<Shared>),
    /// All datasets that follow a specification.
    Combined(Arc<CombinedTable>),
}

impl Origin {
    /// Returns the name of a download, without its extension.
    pub(super) fn stem(&self, table: &TableFile) -> String {
        let stem = match self {
            Self::Edition(shared) => {
                shared.name.rsplit_once('.').map_or(&*shared.name, |(stem, _)| stem).to_owned()
            }
            Self::Combined(combined) => {
                let title = combined.specification.title.chars().take(TITLE_CHARS_MAX);
                let title = title.collect::<String>().to_lowercase();
                let words = title.split(|c: char| !c.is_alphanumeric()).filter(|it| !it.is_empty());
                let mut words: Vec<&str> = words.collect();
                words.extend(words.is_empty().then_some("table"));
                words.join("-")
            }
        };
        if self.is_partial(table) { format!("{stem}-partial") } else { stem }
    }

    /// Returns whether its table is known to lack rows of its sources.
    pub(super) fn is_partial(&self, table: &TableFile) -> bool {
        match self {
            Self::Edition(_) => {
                table.outline().warnings().iter().any(|it| it.code == PARTIAL_TABLE)
            }
            Self::Combined(combined) => combined.is_partial(),
        }
    }

    /// Returns the size of the files that the rows come from.
    pub(super) fn file_bytes(&self) -> u64 {
        match self {
            Self::Edition(shared) => shared.edition.bytes,
            Self::Combined(combined) => {
                combined.sources.iter().map(|source| source.bytes).fold(0, u64::saturating_add)
            }
        }
    }

    /// Returns the warnings about a request that its cursor does not have. It reads the disk.
    pub(super) fn warnings(&self, request: &Request) -> Vec<Warning> {
        match self {
            Self::Edition(_) => Vec::new(),
            Self::Combined(combined) => combined.warnings_for(request),
        }
    }

    /// Returns the path and the query string to which the offset of another page is added. A
    /// combined table's have its version, so that a change cannot make pages lose or repeat rows.
    pub(super) fn paging(&self, path: &str, query: &str) -> (String, String) {
        let Self::Combined(table) = self else { return (path.to_owned(), query.to_owned()) };
        let pairs: Vec<_> = form_urlencoded::parse(query.as_bytes()).collect();
        let pairs = pairs.iter().map(|(name, value)| (&**name, &**value));
        let pairs = pairs.filter(|(name, _)| *name != combined::VERSION);
        let query = url::query(pairs.chain([(combined::VERSION, table.version.as_str())]));
        (combined::path(table, path.rsplit('/').next().unwrap_or("rows")), query)
    }
}
