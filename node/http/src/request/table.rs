//! The URL parameters of a query on a table.

use dela_core::query::citation::Citation;
use dela_core::tables::{Conditions, OpenTable, Wanted};
use dela_protocol::id::FileId;
use dela_tables::{Query, Request, is_grouping_parameter};

use crate::error::{ApiError, ApiResult, refused};
use crate::request::{Parameters, shown};

mod misspelt;
mod unusable;

/// The maximum number of parameters. A page's form has one for each column that it shows.
const PARAMETERS_MAX: usize = 8_192;

/// The parameter that requests an error unless the table has this version.
pub const VERSION: &str = "_version";

/// The parameter that requests an error unless the table has all rows of its sources.
pub const COMPLETE: &str = "_complete";

/// The parameter that also requests an error instead of a result with a warning.
pub const STRICT: &str = "_strict";

/// The parameter that requests CSV that is safe to open in a spreadsheet.
pub const ESCAPE_FORMULAS: &str = "_escape_formulas";

/// The parameter with the hash of an older edition, or with a citation. It stays in `rest`, so that
/// URLs built from the query keep it.
pub const EDITION: &str = "_edition";

/// A query on one of a dataset's tables, parsed from URL parameters.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct TableRequest {
    /// The name of the file or of the multi-file table.
    pub file: Option<String>,
    /// The index of the table in the file.
    pub table: Option<usize>,
    /// The remaining parameters, such as filters and the sort order.
    pub rest: Vec<(String, String)>,
}

impl TableRequest {
    /// Parses a query string. Names that begin with `_` are reserved, and all others are column
    /// filters.
    pub fn read(query: &str) -> ApiResult<Self> {
        let mut parameters = Parameters::read_at_most(query, PARAMETERS_MAX)?;
        let file = parameters.one("_file")?;
        let table = parameters.parsed("_table", "the index of a table, such as 0")?;
        let edition = parameters.one(EDITION)?.map(|hash| (EDITION.to_owned(), hash));
        let rest = edition.into_iter().chain(parameters.given).collect();
        Ok(Self { file, table, rest })
    }

    /// Returns the index of the table in the file, by default 0.
    pub fn index(&self) -> usize {
        self.table.unwrap_or_default()
    }

    /// Returns what it says about the table that it is for.
    pub fn wanted(&self) -> ApiResult<Wanted> {
        let citation = self.citation();
        let edition = if citation.is_some() { None } else { self.edition()? };
        Ok(Wanted { name: self.file.clone(), edition, citation, index: self.table })
    }

    /// Returns whether it names one edition or a cited state, and so does not follow the table.
    pub fn is_fixed(&self) -> bool {
        self.non_empty_pairs().any(|(name, _)| name == EDITION)
    }

    /// Returns its citation, if it has one.
    pub fn citation(&self) -> Option<Citation> {
        self.non_empty_pairs().find(|(name, _)| *name == EDITION)?.1.parse().ok()
    }

    /// Removes and parses options of the request, by the rules for all parameters of the API.
    pub(crate) fn options<T>(
        &mut self,
        parse: impl FnOnce(&mut Parameters) -> ApiResult<T>,
    ) -> ApiResult<T> {
        let given = core::mem::take(&mut self.rest);
        let mut parameters = Parameters { given, ..Parameters::default() };
        let parsed = parse(&mut parameters);
        self.rest = parameters.given;
        parsed
    }

    /// Removes `_complete`, `_strict` and `_version`. If `table` has a column named `_complete` or
    /// `_version`, that parameter stays as a filter.
    pub fn take_conditions(&mut self, table: Option<&OpenTable>) -> ApiResult<Conditions> {
        let is_column = |name| table.is_some_and(|table| table.field(name).is_some());
        self.options(|parameters| {
            let mut conditions = Conditions::default();
            conditions.is_strict = parameters.flag(STRICT)?;
            if !is_column(COMPLETE) {
                conditions.is_complete = parameters.flag(COMPLETE)?;
            }
            if !is_column(VERSION) {
                conditions.version = parameters.one(VERSION)?;
            }
            Ok(conditions)
        })
    }

    /// Returns the conditions, for a table that is not open yet.
    pub fn conditions(&self) -> ApiResult<Conditions> {
        self.clone().take_conditions(None)
    }

    /// Removes a parameter and returns its value.
    pub fn take(&mut self, name: &str) -> Option<String> {
        let at = self.rest.iter().position(|(known, _)| known == name)?;
        Some(self.rest.remove(at).1)
    }

    /// Parses the remaining parameters as a table query.
    pub fn query(&self) -> ApiResult<Query> {
        let asked = self.non_empty_pairs().filter(|(name, _)| *name != EDITION);
        Query::parse(asked).map_err(|error| refused(&error.0))
    }

    /// Parses the remaining parameters as a query on `table`, which may group its rows.
    pub fn request(&self, table: &OpenTable) -> ApiResult<Request> {
        let pairs = self.rest.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let asked = pairs.filter(|(name, _)| *name != EDITION);
        table.request(asked).map_err(|error| refused(&error.0))
    }

    /// Returns the hash of the requested edition, if one is given.
    pub fn edition(&self) -> ApiResult<Option<FileId>> {
        self.hash(EDITION)
    }

    /// Returns the hash of an edition in a parameter.
    pub fn hash(&self, parameter: &str) -> ApiResult<Option<FileId>> {
        let named = self.non_empty_pairs().find(|(name, _)| *name == parameter);
        named.map(|(_, hash)| hash.parse()).transpose().map_err(|_| {
            let hint = "use a hash from the file's `editions`, or omit the parameter to get the \
                newest";
            let detail = format!("{parameter} is not the hash of an edition");
            ApiError::bad_request(detail, hint)
        })
    }

    /// Rejects any parameter other than `known`, `_file` and `_table`.
    pub(crate) fn allow_only(&self, known: &[&str]) -> ApiResult<()> {
        let Some((name, _)) = self.rest.iter().find(|(name, _)| !known.contains(&&**name)) else {
            return Ok(());
        };
        let hint = format!("the parameters are _file, _table, {}", known.join(", "));
        Err(ApiError::bad_request(format!("unknown parameter {}", shown(name)), hint))
    }

    /// Returns the parameters without the empty fields that HTML forms submit.
    pub fn non_empty_pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        let needs_no_value = |name: &str| {
            name.ends_with("null") || name.ends_with("blank") || is_grouping_parameter(name)
        };
        let pairs = self.rest.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        pairs.filter(move |(name, value)| !value.is_empty() || needs_no_value(name))
    }
}

/// Returns the URL of today's figure, if a query names one state of a dataset's table.
pub fn latest_version(path: &str, query: &str) -> Option<String> {
    let mut pairs: Vec<_> = form_urlencoded::parse(query.as_bytes()).collect();
    if pairs.iter().all(|(name, _)| name != EDITION) {
        return None;
    }
    pairs.retain(|(name, _)| ![EDITION, VERSION, "_after"].contains(&&**name));
    Some(crate::url::with_query(path, pairs.iter().map(|(name, value)| (&**name, &**value))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_with_a_leading_underscore_are_reserved_and_all_others_are_filters() {
        let request =
            TableRequest::read("_file=a.csv&_table=1&file=x&Halt__greater=5&tom=").unwrap();

        assert_eq!(request.file.as_deref(), Some("a.csv"));
        assert_eq!(request.index(), 1);
        assert_eq!(request.query().unwrap().filters.len(), 2, "an empty field is not a filter");
    }

    #[test]
    fn an_operator_that_takes_no_value_counts_although_it_is_empty() {
        let with_filter = TableRequest::read("Halt__isnull=").unwrap();
        assert_eq!(with_filter.query().unwrap().filters.len(), 1);

        let with_aggregates = TableRequest::read("a__groupby&b__sum=&c=").unwrap();
        assert_eq!(with_aggregates.non_empty_pairs().count(), 2);
    }

    #[test]
    fn empty_reserved_parameters_are_ignored() {
        let request = TableRequest::read("_table=&_edition=&_file=").unwrap();
        assert_eq!(request, TableRequest::default());
    }

    #[test]
    fn a_table_index_must_be_a_number() {
        assert!(TableRequest::read("_table=x").is_err());
    }
}
