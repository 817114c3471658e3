//! Writes the DCAT description of one ISO record.
//!
//! Organisations, contacts and distributions get IRIs that are hashes of their content. Records
//! therefore share equal ones, and no record can change the description of another.

use std::collections::BTreeSet;

use dela_protocol::dcat::term;

use super::super::fields::{DCTERMS, Done, Mapping, ValueType, WKT};
use super::access::{self, Access};
use super::online::{self, Link};
use super::record::{self, Party, Record, Text};
use super::xml::Element;
use super::{codes, terms, warnings, web_address};
use crate::rdf::namespace::LANGUAGE;
use crate::rdf::{Notice, NoticeKind, ParseError, TermId};
use crate::vocabulary;
use crate::vocabulary::marks::Mark;

const ADMS: &str = "http://www.w3.org/ns/adms#";
const PROV: &str = "http://www.w3.org/ns/prov#";
const CODE_LISTS: &str = "http://inspire.ec.europa.eu/metadata-codelist/";

/// The roles that become attributions.
const ATTRIBUTED: [&str; 8] = [
    "publisher",
    "user",
    "distributor",
    "custodian",
    "resourceProvider",
    "principalInvestigator",
    "author",
    "processor",
];

/// Writes the description of one record.
pub(super) struct Describer<'a> {
    pub(super) mapping: &'a mut Mapping,
    pub(super) record: &'a Record<'a>,
    pub(super) node: TermId,
    /// The record's identifier, or else its title.
    pub(super) label: &'a str,
}

/// The terms of use that each distribution repeats.
struct Terms {
    licence: Option<TermId>,
    rights: Option<TermId>,
}

/// Returns an IRI that depends only on these values.
fn content_iri<'a>(kind: &str, values: impl IntoIterator<Item = &'a str>) -> String {
    let mut hasher = blake3::Hasher::new();
    for value in values {
        hasher.update(value.as_bytes()).update(b"\0");
    }
    let hash = hasher.finalize().to_hex();
    format!("urn:dela:{kind}:{}", hash.get(..32).unwrap_or_default())
}

fn texts_and_languages(texts: &[Text]) -> impl Iterator<Item = &str> {
    texts.iter().flat_map(|(text, language)| [text.as_str(), language.as_deref().unwrap_or("")])
}

impl Describer<'_> {
    pub(super) fn describe(&mut self, class: &str, parties: &[Party<'_>]) -> Done {
        let record = self.record;
        let node = self.node;
        self.mapping.add_class(node, class)?;
        self.add_texts(
            node,
            term::DCTERMS_TITLE,
            &record.texts_at(record.about, "citation/*/title"),
        )?;
        self.add_texts(
            node,
            term::DCTERMS_DESCRIPTION,
            &record.texts_at(record.about, "abstract"),
        )?;

        self.add_identifiers()?;
        self.add_agents(parties)?;
        self.add_contacts(parties)?;
        self.add_subjects()?;
        self.add_dates()?;
        self.add_bounding_boxes()?;
        self.add_periods()?;
        self.add_coded_values()?;
        self.add_lineage()?;

        let (links, invalid) = online::links(record);
        for value in invalid {
            self.warn(&warnings::INVALID_VALUE, value);
        }
        let page = links
            .iter()
            .find(|link| link.is_information && link.format.as_deref() == Some("text/html"));
        self.add_optional_iri(term::DCAT_LANDING_PAGE, page.map(|link| link.url.clone()))?;

        let terms = self.terms_of_use()?;
        self.add_access_rights(terms.licence.is_some())?;
        if class == term::DCAT_DATA_SERVICE {
            self.add_endpoints(&links)?;
        } else if !links.is_empty() {
            return links.iter().try_for_each(|link| self.add_distribution(link, &terms));
        }
        self.add_terms_of_use(node, &terms)
    }

    fn warn(&mut self, kind: &'static NoticeKind, detail: &str) {
        self.mapping.builder.annotations.notice(Notice::new(kind, self.label).with(detail));
    }

    fn add_texts(&mut self, subject: TermId, property: &str, texts: &[Text]) -> Done {
        for (text, language) in texts {
            let object = self.mapping.builder.in_language(text, language.as_deref());
            self.mapping.add(subject, property, object)?;
        }
        Ok(())
    }

    fn add_optional_iri(&mut self, property: &str, iri: Option<String>) -> Done {
        iri.map_or(Ok(()), |iri| self.mapping.add_iri(self.node, property, &iri))
    }

    fn add_identifiers(&mut self) -> Done {
        if let Some(identifier) = record::identifier(self.record.root) {
            self.mapping.add_text(self.node, term::DCTERMS_IDENTIFIER, identifier)?;
        }
        for code in self.record.about.values_at("citation/*/identifier/*/code") {
            let property = format!("{ADMS}identifier");
            let class = format!("{ADMS}Identifier");
            let other = self.mapping.add_nested(self.node, &property, &class, None)?;
            self.mapping.add_text(other, "http://www.w3.org/2004/02/skos/core#notation", code)?;
        }
        Ok(())
    }

    fn add_agent(&mut self, subject: TermId, property: &str, party: &Party<'_>) -> Done {
        let registered = party.anchor.filter(|iri| iri.contains("/organisation/"));
        let iri = registered.and_then(web_address);
        let iri =
            iri.unwrap_or_else(|| content_iri("organisation", texts_and_languages(&party.name)));
        let agent =
            self.mapping.add_nested(subject, property, term::FOAF_ORGANIZATION, Some(&iri))?;
        self.mapping.add_class(agent, term::FOAF_AGENT)?;
        self.add_texts(agent, term::FOAF_NAME, &party.name)
    }

    fn add_agents(&mut self, parties: &[Party<'_>]) -> Done {
        if let Some((first, others)) = record::owners(parties).split_first() {
            self.add_agent(self.node, term::DCTERMS_PUBLISHER, first)?;
            if !first.has_role("owner") {
                self.warn(&warnings::NO_OWNER, first.role);
            }
            for other in others.iter().filter(|other| other.name != first.name) {
                self.add_agent(self.node, &format!("{DCTERMS}rightsHolder"), other)?;
            }
        }
        for party in parties.iter().filter(|party| !party.is_for_metadata) {
            if party.has_role("originator") {
                self.add_agent(self.node, term::DCTERMS_CREATOR, party)?;
            } else if let Some(role) = ATTRIBUTED.iter().find(|role| party.has_role(role)) {
                let property = format!("{PROV}qualifiedAttribution");
                let class = format!("{PROV}Attribution");
                let attribution = self.mapping.add_nested(self.node, &property, &class, None)?;
                let role = format!("{CODE_LISTS}ResponsiblePartyRole/{role}");
                self.mapping.add_iri(attribution, "http://www.w3.org/ns/dcat#hadRole", &role)?;
                self.add_agent(attribution, &format!("{PROV}agent"), party)?;
            }
        }
        Ok(())
    }

    /// Adds the points of contact, or else the owners, or else the other parties. DCAT-AP-SE
    /// requires an email address.
    fn add_contacts(&mut self, parties: &[Party<'_>]) -> Done {
        // The lowest rank wins: a party for the resource, then a point of contact, then an owner.
        let rank = |party: &Party<'_>| {
            (party.is_for_metadata, !party.has_role("pointOfContact"), !party.has_role("owner"))
        };
        let with_email = || parties.iter().filter_map(|party| Some((party, party.email?)));
        let best_rank = with_email().map(|(party, _)| rank(party)).min();
        for (party, email) in with_email().filter(|(party, _)| Some(rank(party)) == best_rank) {
            let name = party.name.first().map_or("", |(name, _)| name.as_str());
            // The `(0)` in `+46 (0)8` is not dialled after a country code.
            let number = party.telephone.unwrap_or_default().replace("(0)", "");
            let number: String = number.chars().filter(|c| !" -.()".contains(*c)).collect();
            let iri = content_iri("contact", [name, email, &number]);
            let property = term::DCAT_CONTACT_POINT;
            let class = term::VCARD_ORGANIZATION;
            let contact = self.mapping.add_nested(self.node, property, class, Some(&iri))?;
            self.mapping.add_text(contact, term::VCARD_FN, name)?;
            self.mapping.add_iri(contact, term::VCARD_HAS_EMAIL, &format!("mailto:{email}"))?;
            if number.parse::<u64>().is_ok() {
                let property = term::VCARD_HAS_TELEPHONE;
                let class = term::VCARD_VOICE;
                let voice = self.mapping.add_nested(
                    contact,
                    property,
                    class,
                    Some(&format!("{iri}:voice")),
                )?;
                self.mapping.add_iri(voice, term::VCARD_HAS_VALUE, &format!("tel:{number}"))?;
            }
        }
        Ok(())
    }

    /// Adds the keywords, themes and categories of high-value data.
    fn add_subjects(&mut self) -> Done {
        let record = self.record;
        let subject_property = format!("{DCTERMS}subject");
        let mut stated_themes = Vec::new();
        let mut inspire_themes = Vec::new();
        let mut topic_themes = Vec::new();

        for group in record.about.all("descriptiveKeywords/*") {
            let thesaurus = group.value_at("thesaurusName/*/title").unwrap_or_default();
            if thesaurus.eq_ignore_ascii_case("initiativ") {
                // typos: svenska
                continue;
            }
            for keyword in group.all("keyword") {
                self.add_texts(self.node, term::DCAT_KEYWORD, &record.texts(keyword))?;
                let Some(iri) = keyword.anchor().and_then(web_address) else { continue };
                let eu_path = iri.split_once("://data.europa.eu/").map_or("", |(_, path)| path);
                if let Some(code) = eu_path.strip_prefix("bna/") {
                    self.add_optional_iri(
                        term::DCATAP_HVD_CATEGORY,
                        vocabulary::high_value_iri(code),
                    )?;
                } else if eu_path.starts_with("eli/") {
                    let act = format!("http://data.europa.eu/{eu_path}");
                    self.add_optional_iri(term::DCATAP_APPLICABLE_LEGISLATION, Some(act))?;
                } else if let Some(theme) = vocabulary::theme(&iri) {
                    stated_themes.push(theme.code);
                } else {
                    inspire_themes.extend(codes::theme_of_inspire(&iri));
                    self.add_optional_iri(&subject_property, Some(iri))?;
                }
            }
        }

        for topic in record.about.values_at("topicCategory") {
            let Some(theme) = codes::theme_of_topic(topic) else { continue };
            topic_themes.push(theme);
            self.add_optional_iri(
                &subject_property,
                Some(format!("{CODE_LISTS}TopicCategory/{topic}")),
            )?;
        }

        // Only the most specific source of themes counts.
        let themes = [stated_themes, inspire_themes, topic_themes]
            .into_iter()
            .find(|themes| !themes.is_empty());
        for theme in themes.unwrap_or_default() {
            self.add_optional_iri(term::DCAT_THEME, vocabulary::theme_iri(theme))?;
        }
        Ok(())
    }

    /// Returns a date, and reports a value that is not one.
    fn checked_date(&mut self, value: &str) -> Option<String> {
        let date = record::date(value);
        if date.is_none() {
            self.warn(&warnings::INVALID_VALUE, value);
        }
        date
    }

    fn add_dates(&mut self) -> Done {
        let record = self.record;
        // This only warns about the invalid dates.
        for value in record.about.values_at("citation/*/date/*/date") {
            self.checked_date(value);
        }
        let kinds = ["publication", "creation", "revision"];
        let issued = kinds.iter().find_map(|kind| record.dates(kind).pop_first());
        let modified =
            record.dates("revision").pop_last().max(record.dates("lastUpdate").pop_last());
        for (property, date) in [(term::DCTERMS_ISSUED, issued), (term::DCTERMS_MODIFIED, modified)]
        {
            if let Some(date) = date {
                self.mapping.add_typed(self.node, property, ValueType::Date, &date)?;
            }
        }
        Ok(())
    }

    fn add_bounding_boxes(&mut self) -> Done {
        let mut polygons = BTreeSet::new();
        for area in self.record.about.all("extent/*/geographicElement/EX_GeographicBoundingBox") {
            // A false `extentTypeCode` marks an area that the data does not cover.
            let is_excluded = matches!(area.value_at("extentTypeCode"), Some("false" | "0"));
            let sides = [
                "westBoundLongitude",
                "southBoundLatitude",
                "eastBoundLongitude",
                "northBoundLatitude",
            ]
            .map(|side| area.value_at(side).unwrap_or_default());
            if is_excluded || sides.iter().all(|side| side.is_empty()) {
                continue;
            }

            if let Some((polygon, is_swapped)) = polygon(sides) {
                if is_swapped {
                    self.warn(&warnings::SWAPPED_SIDES, &sides.join(" "));
                }
                polygons.insert(polygon);
            } else {
                self.warn(&warnings::INVALID_VALUE, &sides.join(" "));
            }
        }

        for polygon in polygons {
            let place = self.mapping.add_nested(
                self.node,
                term::DCTERMS_SPATIAL,
                term::DCTERMS_LOCATION,
                None,
            )?;
            let polygon = self.mapping.builder.typed(polygon, WKT);
            self.mapping.add(place, term::DCAT_BBOX, polygon)?;
        }
        Ok(())
    }

    fn add_periods(&mut self) -> Done {
        let mut periods = BTreeSet::new();
        for time in self.record.about.all("extent/*/temporalElement/*/extent/*") {
            let start = time
                .value_at("beginPosition|begin|timePosition")
                .and_then(|text| self.checked_date(text));
            let end = time
                .value_at("endPosition|end|timePosition")
                .and_then(|text| self.checked_date(text));
            if start.is_some() || end.is_some() {
                periods.insert((start, end));
            }
        }
        for (start, end) in periods {
            self.mapping.add_period(self.node, start.as_deref(), end.as_deref())?;
        }
        Ok(())
    }

    /// Adds the properties whose values come from code lists, and the specifications.
    fn add_coded_values(&mut self) -> Done {
        let Record { root, about, .. } = self.record;
        let frequency = about.value_at("resourceMaintenance/*/maintenanceAndUpdateFrequency");
        let frequency = frequency.and_then(codes::frequency).and_then(vocabulary::frequency_iri);
        self.add_optional_iri(term::DCTERMS_ACCRUAL_PERIODICITY, frequency)?;

        let locales = about.values_at("defaultLocale|otherLocale/*/language");
        for value in about.values_at("language").into_iter().chain(locales) {
            let language = vocabulary::language(&record::language_code(value));
            self.add_optional_iri(
                term::DCTERMS_LANGUAGE,
                language.map(|concept| format!("{LANGUAGE}{}", concept.code)),
            )?;
        }

        for system in root.all("referenceSystemInfo/*/referenceSystemIdentifier/*") {
            let anchor = system.all("code").into_iter().find_map(Element::anchor);
            let mut values = anchor.into_iter().chain(system.value_at("code"));
            let space = system.value_at("codeSpace");
            let iri = values.find_map(|code| codes::reference_system(code, space));
            self.add_optional_iri(term::DCTERMS_CONFORMS_TO, iri)?;
        }

        for result in root.all("dataQualityInfo/*/report/*/result/*") {
            if matches!(result.value_at("pass"), Some("true" | "1")) {
                let anchor =
                    result.all("specification/*/title").into_iter().find_map(Element::anchor);
                self.add_optional_iri(term::DCTERMS_CONFORMS_TO, anchor.and_then(web_address))?;
            }
        }
        Ok(())
    }

    /// Adds the access rights, and any status that may mean that the data are not published.
    fn add_access_rights(&mut self, has_licence: bool) -> Done {
        for status in self.record.about.values_at("status") {
            if Mark::of_lifecycle(status).holds() {
                self.mapping.add_text(self.node, term::ADMS_STATUS, status)?;
            }
        }
        let code = match access::rights(self.record, has_licence) {
            None => return Ok(()),
            Some(Access::Public) => "PUBLIC",
            Some(Access::Restricted) => "RESTRICTED",
            Some(Access::NonPublic) => "NON_PUBLIC",
            Some(Access::Unclear(text)) => {
                let property = term::DCTERMS_ACCESS_RIGHTS;
                let class = format!("{DCTERMS}RightsStatement");
                let statement = self.mapping.add_nested(self.node, property, &class, None)?;
                return self.mapping.add_text(statement, term::RDFS_LABEL, &text);
            }
        };
        self.add_optional_iri(term::DCTERMS_ACCESS_RIGHTS, vocabulary::access_right_iri(code))
    }

    fn add_lineage(&mut self) -> Done {
        let record = self.record;
        let mut texts = record.texts_at(record.root, "dataQualityInfo/*/lineage/*/statement");
        texts.extend(record.texts_at(record.root, "resourceLineage/*/statement"));
        if texts.is_empty() {
            return Ok(());
        }
        let property = format!("{DCTERMS}provenance");
        let class = format!("{DCTERMS}ProvenanceStatement");
        let statement = self.mapping.add_nested(self.node, &property, &class, None)?;
        self.add_texts(statement, term::DCTERMS_DESCRIPTION, &texts)
    }

    fn terms_of_use(&mut self) -> Result<Terms, ParseError> {
        let mut licences: Vec<String> = terms::licences(self.record).into_iter().collect();
        if licences.len() > 1 {
            self.warn(&warnings::SEVERAL_LICENCES, &licences.join(", "));
            licences.clear();
        }
        let licence = licences.pop().map(|iri| self.mapping.builder.iri(iri));
        let wording = terms::wording(self.record);
        if wording.is_empty() {
            return Ok(Terms { licence, rights: None });
        }
        let rights = self.mapping.node(Some(&content_iri("rights", texts_and_languages(&wording))));
        self.mapping.add_class(rights, &format!("{DCTERMS}RightsStatement"))?;
        self.add_texts(rights, term::RDFS_LABEL, &wording)?;
        Ok(Terms { licence, rights: Some(rights) })
    }

    fn add_terms_of_use(&mut self, subject: TermId, terms: &Terms) -> Done {
        for (property, object) in
            [(term::DCTERMS_LICENSE, terms.licence), (term::DCTERMS_RIGHTS, terms.rights)]
        {
            if let Some(object) = object {
                self.mapping.add(subject, property, object)?;
            }
        }
        Ok(())
    }

    fn add_distribution(&mut self, link: &Link, terms: &Terms) -> Done {
        let key = [self.label, &link.url, link.format.as_deref().unwrap_or_default()];
        let iri =
            content_iri("distribution", key.into_iter().chain(texts_and_languages(&link.title)));
        // Records without identifiers may have the same title, and must not share distributions.
        let iri = record::identifier(self.record.root).map(|_| iri.as_str());
        let property = term::DCAT_DISTRIBUTION;
        let class = term::DCAT_CLASS_DISTRIBUTION;
        let node = self.mapping.add_nested(self.node, property, class, iri)?;

        self.mapping.add_iri(node, term::DCAT_ACCESS_URL, &link.url)?;
        if link.is_file {
            self.mapping.add_iri(node, term::DCAT_DOWNLOAD_URL, &link.url)?;
        }
        if let Some(format) = &link.format {
            self.mapping.add_text(node, term::DCTERMS_FORMAT, format)?;
        }
        self.add_texts(node, term::DCTERMS_TITLE, &link.title)?;
        self.add_texts(node, term::DCTERMS_DESCRIPTION, &link.description)?;
        self.add_terms_of_use(node, terms)
    }

    /// Adds a service's URLs. Its online resources are preferred to the URLs of its operations.
    fn add_endpoints(&mut self, links: &[Link]) -> Done {
        let operations = self.record.about.values_at("containsOperations/*/connectPoint/*/linkage");
        let urls_of = |links: &[&Link]| -> Vec<String> {
            links.iter().map(|link| link.url.clone()).collect()
        };
        let (pages, services): (Vec<&Link>, Vec<&Link>) =
            links.iter().partition(|link| link.is_information);

        // The endpoints come from the first of these that has any.
        let operation_urls = operations.into_iter().filter_map(web_address).collect();
        let candidates = [urls_of(&services), operation_urls, urls_of(&pages)];
        let endpoints = candidates.into_iter().find(|urls| !urls.is_empty());
        for url in endpoints.unwrap_or_default() {
            if url.to_lowercase().contains("getcapabilities") {
                self.mapping.add_iri(self.node, term::DCAT_ENDPOINT_DESCRIPTION, &url)?;
            }
            self.mapping.add_iri(self.node, term::DCAT_ENDPOINT_URL, &url)?;
        }
        urls_of(&pages)
            .into_iter()
            .try_for_each(|url| self.add_optional_iri(term::FOAF_PAGE, Some(url)))
    }
}

/// Returns the WKT of a box given as west, south, east and north, if these are degrees, and
/// whether opposite sides had to be swapped. A box that crosses the antimeridian is split there.
fn polygon(sides: [&str; 4]) -> Option<(String, bool)> {
    let [west, south, east, north] = sides.map(|side| side.replace(',', ".").parse::<f64>().ok());
    let degrees_up_to =
        |side: Option<f64>, limit: f64| side.filter(|degrees| degrees.abs() <= limit);
    let west = degrees_up_to(west, 180.0)?;
    let east = degrees_up_to(east, 180.0)?;
    let south = degrees_up_to(south, 90.0)?;
    let north = degrees_up_to(north, 90.0)?;

    let is_upside_down = south > north;
    let (south, north) = (south.min(north), south.max(north));
    let ring = |west: f64, east: f64| {
        format!("(({west} {north},{east} {north},{east} {south},{west} {south},{west} {north}))")
    };

    // With a larger gap, the box across the antimeridian is the smaller of the two readings.
    if west - east > 180.0 {
        let halves = format!("MULTIPOLYGON({},{})", ring(west, 180.0), ring(-180.0, east));
        return Some((halves, is_upside_down));
    }
    let whole = format!("POLYGON{}", ring(west.min(east), west.max(east)));
    Some((whole, is_upside_down || west > east))
}
