//! Decides whether a table in version 2 of the API is one that was published through version 1.
//!
//! The two versions have unrelated URLs. The evidence is the last file read from version 1, and the
//! dataset's description.
//!
//! Invariant: a match is verified only if the file and the table have the same variables and the
//! same identifier. `MATRIX` is often reused, so it counts only together with the same contents.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use super::description::{Description, Version, bounded_json};
use super::{ANSWER_BYTES_MAX, Extent};
use crate::read::px::syntax::Keywords;
use crate::read::text;

/// The longest table identifier. Real ones have about ten characters.
const ID_BYTES_MAX: usize = 64;

/// How much of a title is used as a search query, so that its URL stays short.
const QUERY_WORDS_MAX: usize = 12;

/// How many search results are considered. Each costs a request.
const HITS_MAX: usize = 3;

/// The known facts about a table whose version 1 URL has stopped working.
#[derive(Debug, Clone, Default)]
pub struct Identity {
    table_id: Option<String>,
    matrix: Option<String>,
    contents: Option<String>,
    codes: BTreeSet<String>,
    names: BTreeSet<String>,
    /// Possible identifiers from the URL and the dataset's description.
    guesses: Vec<String>,
    title: String,
}

/// How to look for a table on a version 2 server.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Leads {
    /// Identifiers to try, the most likely first. They are safe in a URL's path.
    pub ids: Vec<String>,
    /// Search queries, which contain only letters, digits, underscores and spaces.
    pub queries: Vec<String>,
}

/// How well a table matches, the weakest first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Likeness {
    /// It is another table, or not a table.
    Different,
    /// Its identifier or title matches, but that does not prove that it is the same table.
    Similar,
    /// It has the identifier and the variables of the file.
    Same,
}

/// The identifying fields of a description in version 2.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Labels {
    label: Option<String>,
    extension: Extension,
}

#[derive(Default, Deserialize)]
#[serde(default)]
struct Extension {
    px: PxKeywords,
}

#[derive(Default, Deserialize)]
struct PxKeywords {
    tableid: Option<String>,
    matrix: Option<String>,
    contents: Option<String>,
}

impl Identity {
    /// Collects the facts from the last `file` that was read, which may be empty, from the
    /// dataset's `title`, and from texts that may be the table's identifier.
    pub fn new(file: &[u8], title: &str, guesses: &[String]) -> Self {
        let guesses = guesses.iter().filter(|id| is_id(id)).cloned().collect();
        let without_file = Self { guesses, title: title.to_owned(), ..Self::default() };
        if file.len() > 2 * ANSWER_BYTES_MAX {
            return without_file;
        }
        let Some(decoded) = text::decode(file) else { return without_file };
        let Some((keywords, _)) = Keywords::parse(&decoded.text) else { return without_file };

        let table_keyword =
            |keyword| keywords.first(keyword, "").map(str::trim).filter(|text| !text.is_empty());
        // The first line of a variable's mandatory note has its code, if this node fetched the
        // file.
        let notes = keywords.entries.iter().filter(|entry| entry.keyword == "NOTEX");
        let extents =
            notes.filter_map(|note| Extent::read(note.values.first()?.split('#').next()?));
        Self {
            table_id: table_keyword("TABLEID").map(str::to_owned),
            matrix: table_keyword("MATRIX").map(str::to_owned),
            contents: table_keyword("CONTENTS").map(str::to_owned),
            codes: extents.map(|extent| extent.code.to_lowercase()).collect(),
            names: keywords.variable_names().map(str::to_lowercase).collect(),
            ..without_file
        }
    }

    /// Returns the identifiers and queries that may find the table.
    pub fn leads(&self) -> Leads {
        let mut seen_ids = BTreeSet::new();
        let candidates = self.table_id.iter().chain(&self.matrix).chain(&self.guesses);
        let ids = candidates.filter(|id| is_id(id) && seen_ids.insert(id.to_lowercase()));

        let code = self.matrix.as_ref().or(self.guesses.last()).map(String::as_str);
        let search_texts = [code, self.contents.as_deref(), Some(without_periods(&self.title))];
        let mut queries = Vec::new();
        for text in search_texts.into_iter().flatten() {
            let mut words = search_words(text);
            words.truncate(QUERY_WORDS_MAX);
            let query = words.join(" ");
            if !query.is_empty() && !queries.contains(&query) {
                queries.push(query);
            }
        }
        Leads { ids: ids.cloned().collect(), queries }
    }

    /// Compares the table with the version 2 table `id`, whose description is `metadata`.
    pub fn compare(&self, id: &str, metadata: &[u8]) -> Likeness {
        let description =
            Description::parse(metadata).filter(|parsed| parsed.version == Version::Two);
        let Some(Description { variables, .. }) = description else { return Likeness::Different };
        let labels = bounded_json(metadata).and_then(|json| serde_json::from_slice(json).ok());
        let Labels { label, extension: Extension { px } } = labels.unwrap_or_default();

        let label = search_words(label.as_deref().unwrap_or_default());
        let begins_label = |text: &str| {
            let words = search_words(text);
            !words.is_empty() && label.starts_with(&words)
        };
        let candidate_ids = [Some(id), px.tableid.as_deref(), px.matrix.as_deref()];
        let is_candidate_id = |known_id: &String| {
            candidate_ids.iter().flatten().any(|id| id.eq_ignore_ascii_case(known_id))
        };
        let same_title = begins_label(without_periods(&self.title));

        let was_file_read = !self.names.is_empty();
        if !was_file_read {
            let is_similar = same_title || self.guesses.iter().any(is_candidate_id);
            return if is_similar { Likeness::Similar } else { Likeness::Different };
        }

        let codes: BTreeSet<_> =
            variables.iter().map(|variable| variable.code.to_lowercase()).collect();
        let names: BTreeSet<_> =
            variables.iter().map(|variable| variable.text.to_lowercase()).collect();
        let same_variables = codes == self.codes || names == self.names;
        let same_contents = match (self.contents.as_deref(), px.contents.as_deref()) {
            (Some(contents), Some(other)) => search_words(other) == search_words(contents),
            (Some(contents), None) => begins_label(contents),
            (None, _) => false,
        };
        let same_table_id = self.table_id.as_ref().is_some_and(is_candidate_id);
        let has_other_id = self.table_id.is_some() && px.tableid.is_some() && !same_table_id;
        let same_matrix = self.matrix.as_ref().is_some_and(is_candidate_id) && !has_other_id;

        // A matrix is often reused, so it identifies a table only together with its contents.
        let same_identifier = same_table_id || (same_matrix && same_contents);
        let same_subject = !has_other_id && (same_contents || same_title);
        if same_identifier && same_variables {
            Likeness::Same
        } else if same_identifier || (same_variables && same_subject) {
            Likeness::Similar
        } else {
            Likeness::Different
        }
    }
}

/// Returns the identifiers of the first tables in a version 2 search result. They are safe in a
/// URL's path.
pub fn search_hits(json: &[u8]) -> Vec<String> {
    #[derive(Deserialize)]
    struct Page {
        tables: Vec<Hit>,
    }
    #[derive(Deserialize)]
    struct Hit {
        id: String,
    }
    let page = bounded_json(json).and_then(|json| serde_json::from_slice::<Page>(json).ok());
    let ids = page.into_iter().flat_map(|page| page.tables).map(|hit| hit.id);
    ids.filter(|id| is_id(id)).take(HITS_MAX).collect()
}

fn is_id(text: &str) -> bool {
    text.len() <= ID_BYTES_MAX
        && text.starts_with(char::is_alphanumeric)
        && text.chars().all(|c| c.is_alphanumeric() || "_-.".contains(c))
}

/// Returns a title without the periods that follow it, as in "Population by region. Year 2024".
fn without_periods(title: &str) -> &str {
    let is_period =
        |word: &&str| word.starts_with(|c: char| c.is_ascii_digit() || "-–".contains(c));
    let mut rest = title.trim_end();
    while let Some((before, _)) = rest.rsplit_once(' ').filter(|(_, last)| is_period(last)) {
        rest = before;
    }
    // A last sentence of one word, such as `Year`, is the unit of the periods.
    match rest.rsplit_once(". ") {
        Some((subject, unit)) if !unit.contains(' ') => subject,
        _ => rest,
    }
}

/// Returns words in lower case, in which the search syntax has no operators.
fn search_words(text: &str) -> Vec<String> {
    let lower = text.to_lowercase();
    let words = lower.split(|c: char| !c.is_alphanumeric() && c != '_');
    words.filter(|word| (1..=ID_BYTES_MAX).contains(&word.len())).map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn px_file_of_population(ids: &str) -> String {
        format!(
            "CHARSET=\"ANSI\";\n{ids}\nCONTENTS=\"Population\";\nSTUB=\"area\";\nHEADING=\"year\";\n\
             NOTEX(\"area\")=\"Region: all 2#A note.\";\nNOTEX(\"year\")=\"Tid: 2024–2024, all 1\";\n\
             DATA=\n1 2;"
        )
    }

    fn version_2_metadata(px: &serde_json::Value, first: &str) -> Vec<u8> {
        let one = json!({ "category": { "index": ["1"] } });
        let dimension = json!({ first: one, "Tid": one });
        let table = json!({ "label": "Something by area 2024", "id": [first, "Tid"],
            "dimension": dimension, "extension": { "px": px } });
        table.to_string().into_bytes()
    }

    /// Compares a file of "Population" by `Region`, which has these ids, with a version 2 table.
    fn likeness(ids: &str, [id, matrix, contents]: [&str; 3], variable: &str) -> Likeness {
        let px = json!({ "tableid": id, "matrix": matrix, "contents": contents });
        let identity = Identity::new(px_file_of_population(ids).as_bytes(), "", &[]);
        identity.compare("X", &version_2_metadata(&px, variable))
    }

    #[test]
    fn a_file_with_a_table_id_is_verified_by_that_id_and_its_variables() {
        // The file has "Population" by "Region".
        let ids = "MATRIX=\"M1\";\nTABLEID=\"TAB1\";";
        for (table_id, matrix, contents, variable, expected) in [
            ("TAB1", "M9", "Other", "Region", Likeness::Same),
            ("TAB1", "M1", "Population", "Sex", Likeness::Similar),
            ("TAB2", "M1", "Population", "Region", Likeness::Different),
        ] {
            assert_eq!(likeness(ids, [table_id, matrix, contents], variable), expected);
        }
    }

    #[test]
    fn a_file_without_a_table_id_is_verified_by_its_matrix_contents_and_variables() {
        // The file has "Population" by "Region".
        let ids = "MATRIX=\"M1\";";
        for (matrix, contents, variable, expected) in [
            ("M1", "Population", "Region", Likeness::Same),
            ("M1", "Deaths", "Region", Likeness::Different),
            ("M2", "Population", "Region", Likeness::Similar),
            ("M2", "Population", "Sex", Likeness::Different),
        ] {
            assert_eq!(likeness(ids, ["TAB2", matrix, contents], variable), expected);
        }
    }

    #[test]
    fn a_guessed_id_alone_makes_a_table_only_similar() {
        let table = version_2_metadata(&json!({}), "Region");
        let by_id = Identity::new(b"", "", &["07459".to_owned()]);

        assert_eq!(by_id.compare("07459", &table), Likeness::Similar);
        assert_eq!(by_id.compare("07460", &table), Likeness::Different);
        assert_eq!(by_id.compare("07459", b"{}"), Likeness::Different);
    }

    #[test]
    fn a_matching_title_alone_makes_a_table_only_similar() {
        let table = version_2_metadata(&json!({}), "Region");
        let by_title = Identity::new(b"", "Something by area. Year 1968 - 2023", &[]);

        assert_eq!(by_title.compare("TAB1", &table), Likeness::Similar);
    }

    #[test]
    fn the_subject_of_a_title_has_no_years() {
        assert_eq!(
            without_periods("Taxes etc. by area and year 1997-2021"),
            "Taxes etc. by area and year"
        );
    }

    #[test]
    fn leads_cannot_change_a_url_or_a_query() {
        let guesses = ["../x", "tab1", "People"].map(str::to_owned);
        let file = px_file_of_population("MATRIX=\"M/1?\";\nTABLEID=\"TAB1\";");
        let leads = Identity::new(file.as_bytes(), "A: \"b\" OR c*. Year 2024", &guesses).leads();

        assert_eq!(leads.ids, ["TAB1", "People"]);
        assert_eq!(leads.queries, ["m 1", "population", "a b or c"]);
    }

    #[test]
    fn search_hits_cannot_change_a_url() {
        let page = br#"{"tables": [{"id": ".."}, {"id": "a/b"}, {"id": "TAB2"}]}"#;
        assert_eq!(search_hits(page), ["TAB2"]);
    }
}
