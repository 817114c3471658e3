//! Recognises the URL of a CSW endpoint, and builds the requests to it.

use crate::fetch::Document;
use crate::import::url::Url;

/// The parameter of a source's URL that selects records by owner. It is not sent to the server.
const OWNER_PARAMETER: &str = "dela-owner";

const GMD: &str = "http://www.isotc211.org/2005/gmd";

/// The output schemas that can be read, in order of preference.
const SCHEMAS: [&str; 3] =
    [GMD, "http://standards.iso.org/iso/19115/-3/mdb/2.0", "http://www.w3.org/ns/dcat#"];

/// The parameters that the harvester sets itself, in lower case. All others are kept.
const REPLACED: [&str; 16] = [
    "service",
    "version",
    "acceptversions",
    "acceptformats",
    "sections",
    "updatesequence",
    "request",
    "resulttype",
    "elementsetname",
    "elementname",
    "outputformat",
    "outputschema",
    "typenames",
    "sortby",
    "startposition",
    "maxrecords",
];

/// The last path segments of GeoNetwork's search page, in different versions.
const FRONT_PAGES: [&str; 4] = ["catalog.search", "main.home", "home", "search"];

/// Returns the value of a parameter, whose name may be in any case.
pub(super) fn parameter(address: &str, name: &str) -> Option<String> {
    let mut all = Url::new(address).parameters();
    all.find(|(known, _)| known.eq_ignore_ascii_case(name)).map(|(_, value)| value.into_owned())
}

/// Encodes parameters. A space becomes `%20`, because not every server decodes `+`.
fn with_query<'a>(base: &str, pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> String {
    let query = form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish();
    format!("{base}?{}", query.replace('+', "%20"))
}

/// Returns the URL of a geodata source with a filter for the records of `owner`, in addition to any
/// owners that it has already. An empty name adds nothing.
pub fn with_owner(address: &str, owner: &str) -> String {
    if owner.trim().is_empty() {
        return address.to_owned();
    }
    let (before_fragment, fragment) = address.split_at(address.find('#').unwrap_or(address.len()));
    let added = with_query("", [(OWNER_PARAMETER, owner.trim())]);
    let before_fragment = before_fragment.trim_end_matches(['?', '&']);
    let added = if before_fragment.contains('?') { added.replacen('?', "&", 1) } else { added };
    format!("{before_fragment}{added}{fragment}")
}

/// Returns the URL without its owner filter, and the owners.
pub(super) fn split_owners(address: &str) -> (String, Vec<String>) {
    let owner_parameters =
        Url::new(address).parameters().filter(|(name, _)| name == OWNER_PARAMETER);
    let owners = owner_parameters.map(|(_, owner)| owner.trim().to_owned()).collect();
    let (before_fragment, fragment) = address.split_at(address.find('#').unwrap_or(address.len()));
    let (base, query) = before_fragment.split_once('?').unwrap_or((before_fragment, ""));
    let is_other_pair =
        |pair: &&str| !pair.is_empty() && pair.split('=').next() != Some(OWNER_PARAMETER);
    let other_pairs: Vec<&str> = query.split('&').filter(is_other_pair).collect();
    let separator = if other_pairs.is_empty() { "" } else { "?" };
    (format!("{base}{separator}{}{fragment}", other_pairs.join("&")), owners)
}

/// Returns whether a URL requests something other than the whole catalogue, such as one record.
pub(super) fn is_other_request(address: &str) -> bool {
    let whole = ["GetRecords", "GetCapabilities"];
    parameter(address, "request")
        .is_some_and(|value| !whole.iter().any(|name| value.eq_ignore_ascii_case(name)))
}

/// Returns whether a URL looks like that of a CSW endpoint.
pub(super) fn is_endpoint(address: &str) -> bool {
    let last = Url::new(address).origin_and_segments().and_then(|(_, mut path)| path.pop());
    let last = last.unwrap_or_default().to_lowercase();
    parameter(address, "service").is_some_and(|service| service.eq_ignore_ascii_case("csw"))
        || ["csw", "csw.py", "pycsw"].contains(&last.as_str())
        || (last.starts_with("csw-") && !last.contains('.'))
}

/// Returns whether a URL looks like that of a geodata catalogue, and selects its records neither
/// by owner nor by a constraint.
pub fn is_unfiltered_geodata(address: &str) -> bool {
    (is_endpoint(address) || Url::new(address).base.ends_with("/catalog.search"))
        && !is_other_request(address)
        && !address.contains("#/metadata/")
        && [OWNER_PARAMETER, "constraint"].iter().all(|name| parameter(address, name).is_none())
}

/// Returns the CSW endpoint for a web page that looks like GeoNetwork's front page.
pub(super) fn of_front_page(page: &Document) -> Option<String> {
    let (origin, mut path) = Url::new(&page.address).origin_and_segments()?;
    let mentions = |sign: &[u8]| page.body.windows(sign.len()).any(|window| window == sign);
    let last = path.last().copied().unwrap_or_default();
    let is_in_service_path = path.contains(&"srv");
    let is_search_page =
        last == "catalog.search" || (is_in_service_path && FRONT_PAGES.contains(&last));
    let is_site_root =
        || !is_in_service_path && (last == "geonetwork" || mentions(b"catalog.search"));

    if is_search_page {
        path.pop();
        path.push("csw");
    } else if is_site_root() {
        path.pop_if(|last| last.starts_with("index."));
        path.push("srv/eng/csw");
    } else {
        return None;
    }
    Some(format!("{origin}/{}", path.join("/")))
}

/// Returns the request for one record.
pub(super) fn record(endpoint: &str, id: &str) -> String {
    let fixed = [("service", "CSW"), ("version", "2.0.2"), ("request", "GetRecordById")];
    let chosen = [("ElementSetName", "full"), ("outputSchema", GMD), ("id", id)];
    with_query(endpoint, fixed.into_iter().chain(chosen))
}

/// Returns the output schemas to try, each with its type names. Those that a URL states come first.
fn schemas_and_types<'a>(
    stated_schema: Option<&'a str>,
    stated_types: Option<&'a str>,
) -> Vec<(&'a str, &'a str)> {
    // Dublin Core, the default of CSW, has too little to describe a dataset.
    let stated_schema = stated_schema.filter(|schema| !schema.contains("csw"));
    let other_schemas = SCHEMAS.into_iter().filter(|schema| Some(*schema) != stated_schema);

    let types = stated_types.unwrap_or("csw:Record");
    let mut pairs: Vec<_> =
        stated_schema.into_iter().chain(other_schemas).map(|schema| (schema, types)).collect();
    if stated_types.is_none() {
        pairs.insert(1, (GMD, "gmd:MD_Metadata"));
    }
    pairs
}

/// A `GetRecords` request without its position.
pub(super) struct Query(String);

impl Query {
    /// Returns the ways to request the records, in order of preference. Servers differ in their
    /// schemas and type names, and some cannot sort.
    pub(super) fn candidates(address: &str) -> Vec<Self> {
        let url = Url::new(address);
        let is_kept = |name: &str| !REPLACED.contains(&name.to_lowercase().as_str());
        let kept: Vec<_> = url.parameters().filter(|(name, _)| is_kept(name)).collect();

        let is_filter = parameter(address, "constraint")
            .is_some_and(|constraint| constraint.trim().starts_with('<'));
        let defaults = [
            ("constraintLanguage", if is_filter { "FILTER" } else { "CQL_TEXT" }),
            ("constraint_language_version", "1.1.0"),
            (
                "namespace",
                "xmlns(csw=http://www.opengis.net/cat/csw/2.0.2),\
                 xmlns(gmd=http://www.isotc211.org/2005/gmd),\
                 xmlns(apiso=http://www.opengis.net/cat/csw/apiso/1.0)",
            ),
        ];

        let mut common = vec![
            ("service", "CSW"),
            ("version", "2.0.2"),
            ("request", "GetRecords"),
            ("resultType", "results"),
            ("ElementSetName", "full"),
        ];
        common.extend(kept.iter().map(|(name, value)| (&**name, &**value)));
        common.extend(defaults.into_iter().filter(|(name, _)| parameter(address, name).is_none()));

        let stated_types = parameter(address, "typeNames");
        let stated_schema = parameter(address, "outputSchema");
        let mut queries = Vec::new();
        for (schema, types) in schemas_and_types(stated_schema.as_deref(), stated_types.as_deref())
        {
            // Some servers cannot sort, so each is also tried unsorted.
            for sorting in [Some(("sortBy", "apiso:Identifier:A")), None] {
                let specific =
                    [("outputSchema", schema), ("typeNames", types)].into_iter().chain(sorting);
                queries.push(Self(with_query(url.base, common.iter().copied().chain(specific))));
            }
        }
        queries
    }

    /// Returns the URL of up to `size` records from position `start`, counted from 1.
    pub(super) fn page(&self, start: u64, size: u64) -> String {
        format!("{}&startPosition={start}&maxRecords={size}", self.0)
    }
}
