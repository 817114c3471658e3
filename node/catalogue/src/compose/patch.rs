//! Changes some fields of an existing description.
//!
//! Invariants:
//! - A triple that no changed field covers is kept, for as long as the entry still refers to it.
//! - Applying the same change again gives the same bytes.

use std::collections::BTreeSet;

use dela_protocol::api::{DatasetPatch, NewDataset, NewDistribution};
use dela_protocol::dcat::{Text, term};
use dela_protocol::description::{Description, Node, Object, Triple};

use super::draft::{EditError, canonical_description, prune_unreachable};
use super::{
    ComposeError, Composer, invalid, licence_iri, mailto, non_empty, require_absolute_iri,
    require_web_url, theme_iri, validate_texts, web_url,
};
use crate::triples::{DescriptionExt as _, object_of, tag_of};
use crate::vocabulary;
use crate::vocabulary::dcat_us::POD;

/// A description that is being changed.
#[derive(Debug)]
pub struct Editor<'a> {
    before: &'a Description,
    entry: Node,
    graph: Composer,
}

/// Returns the change that sets the fields to which `dataset` gives a value.
fn stated_fields(dataset: &NewDataset) -> DatasetPatch {
    fn list<T: Clone>(values: &[T]) -> Option<Vec<T>> {
        (!values.is_empty()).then(|| values.to_vec())
    }
    let text = |value: &Option<String>| non_empty(value.as_deref()).map(str::to_owned);
    let mut patch = DatasetPatch::default();
    patch.title = list(&dataset.title);
    patch.description = list(&dataset.description);
    patch.keyword = list(&dataset.keyword);
    patch.theme = list(&dataset.theme);
    patch.distribution = list(&dataset.distribution);
    patch.licence = text(&dataset.licence);
    patch.contact_name = text(&dataset.contact_name);
    patch.contact_email = text(&dataset.contact_email);
    patch.landing_page = text(&dataset.landing_page);
    patch
}

impl<'a> Editor<'a> {
    /// Starts from a description.
    pub fn new(before: &'a Description) -> Self {
        let triples = before.owned_triples().collect();
        let graph = Composer { triples, iri: before.iri().to_owned() };
        Self { before, entry: before.entity(), graph }
    }

    /// Sets the fields to which `dataset` gives a value.
    pub fn state(&mut self, dataset: &NewDataset) -> Result<(), ComposeError> {
        self.apply_stated(stated_fields(dataset))
    }

    /// Applies the fields of a [`NewDataset`], whose one contact point replaces several.
    fn apply_stated(&mut self, mut patch: DatasetPatch) -> Result<(), ComposeError> {
        // Empty fields leave several contact points alone, and a stated contact replaces them all.
        if self.linked_nodes(term::DCAT_CONTACT_POINT).len() > 1 {
            patch.contact_name.take_if(|name| name.is_empty());
            patch.contact_email.take_if(|address| address.is_empty());
            if patch.contact_name.is_some() || patch.contact_email.is_some() {
                self.set(term::DCAT_CONTACT_POINT, []);
            }
        }
        self.apply(&patch)
    }

    /// Replaces every field that a [`NewDataset`] has, and keeps all other properties.
    pub fn restate(&mut self, dataset: &NewDataset) -> Result<(), ComposeError> {
        for property in [term::DCTERMS_TITLE, term::DCTERMS_DESCRIPTION, term::DCTERMS_LICENSE] {
            self.set(property, []);
        }

        // An empty value clears a field, whereas `None` would keep it.
        let mut patch = stated_fields(dataset);
        patch.keyword.get_or_insert_default();
        patch.theme.get_or_insert_default();
        patch.distribution.get_or_insert_default();
        patch.licence.get_or_insert_default();
        patch.landing_page.get_or_insert_default();

        // Keep a contact point that has details which JSON cannot state, such as a phone number.
        let contacts = self.linked_nodes(term::DCAT_CONTACT_POINT);
        let properties_with_field = [term::RDF_TYPE, term::VCARD_FN, term::VCARD_HAS_EMAIL];
        let has_further_details = self.graph.triples.iter().any(|(node, property, _)| {
            contacts.contains(node) && !properties_with_field.contains(&property.as_str())
        });
        if !has_further_details {
            patch.contact_name.get_or_insert_default();
            patch.contact_email.get_or_insert_default();
        }
        self.apply_stated(patch)
    }

    /// Applies a change.
    pub fn apply(&mut self, patch: &DatasetPatch) -> Result<(), ComposeError> {
        if let Some(titles) = &patch.title {
            self.set_translations("title", term::DCTERMS_TITLE, titles)?;
        }
        if let Some(descriptions) = &patch.description {
            self.set_translations("description", term::DCTERMS_DESCRIPTION, descriptions)?;
        }

        self.change_keywords(patch)?;
        if let Some(themes) = &patch.theme {
            self.set_iris(term::DCAT_THEME, themes, theme_iri)?;
        }
        if let Some(iris) = &patch.conforms_to {
            self.set_iris(term::DCTERMS_CONFORMS_TO, iris, |iri| {
                require_absolute_iri("conforms_to", iri)
            })?;
        }
        if let Some(page) = &patch.landing_page {
            self.set_iris(term::DCAT_LANDING_PAGE, [page], |url| {
                require_web_url("landing_page", url)
            })?;
        }
        if let Some(frequency) = &patch.frequency {
            self.set_iris(term::DCTERMS_ACCRUAL_PERIODICITY, [frequency], frequency_iri)?;
        }
        if let Some(rights) = &patch.access_rights {
            self.set_iris(term::DCTERMS_ACCESS_RIGHTS, [rights], access_rights_iri)?;
            // The DCAT-US access level is removed, because it could contradict the new rights.
            self.set(&format!("{POD}accessLevel"), []);
        }

        self.change_contact(patch)?;
        self.change_distributions(patch)
    }

    /// Takes the publisher from another description. Unless `is_stated`, a different publisher stays.
    pub fn take_publisher(&mut self, other: &Description, is_stated: bool) {
        let publishers = other.entity_objects(term::DCTERMS_PUBLISHER);
        let current = self.before.entity_objects(term::DCTERMS_PUBLISHER);
        let has_other_publisher = !current.is_empty() && current != publishers;
        if has_other_publisher && !is_stated {
            return;
        }
        self.set(term::DCTERMS_PUBLISHER, publishers.to_vec());
        for subject in publishers.iter().filter_map(|agent| other.subject(&agent.as_node()?)) {
            for property in &subject.properties {
                self.set_on(&subject.name, &property.predicate, property.objects.to_vec());
            }
        }
    }

    /// Returns the changed description.
    pub fn finish(self) -> Result<Description, EditError> {
        let triples: BTreeSet<Triple> = self.graph.triples.into_iter().collect();
        if triples == self.before.owned_triples().collect() {
            return Ok(self.before.clone());
        }
        canonical_description(self.before.iri(), prune_unreachable(self.before, triples))
    }

    fn values(&self, subject: &Node, property: &str) -> Vec<Object> {
        let triples = self.graph.triples.iter();
        let found = triples.filter(|(node, predicate, _)| node == subject && predicate == property);
        found.map(|(.., object)| object.clone()).collect()
    }

    fn linked_nodes(&self, property: &str) -> Vec<Node> {
        self.values(&self.entry, property).iter().filter_map(Object::as_node).collect()
    }

    fn set(&mut self, property: &str, values: impl IntoIterator<Item = Object>) {
        self.set_on(&self.entry.clone(), property, values);
    }

    fn set_on(&mut self, subject: &Node, property: &str, values: impl IntoIterator<Item = Object>) {
        self.graph.triples.retain(|(node, predicate, _)| node != subject || predicate != property);
        for value in values {
            self.graph.add(subject, property, value);
        }
    }

    fn set_iris<'t>(
        &mut self,
        property: &str,
        typed: impl IntoIterator<Item = &'t String>,
        parse: impl Fn(&str) -> Result<String, ComposeError>,
    ) -> Result<(), ComposeError> {
        let stated = typed.into_iter().filter_map(|text| non_empty(Some(text)));
        let iris: Vec<String> = stated.map(parse).collect::<Result<_, _>>()?;
        self.set(property, iris.into_iter().map(Object::Iri));
        Ok(())
    }

    /// Replaces a required text in the languages of `changed`, and keeps its other translations.
    fn set_translations(
        &mut self,
        field: &'static str,
        property: &str,
        changed: &[Text],
    ) -> Result<(), ComposeError> {
        let mut values = self.values(&self.entry, property);

        let changed = with_default_language(changed, &values);

        let untagged = changed.iter().find(|text| text.language.is_none());
        let has_translations = values.len() > 1 && values.iter().all(|old| tag_of(old).is_some());
        if has_translations && let Some(text) = untagged {
            let expected = "marked with a language, and the dataset has several translations";
            return Err(invalid(field, &text.text, expected));
        }

        remove_replaced_translations(&mut values, &changed);
        values.extend(validate_texts(field, &changed)?.iter().map(Text::to_object));

        if values.is_empty() || changed.is_empty() {
            return Err(ComposeError::Missing { field });
        }
        self.set(property, values);
        Ok(())
    }

    fn change_keywords(&mut self, patch: &DatasetPatch) -> Result<(), ComposeError> {
        let mut keywords = match &patch.keyword {
            Some(keywords) => {
                validate_texts("keyword", keywords)?.iter().map(Text::to_object).collect()
            }
            None => self.values(&self.entry, term::DCAT_KEYWORD),
        };

        let is_same = |keyword: &Object, typed: &Text| {
            keyword.text().is_some_and(|text| text.to_lowercase() == typed.text.to_lowercase())
                && (typed.language.is_none() || tag_of(keyword) == typed.language.as_deref())
        };
        for removed in validate_texts("remove_keyword", &patch.remove_keyword)? {
            keywords.retain(|keyword| !is_same(keyword, &removed));
        }
        for added in validate_texts("add_keyword", &patch.add_keyword)? {
            if !keywords.iter().any(|keyword| is_same(keyword, &added)) {
                keywords.push(added.to_object());
            }
        }

        self.set(term::DCAT_KEYWORD, keywords);
        Ok(())
    }

    /// Changes the only contact point. An empty name and an empty address remove all of them.
    fn change_contact(&mut self, patch: &DatasetPatch) -> Result<(), ComposeError> {
        let link = term::DCAT_CONTACT_POINT;
        let is_blank = |text: &str| text.trim().is_empty();
        // An error refers to the first field that is set.
        let (field, value) = match (&patch.contact_name, &patch.contact_email) {
            (None, None) => return Ok(()),
            (Some(name), Some(address)) if is_blank(name) && is_blank(address) => {
                self.set(link, []);
                return Ok(());
            }
            (Some(name), _) => ("contact_name", name),
            (None, Some(address)) => ("contact_email", address),
        };

        let contact = match self.linked_nodes(link).as_slice() {
            [] => {
                let new_contact =
                    self.graph.add_part(&self.entry, link, term::VCARD_ORGANIZATION, "contact");
                // A contact point that was just removed may have had this IRI.
                let triples = &mut self.graph.triples;
                triples.retain(|(node, property, _)| {
                    *node != new_contact || property == term::RDF_TYPE
                });
                new_contact
            }
            [only] => only.clone(),
            _ => {
                let expected = "enough to choose among the dataset's several contact points; \
                                publish the description as RDF, or first remove them all by \
                                clearing both the name and the email address";
                return Err(invalid(field, value, expected));
            }
        };

        if let Some(name) = &patch.contact_name {
            self.set_on(&contact, term::VCARD_FN, non_empty(Some(name)).map(Object::plain));
        }
        if let Some(address) = &patch.contact_email {
            let iri = non_empty(Some(address)).map(mailto).transpose()?;
            self.set_on(&contact, term::VCARD_HAS_EMAIL, iri.map(Object::Iri));
        }

        let has_details = self
            .graph
            .triples
            .iter()
            .any(|(node, property, _)| *node == contact && property != term::RDF_TYPE);
        if !has_details {
            self.set(link, []);
        }
        Ok(())
    }

    /// Changes the distributions and the licence, which DCAT states on each of them.
    fn change_distributions(&mut self, patch: &DatasetPatch) -> Result<(), ComposeError> {
        let earlier = self.linked_nodes(term::DCAT_DISTRIBUTION);
        let mut kept = if patch.distribution.is_some() { Vec::new() } else { earlier.clone() };
        for typed in &patch.remove_distribution {
            let url = web_url(typed).unwrap_or_else(|| typed.clone());
            kept.retain(|node| !urls_of(self.before, node).contains(&url.as_str()));
        }
        if kept != earlier {
            self.set(term::DCAT_DISTRIBUTION, kept.iter().map(object_of));
        }

        let common_licence = self.common_licence(&earlier);
        for new in patch.distribution.iter().flatten().chain(&patch.add_distribution) {
            let is_addition = patch.add_distribution.contains(new);
            let already_exists = self.keep_distributions(new, &earlier, is_addition)?;
            if already_exists {
                continue;
            }
            let node = self.add_distribution(new, &earlier)?;
            if self.values(&node, term::DCTERMS_LICENSE).is_empty() {
                self.set_on(&node, term::DCTERMS_LICENSE, common_licence.clone());
            }
        }

        self.change_licence(patch, common_licence)
    }

    /// Sets the licence of each distribution, and of the entry if it has none or states its own.
    fn change_licence(
        &mut self,
        patch: &DatasetPatch,
        earlier_licence: Option<Object>,
    ) -> Result<(), ComposeError> {
        let distributions = self.linked_nodes(term::DCAT_DISTRIBUTION);
        let licence = match &patch.licence {
            Some(typed) => non_empty(Some(typed)).map(licence_iri).transpose()?.map(Object::Iri),
            // The dataset's files keep their licence when its last link is removed.
            None if distributions.is_empty() && earlier_licence.is_some() => earlier_licence,
            None => return Ok(()),
        };

        let has_own_licence = !self.values(&self.entry, term::DCTERMS_LICENSE).is_empty();
        for distribution in &distributions {
            self.set_on(distribution, term::DCTERMS_LICENSE, licence.clone());
        }
        if distributions.is_empty() || has_own_licence {
            self.set(term::DCTERMS_LICENSE, licence);
        }
        Ok(())
    }

    /// Returns the licence of the entry and its distributions, if they have exactly one.
    fn common_licence(&self, distributions: &[Node]) -> Option<Object> {
        let nodes = distributions.iter().chain([&self.entry]);
        let mut licences = nodes.flat_map(|node| self.values(node, term::DCTERMS_LICENSE));
        let first = licences.next()?;
        licences.all(|other| other == first).then_some(first)
    }

    /// Returns a distribution, and a description that has nothing else.
    fn compose_distribution(
        &self,
        new: &NewDistribution,
    ) -> Result<(Node, Description), ComposeError> {
        let mut stated = Composer { triples: Vec::new(), iri: self.graph.iri.clone() };
        let node = stated.add_distribution(&self.entry, new, None)?;
        Ok((node, Description::new(&stated.iri, stated.triples)?))
    }

    /// Keeps the earlier distributions that `new` describes. Returns whether there are any.
    fn keep_distributions(
        &mut self,
        new: &NewDistribution,
        earlier: &[Node],
        is_addition: bool,
    ) -> Result<bool, ComposeError> {
        let (node, stated) = self.compose_distribution(new)?;
        let before = self.before;
        let titles = stated.objects(&node, term::DCTERMS_TITLE);
        // A replacement may be meant to correct the spelling of a format.
        let comparable_formats = if is_addition { format_keys } else { formats_of };
        let is_described = |old: &&Node| {
            urls_of(before, old) == urls_of(&stated, &node)
                && comparable_formats(before, old) == comparable_formats(&stated, &node)
                && (titles.is_empty() || before.objects(old, term::DCTERMS_TITLE) == titles)
        };
        let described: Vec<&Node> = earlier.iter().filter(is_described).collect();

        for old in &described {
            self.graph.add(&self.entry, term::DCAT_DISTRIBUTION, object_of(old));
        }
        Ok(!described.is_empty())
    }

    /// Adds a distribution, with the further properties of the earlier one that had its URL.
    fn add_distribution(
        &mut self,
        new: &NewDistribution,
        earlier: &[Node],
    ) -> Result<Node, ComposeError> {
        let (node, stated) = self.compose_distribution(new)?;
        self.graph.triples.retain(|(subject, ..)| *subject != node);
        self.graph.triples.extend(stated.owned_triples());

        let before = self.before;
        let urls = urls_of(&stated, &node);
        let has_same_data = |old: &Node| urls_of(before, old).first() == urls.first();
        let has_same_format = |old: &Node| format_keys(before, old) == format_keys(&stated, &node);

        // The new distribution inherits from the most similar earlier one that shares a URL with
        // it.
        let predecessor = earlier
            .iter()
            .filter(|old| urls_of(before, old).iter().any(|url| urls.contains(url)))
            .max_by_key(|old| (has_same_data(old), has_same_format(old)));
        let Some(old) = predecessor.and_then(|old| before.subject(old)) else { return Ok(node) };
        for property in &old.properties {
            let is_kept = match &*property.predicate {
                term::DCAT_DOWNLOAD_URL | term::DCTERMS_FORMAT => false,
                // Access rights are always kept, so that replacing a distribution cannot open it.
                term::DCTERMS_ACCESS_RIGHTS => true,
                term::DCAT_MEDIA_TYPE => has_same_data(&old.name) && has_same_format(&old.name),
                other => has_same_data(&old.name) && stated.objects(&node, other).is_empty(),
            };
            if is_kept {
                self.set_on(&node, &property.predicate, property.objects.to_vec());
            }
        }
        Ok(node)
    }
}

/// Returns the URLs of a distribution, with the download URL first.
pub(super) fn urls_of<'d>(description: &'d Description, distribution: &Node) -> Vec<&'d str> {
    let properties = [term::DCAT_DOWNLOAD_URL, term::DCAT_ACCESS_URL].into_iter();
    let urls = properties.flat_map(|property| description.objects(distribution, property));
    urls.filter_map(Object::text).collect()
}

/// Returns the formats of a distribution, written as a field with the same text would give them.
fn formats_of(description: &Description, distribution: &Node) -> Vec<Object> {
    let formats = description.objects(distribution, term::DCTERMS_FORMAT).iter();
    formats.filter_map(Object::text).map(super::values::format).collect()
}

/// Returns the formats of a distribution, with one value for all spellings of a known format.
fn format_keys(description: &Description, distribution: &Node) -> Vec<Object> {
    let key = |format: Object| {
        format.text().and_then(vocabulary::format_key).map_or(format, Object::plain)
    };
    formats_of(description, distribution).into_iter().map(key).collect()
}

/// Gives each changed text without a language that of the value which it replaces.
fn with_default_language(changed: &[Text], values: &[Object]) -> Vec<Text> {
    let stated_language = |text: &Text| non_empty(text.language.as_deref()).map(str::to_lowercase);
    let has_text_in = |language: &String| {
        let mut written = changed.iter().filter(|text| non_empty(Some(&text.text)).is_some());
        written.any(|text| stated_language(text).as_ref() == Some(language))
    };
    // A text without a language is not in one for which the change has another text.
    let default_language = main_language(values).filter(|language| !has_text_in(language));

    let with_language = |text: &Text| Text {
        text: text.text.clone(),
        language: stated_language(text).or_else(|| default_language.clone()),
    };
    changed.iter().map(with_language).collect()
}

/// Removes the values in the languages of the changed texts.
fn remove_replaced_translations(values: &mut Vec<Object>, changed: &[Text]) {
    let original_values = values.clone();
    for text in changed {
        let language = text.language.as_deref();
        let is_removal = non_empty(Some(&text.text)).is_none();
        let has_exact_tag = original_values.iter().any(|old| tag_of(old) == language);

        // `en` replaces `en-gb`, unless the dataset has both. A removal names its tag exactly.
        if is_removal || has_exact_tag {
            values.retain(|old| tag_of(old) != language);
        } else {
            values.retain(|old| base_language(tag_of(old)) != base_language(language));
        }
    }
}

/// Returns the language of the text that one without a language replaces: the only one, or Swedish.
fn main_language(values: &[Object]) -> Option<String> {
    let mut languages = values.iter().filter_map(tag_of);
    languages
        .find(|language| values.len() == 1 || base_language(Some(language)) == "sv")
        .map(str::to_owned)
}

/// Returns a language tag without its region. A text without a language is normally Swedish.
fn base_language(tag: Option<&str>) -> &str {
    tag.and_then(|tag| tag.split('-').next()).unwrap_or("sv")
}

fn frequency_iri(typed: &str) -> Result<String, ComposeError> {
    vocabulary::frequency_iri(typed)
        .ok_or_else(|| invalid("frequency", typed, "a frequency such as daily, monthly or annual"))
}

fn access_rights_iri(typed: &str) -> Result<String, ComposeError> {
    vocabulary::access_right_iri(typed)
        .ok_or_else(|| invalid("access_rights", typed, "public, restricted or non-public"))
}
