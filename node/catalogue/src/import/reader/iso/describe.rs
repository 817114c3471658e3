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

fn flat(texts: &[Text]) -> impl Iterator<Item = &str> {
    texts.iter().flat_map(|(text, language)| [text.as_str(), language.as_deref().unwrap_or("")])
}

impl Describer<'_> {
    pub(super) fn describe(&mut self, class: &str, parties: &[Party<'_>]) -> Done {
        let record = self.record;
        let node = self.node;
        self.mapping.class(node, class)?;
        self.texts(node, term::DCTERMS_TITLE, &record.texts_at(record.about, "citation/*/title"))?;
        self.texts(node, term::DCTERMS_DESCRIPTION, &record.texts_at(record.about, "abstract"))?;

        self.identifiers()?;
        self.agents(parties)?;
        self.contacts(parties)?;
        self.subjects()?;
        self.dates()?;
        self.boxes()?;
        self.periods()?;
        self.codes()?;
        self.lineage()?;

        let (links, invalid) = online::links(record);
        for value in invalid {
            self.warn(&warnings::INVALID_VALUE, value);
        }
        let page = links
            .iter()
            .find(|link| link.is_information && link.format.as_deref() == Some("text/html"));
        self.optional(term::DCAT_LANDING_PAGE, page.map(|link| link.url.clone()))?;

        let terms = self.terms()?;
        self.access(terms.licence.is_some())?;
        if class == term::DCAT_DATA_SERVICE {
            self.endpoints(&links)?;
        } else if !links.is_empty() {
            return links.iter().try_for_each(|link| self.distribution(link, &terms));
        }
        self.apply(node, &terms)
    }

    fn warn(&mut self, kind: &'static NoticeKind, detail: &str) {
        self.mapping.builder.annotations.notice(Notice::new(kind, self.label).with(detail));
    }

    fn texts(&mut self, subject: TermId, property: &str, texts: &[Text]) -> Done {
        for (text, language) in texts {
            let object = self.mapping.builder.in_language(text, language.as_deref());
            self.mapping.add(subject, property, object)?;
        }
        Ok(())
    }

    fn optional(&mut self, property: &str, iri: Option<String>) -> Done {
        iri.map_or(Ok(()), |iri| self.mapping.add_iri(self.node, property, &iri))
    }

    fn identifiers(&mut self) -> Done {
        if let Some(identifier) = record::identifier(self.record.root) {
            self.mapping.add_text(self.node, term::DCTERMS_IDENTIFIER, identifier)?;
        }
        for code in self.record.about.values_at("citation/*/identifier/*/code") {
            let property = format!("{ADMS}identifier");
            let class = format!("{ADMS}Identifier");
            let other = self.mapping.nested(self.node, &property, &class, None)?;
            self.mapping.add_text(other, "http://www.w3.org/2004/02/skos/core#notation", code)?;
        }
        Ok(())
    }

    fn agent(&mut self, subject: TermId, property: &str, party: &Party<'_>) -> Done {
        let registered = party.anchor.filter(|iri| iri.contains("/organisation/"));
        let iri = registered.and_then(web_address);
        let iri = iri.unwrap_or_else(|| content_iri("organisation", flat(&party.name)));
        let agent = self.mapping.nested(subject, property, term::FOAF_ORGANIZATION, Some(&iri))?;
        self.mapping.class(agent, term::FOAF_AGENT)?;
        self.texts(agent, term::FOAF_NAME, &party.name)
    }

    fn agents(&mut self, parties: &[Party<'_>]) -> Done {
        if let Some((first, others)) = record::owners(parties).split_first() {
            self.agent(self.node, term::DCTERMS_PUBLISHER, first)?;
            if !first.has_role("owner") {
                self.warn(&warnings::NO_OWNER, first.role);
            }
            for other in others.iter().filter(|other| other.name != first.name) {
                self.agent(self.node, &format!("{DCTERMS}rightsHolder"), other)?;
            }
        }
        for party in parties.iter().filter(|party| !party.is_for_metadata) {
            if party.has_role("originator") {
                self.agent(self.node, term::DCTERMS_CREATOR, party)?;
            } else if let Some(role) = ATTRIBUTED.iter().find(|role| party.has_role(role)) {
                let property = format!("{PROV}qualifiedAttribution");
                let class = format!("{PROV}Attribution");
                let attribution = self.mapping.nested(self.node, &property, &class, None)?;
                let role = format!("{CODE_LISTS}ResponsiblePartyRole/{role}");
                self.mapping.add_iri(attribution, "http://www.w3.org/ns/dcat#hadRole", &role)?;
                self.agent(attribution, &format!("{PROV}agent"), party)?;
            }
        }
        Ok(())
    }

    /// Adds the points of contact, or else the owners, or else the other parties. DCAT-AP-SE
    /// requires an email address.
    fn contacts(&mut self, parties: &[Party<'_>]) -> Done {
        let rank = |party: &Party<'_>| {
            (party.is_for_metadata, !party.has_role("pointOfContact"), !party.has_role("owner"))
        };
        let reachable = || parties.iter().filter_map(|party| Some((party, party.email?)));
        let best = reachable().map(|(party, _)| rank(party)).min();
        for (party, email) in reachable().filter(|(party, _)| Some(rank(party)) == best) {
            let name = party.name.first().map_or("", |(name, _)| name.as_str());
            // The `(0)` in `+46 (0)8` is not dialled after a country code.
            let number = party.telephone.unwrap_or_default().replace("(0)", "");
            let number: String = number.chars().filter(|c| !" -.()".contains(*c)).collect();
            let iri = content_iri("contact", [name, email, &number]);
            let property = term::DCAT_CONTACT_POINT;
            let class = term::VCARD_ORGANIZATION;
            let contact = self.mapping.nested(self.node, property, class, Some(&iri))?;
            self.mapping.add_text(contact, term::VCARD_FN, name)?;
            self.mapping.add_iri(contact, term::VCARD_HAS_EMAIL, &format!("mailto:{email}"))?;
            if number.parse::<u64>().is_ok() {
                let property = term::VCARD_HAS_TELEPHONE;
                let class = term::VCARD_VOICE;
                let voice =
                    self.mapping.nested(contact, property, class, Some(&format!("{iri}:voice")))?;
                self.mapping.add_iri(voice, term::VCARD_HAS_VALUE, &format!("tel:{number}"))?;
            }
        }
        Ok(())
    }

    /// Adds the keywords, themes and categories of high-value data.
    fn subjects(&mut self) -> Done {
        let record = self.record;
        let subject = format!("{DCTERMS}subject");
        let mut stated = Vec::new();
        let mut aligned = Vec::new();
        let mut topical = Vec::new();

        for group in record.about.all("descriptiveKeywords/*") {
            let thesaurus = group.value_at("thesaurusName/*/title").unwrap_or_default();
            if thesaurus.eq_ignore_ascii_case("initiativ") {
                // typos: svenska
                continue;
            }
            for keyword in group.all("keyword") {
                self.texts(self.node, term::DCAT_KEYWORD, &record.texts(keyword))?;
                let Some(iri) = keyword.anchor().and_then(web_address) else { continue };
                let european = iri.split_once("://data.europa.eu/").map_or("", |(_, path)| path);
                if let Some(code) = european.strip_prefix("bna/") {
                    self.optional(term::DCATAP_HVD_CATEGORY, vocabulary::high_value_iri(code))?;
                } else if european.starts_with("eli/") {
                    let act = format!("http://data.europa.eu/{european}");
                    self.optional(term::DCATAP_APPLICABLE_LEGISLATION, Some(act))?;
                } else if let Some(theme) = vocabulary::theme(&iri) {
                    stated.push(theme.code);
                } else {
                    aligned.extend(codes::theme_of_inspire(&iri));
                    self.optional(&subject, Some(iri))?;
                }
            }
        }

        for topic in record.about.values_at("topicCategory") {
            let Some(theme) = codes::theme_of_topic(topic) else { continue };
            topical.push(theme);
            self.optional(&subject, Some(format!("{CODE_LISTS}TopicCategory/{topic}")))?;
        }

        let themes = [stated, aligned, topical].into_iter().find(|themes| !themes.is_empty());
        for theme in themes.unwrap_or_default() {
            self.optional(term::DCAT_THEME, vocabulary::theme_iri(theme))?;
        }
        Ok(())
    }

    /// Returns a date, and reports a value that is not one.
    fn date(&mut self, value: &str) -> Option<String> {
        let date = record::date(value);
        if date.is_none() {
            self.warn(&warnings::INVALID_VALUE, value);
        }
        date
    }

    fn dates(&mut self) -> Done {
        let record = self.record;
        for value in record.about.values_at("citation/*/date/*/date") {
            self.date(value);
        }
        let kinds = ["publication", "creation", "revision"];
        let issued = kinds.iter().find_map(|kind| record.dates(kind).pop_first());
        let modified =
            record.dates("revision").pop_last().max(record.dates("lastUpdate").pop_last());
        for (property, date) in [(term::DCTERMS_ISSUED, issued), (term::DCTERMS_MODIFIED, modified)]
        {
            if let Some(date) = date {
                self.mapping.written(self.node, property, ValueType::Date, &date)?;
            }
        }
        Ok(())
    }

    fn boxes(&mut self) -> Done {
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
            let place = self.mapping.nested(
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

    fn periods(&mut self) -> Done {
        let mut periods = BTreeSet::new();
        for time in self.record.about.all("extent/*/temporalElement/*/extent/*") {
            let start =
                time.value_at("beginPosition|begin|timePosition").and_then(|text| self.date(text));
            let end =
                time.value_at("endPosition|end|timePosition").and_then(|text| self.date(text));
            if start.is_some() || end.is_some() {
                periods.insert((start, end));
            }
        }
        for (start, end) in periods {
            self.mapping.period(self.node, start.as_deref(), end.as_deref())?;
        }
        Ok(())
    }

    /// Adds the properties whose values come from code lists, and the specifications.
    fn codes(&mut self) -> Done {
        let Record { root, about, .. } = self.record;
        let frequency = about.value_at("resourceMaintenance/*/maintenanceAndUpdateFrequency");
        let frequency = frequency.and_then(codes::frequency).and_then(vocabulary::frequency_iri);
        self.optional(term::DCTERMS_ACCRUAL_PERIODICITY, frequency)?;

        let locales = about.values_at("defaultLocale|otherLocale/*/language");
        for value in about.values_at("language").into_iter().chain(locales) {
            let language = vocabulary::language(&record::language_code(value));
            self.optional(
                term::DCTERMS_LANGUAGE,
                language.map(|concept| format!("{LANGUAGE}{}", concept.code)),
            )?;
        }

        for system in root.all("referenceSystemInfo/*/referenceSystemIdentifier/*") {
            let anchor = system.all("code").into_iter().find_map(Element::anchor);
            let mut values = anchor.into_iter().chain(system.value_at("code"));
            let space = system.value_at("codeSpace");
            let iri = values.find_map(|code| codes::reference_system(code, space));
            self.optional(term::DCTERMS_CONFORMS_TO, iri)?;
        }

        for result in root.all("dataQualityInfo/*/report/*/result/*") {
            if matches!(result.value_at("pass"), Some("true" | "1")) {
                let anchor =
                    result.all("specification/*/title").into_iter().find_map(Element::anchor);
                self.optional(term::DCTERMS_CONFORMS_TO, anchor.and_then(web_address))?;
            }
        }
        Ok(())
    }

    /// Adds the access rights, and any status that may mean that the data are not published.
    fn access(&mut self, has_licence: bool) -> Done {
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
                let statement = self.mapping.nested(self.node, property, &class, None)?;
                return self.mapping.add_text(statement, term::RDFS_LABEL, &text);
            }
        };
        self.optional(term::DCTERMS_ACCESS_RIGHTS, vocabulary::access_right_iri(code))
    }

    fn lineage(&mut self) -> Done {
        let record = self.record;
        let mut texts = record.texts_at(record.root, "dataQualityInfo/*/lineage/*/statement");
        texts.extend(record.texts_at(record.root, "resourceLineage/*/statement"));
        if texts.is_empty() {
            return Ok(());
        }
        let property = format!("{DCTERMS}provenance");
        let class = format!("{DCTERMS}ProvenanceStatement");
        let statement = self.mapping.nested(self.node, &property, &class, None)?;
        self.texts(statement, term::DCTERMS_DESCRIPTION, &texts)
    }

    fn terms(&mut self) -> Result<Terms, ParseError> {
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
        let rights = self.mapping.node(Some(&content_iri("rights", flat(&wording))));
        self.mapping.class(rights, &format!("{DCTERMS}RightsStatement"))?;
        self.texts(rights, term::RDFS_LABEL, &wording)?;
        Ok(Terms { licence, rights: Some(rights) })
    }

    fn apply(&mut self, subject: TermId, terms: &Terms) -> Done {
        for (property, object) in
            [(term::DCTERMS_LICENSE, terms.licence), (term::DCTERMS_RIGHTS, terms.rights)]
        {
            if let Some(object) = object {
                self.mapping.add(subject, property, object)?;
            }
        }
        Ok(())
    }

    fn distribution(&mut self, link: &Link, terms: &Terms) -> Done {
        let key = [self.label, &link.url, link.format.as_deref().unwrap_or_default()];
        let iri = content_iri("distribution", key.into_iter().chain(flat(&link.title)));
        // Records without identifiers may have the same title, and must not share distributions.
        let iri = record::identifier(self.record.root).map(|_| iri.as_str());
        let property = term::DCAT_DISTRIBUTION;
        let class = term::DCAT_CLASS_DISTRIBUTION;
        let node = self.mapping.nested(self.node, property, class, iri)?;

        self.mapping.add_iri(node, term::DCAT_ACCESS_URL, &link.url)?;
        if link.is_file {
            self.mapping.add_iri(node, term::DCAT_DOWNLOAD_URL, &link.url)?;
        }
        if let Some(format) = &link.format {
            self.mapping.add_text(node, term::DCTERMS_FORMAT, format)?;
        }
        self.texts(node, term::DCTERMS_TITLE, &link.title)?;
        self.texts(node, term::DCTERMS_DESCRIPTION, &link.description)?;
        self.apply(node, terms)
    }

    /// Adds a service's URLs. Its online resources are preferred to the URLs of its operations.
    fn endpoints(&mut self, links: &[Link]) -> Done {
        let operations = self.record.about.values_at("containsOperations/*/connectPoint/*/linkage");
        let urls = |is_information: bool| -> Vec<String> {
            let chosen = links.iter().filter(|link| link.is_information == is_information);
            chosen.map(|link| link.url.clone()).collect()
        };
        let candidates =
            [urls(false), operations.into_iter().filter_map(web_address).collect(), urls(true)];
        let endpoints = candidates.into_iter().find(|urls| !urls.is_empty());
        for url in endpoints.unwrap_or_default() {
            if url.to_lowercase().contains("getcapabilities") {
                self.mapping.add_iri(self.node, term::DCAT_ENDPOINT_DESCRIPTION, &url)?;
            }
            self.mapping.add_iri(self.node, term::DCAT_ENDPOINT_URL, &url)?;
        }
        urls(true).into_iter().try_for_each(|url| self.optional(term::FOAF_PAGE, Some(url)))
    }
}

/// Returns the WKT of a box given as west, south, east and north, if these are degrees, and
/// whether opposite sides had to be swapped. A box that crosses the antimeridian is split there.
fn polygon(sides: [&str; 4]) -> Option<(String, bool)> {
    let [west, south, east, north] = sides.map(|side| side.replace(',', ".").parse::<f64>().ok());
    let within = |side: Option<f64>, limit: f64| side.filter(|degrees| degrees.abs() <= limit);
    let west = within(west, 180.0)?;
    let east = within(east, 180.0)?;
    let south = within(south, 90.0)?;
    let north = within(north, 90.0)?;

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
