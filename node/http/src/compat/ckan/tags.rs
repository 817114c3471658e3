//! CKAN's tag actions. Tags are the keywords of packages, and none belongs to a vocabulary.

use dela_search::{Condition, Term};
use serde_json::json;

use super::actions::{ActionResult, Context, to_json};
use super::arguments::Arguments;
use super::package::Tag;
use crate::ckan_query::failure::Failure;
use crate::ckan_query::fields::packages;

/// The most search terms. Each is compared with every tag, and clients send one or two.
const TERMS_MAX: usize = 16;

impl Context<'_> {
    /// Returns the number of tags that contain all terms, and the requested page of them by name.
    fn matching_tags(
        &self,
        arguments: &Arguments,
        terms: &[String],
        default_limit: usize,
    ) -> Result<(usize, Vec<String>), Failure> {
        let limit = arguments.natural_number("limit")?.unwrap_or(default_limit);
        let offset = arguments.natural_number("offset")?.unwrap_or(0);
        // No tag belongs to a vocabulary.
        if arguments.value("vocabulary_id").is_some() {
            return Ok((0, Vec::new()));
        }

        let tags = self.index.values(packages(), Term::Tag)?;
        let mut tags: Vec<String> = tags.into_iter().map(|(tag, _)| tag).collect();
        tags.retain(|tag| {
            let tag = tag.to_lowercase();
            terms.iter().all(|term| tag.contains(term.as_str()))
        });
        tags.sort_unstable();
        Ok((tags.len(), tags.into_iter().skip(offset).take(limit).collect()))
    }

    /// Runs `tag_list`.
    pub(super) fn tag_list(&self, arguments: &Arguments) -> ActionResult {
        reject_vocabulary(arguments)?;
        let (_, page) = self.matching_tags(arguments, &search_terms(arguments)?, usize::MAX)?;
        if arguments.flag("all_fields", false)? {
            return to_json(&page.into_iter().map(Tag::new).collect::<Vec<_>>());
        }
        to_json(&page)
    }

    /// Runs `tag_autocomplete`.
    pub(super) fn tag_autocomplete(&self, arguments: &Arguments) -> ActionResult {
        let terms = search_terms(arguments)?;
        if terms.is_empty() {
            return Err(Failure::missing("query"));
        }
        to_json(&self.matching_tags(arguments, &terms, 10)?.1)
    }

    /// Runs `tag_search`. As in CKAN, a search without terms finds nothing.
    pub(super) fn tag_search(&self, arguments: &Arguments) -> ActionResult {
        let mut terms = search_terms(arguments)?;
        terms.retain(|term| !term.is_empty());
        let (count, page) = if terms.is_empty() {
            (0, Vec::new())
        } else {
            self.matching_tags(arguments, &terms, usize::MAX)?
        };
        let results: Vec<Tag> = page.into_iter().map(Tag::new).collect();
        to_json(&json!({ "count": count, "results": results }))
    }

    /// Runs `tag_show`.
    pub(super) fn tag_show(&self, arguments: &Arguments) -> ActionResult {
        reject_vocabulary(arguments)?;
        let name = arguments.required("id")?;
        let condition = Condition::Is(Term::Tag, name.clone());
        if self.count(condition.clone())? == 0 {
            return Err(Failure::NotFound("Tag was not found.".to_owned()));
        }
        self.with_packages(arguments, to_json(&Tag::new(name))?, condition)
    }
}

/// Returns the search terms in lower case.
fn search_terms(arguments: &Arguments) -> Result<Vec<String>, Failure> {
    let given = [arguments.texts("query")?, arguments.texts("q")?].concat();
    if given.len() > TERMS_MAX {
        return Err(Failure::Validation("query", format!("More than {TERMS_MAX} terms")));
    }
    Ok(given.iter().map(|term| term.trim().to_lowercase()).collect())
}

fn reject_vocabulary(arguments: &Arguments) -> Result<(), Failure> {
    match arguments.value("vocabulary_id") {
        Some(_) => Err(Failure::NotFound("Vocabulary was not found.".to_owned())),
        None => Ok(()),
    }
}
