//! CKAN's `package_search` action: queries, filters, sorting, paging and facets.

use std::collections::BTreeSet;

use dela_catalogue::vocabulary::{self, ckan};
use dela_core::query::{Agency, Index};
use dela_os::clock::now;
use dela_protocol::api::DatasetKind;
use dela_search::LISTED_BY;
use dela_search::{LIMIT_MAX, Refinement, Selection, Term};
use serde_json::{Map, Value, json};

use super::actions::{ActionResult, Context};
use super::area;
use super::arguments::Arguments;
use super::list::PackageList;
use super::package::Package;
use crate::ckan_query::failure::Failure;
use crate::ckan_query::fields;
use crate::ckan_query::fields::{Fields, SORT_DEFAULT};
use crate::request::shown;

/// The default number of packages on a page, as in CKAN.
const ROWS: usize = 10;

/// The default number of values of a facet, as in CKAN, and the maximum.
const FACET_LIMIT: usize = 50;
const FACET_LIMIT_MAX: usize = 10_000;

/// The maximum number of facets in a request, which is more than the supported fields.
const FACET_FIELDS_MAX: usize = 20;

/// Returns whether an entry is a package: a dataset, or a series of them.
pub(super) fn is_package(kind: DatasetKind) -> bool {
    matches!(kind, DatasetKind::Dataset | DatasetKind::DatasetSeries)
}

impl Context<'_> {
    /// Runs `package_search`.
    pub(super) fn package_search(&self, arguments: &Arguments) -> ActionResult {
        let facets = Facets::read(arguments)?;
        let sort = arguments.text("sort")?.filter(|sort| sort != "rank");
        let sort = sort.unwrap_or_else(|| SORT_DEFAULT.to_owned());
        let (selection, refinement) = self.read_search(arguments, &sort, &facets)?;

        let field_names = field_list(arguments)?;
        let wants_all_fields = field_names.is_empty() || field_names.iter().any(|name| name == "*");
        let mut results = PackageList::new();
        let hits = self.index.visit_refined(&selection, &refinement, |entry| {
            let package = self.package(&entry);
            if wants_all_fields {
                results.push(&package)
            } else {
                results.push(&select_fields(&package, &field_names))
            }
        })?;

        let mut counts_by_facet = hits.counts;
        for (term, counts) in selection.counted.iter().zip(&mut counts_by_facet) {
            if *term == Term::Agency {
                self.count_listed_publishers(&selection, &refinement, counts)?;
            }
        }
        let facet_counts = facets.into_ckan_counts(self, counts_by_facet)?;
        Ok(search_result_json(hits.total, results, &sort, &facet_counts))
    }

    /// Translates the arguments that select, sort and page the packages.
    fn read_search(
        &self,
        arguments: &Arguments,
        sort: &str,
        facets: &Facets,
    ) -> Result<(Selection, Refinement), Failure> {
        let mut filters = arguments.texts("fq")?;
        filters.extend(arguments.texts("fq_list")?);
        let q = arguments.text("q")?.unwrap_or_default();

        let mut refinement = Refinement::default();
        let condition = Fields::new(self.index, now()).refined(&q, &filters, &mut refinement)?;
        refinement.areas = area::read(arguments)?;
        refinement.order = fields::parse_sort(sort)?;
        let selection = Selection {
            condition,
            order: Vec::new(),
            offset: arguments.natural_number("start")?.unwrap_or(0),
            limit: arguments.natural_number("rows")?.unwrap_or(ROWS).min(LIMIT_MAX),
            counted: facets.fields.iter().map(|(_, term)| *term).collect(),
        };
        Ok((selection, refinement))
    }
}

fn search_result_json(
    total: u64,
    results: PackageList,
    sort: &str,
    facets: &FacetCounts,
) -> Vec<u8> {
    let mut json = format!("{{\"count\":{total},\"results\":").into_bytes();
    json.extend(results.finish());
    json.push(b',');

    // The other members are appended without their object's opening brace.
    let other_members =
        json!({ "sort": sort, "facets": facets.plain, "search_facets": facets.listed });
    json.extend(other_members.to_string().bytes().skip(1));
    json
}

/// Reads `fl`, whose list may itself contain comma-separated names.
fn field_list(arguments: &Arguments) -> Result<Vec<String>, Failure> {
    let lists = arguments.list("fl")?;
    let names = lists.iter().flat_map(|text| text.split([',', ' ']));
    let names: BTreeSet<&str> = names.filter(|name| !name.is_empty()).collect();
    let is_known =
        |name: &str| name == "*" || Package::FIELDS.split(' ').any(|field| field == name);
    if let Some(unknown) = names.iter().find(|name| !is_known(name)) {
        return Err(Failure::Query(format!(
            "undefined field {} in fl; the supported fields are {}",
            shown(unknown),
            Package::FIELDS.replace(' ', ", ")
        )));
    }
    Ok(names.into_iter().map(str::to_owned).collect())
}

/// Returns only the requested fields of a package.
fn select_fields(package: &Package, wanted: &[String]) -> Value {
    let Ok(Value::Object(mut fields)) = serde_json::to_value(package) else { return Value::Null };
    fields.retain(|name, _| wanted.iter().any(|field| field == name));
    Value::Object(fields)
}

/// Facet counts in CKAN's two forms: a map by name, and a list with display names.
struct FacetCounts {
    plain: Map<String, Value>,
    listed: Map<String, Value>,
}

/// The requested facets.
struct Facets {
    fields: Vec<(String, Term)>,
    limit: usize,
    count_min: u64,
}

fn facet_term(field: &str) -> Result<Term, Failure> {
    match field {
        "organization" | "owner_org" => Ok(Term::Agency),
        "groups" => Ok(Term::Theme),
        "tags" => Ok(Term::Tag),
        "res_format" => Ok(Term::Format),
        "license_id" => Ok(Term::LicenceId),
        other => Err(Failure::Query(format!(
            "undefined field {} in facet.field; the supported fields are organization, groups, \
             tags, res_format, license_id",
            shown(other)
        ))),
    }
}

impl Facets {
    fn read(arguments: &Arguments) -> Result<Self, Failure> {
        let is_enabled = arguments.flag("facet", true)?;
        let names = if is_enabled { arguments.list("facet.field")? } else { Vec::new() };
        if names.len() > FACET_FIELDS_MAX {
            return Err(Failure::Query(format!("more than {FACET_FIELDS_MAX} facets")));
        }

        let mut fields: Vec<(String, Term)> = Vec::new();
        for name in names {
            let term = facet_term(&name)?;
            if !fields.iter().any(|(known, _)| *known == name) {
                fields.push((name, term));
            }
        }

        // A negative limit means no limit.
        let limit = match arguments.text("facet.limit")?.as_deref().map(str::trim) {
            Some(text) if text.starts_with('-') && text.parse::<i64>().is_ok() => FACET_LIMIT_MAX,
            _ => {
                arguments.natural_number("facet.limit")?.unwrap_or(FACET_LIMIT).min(FACET_LIMIT_MAX)
            }
        };
        let count_min = arguments.natural_number("facet.mincount")?.unwrap_or(1);
        Ok(Self { fields, limit, count_min: u64::try_from(count_min).unwrap_or(u64::MAX) })
    }

    /// Converts the counts to CKAN's forms.
    fn into_ckan_counts(
        self,
        context: &Context<'_>,
        counts: Vec<Vec<(String, u64)>>,
    ) -> Result<FacetCounts, Failure> {
        let mut plain = Map::new();
        let mut listed = Map::new();
        for ((field, term), mut counts) in self.fields.into_iter().zip(counts) {
            if self.count_min == 0 {
                // Solr then also lists the values that no hit has.
                context.add_zero_counts(term, &mut counts)?;
            }

            let mut by_name = Map::new();
            let mut items = Vec::new();
            let names_by_id = field == "owner_org";
            let frequent = counts.into_iter().filter(|(_, count)| *count >= self.count_min);
            for (value, count) in frequent.take(self.limit) {
                let (name, label) = context.facet_names(term, &value, names_by_id)?;
                items.push(json!({ "name": name, "display_name": label, "count": count }));
                by_name.insert(name, json!(count));
            }
            listed.insert(field.clone(), json!({ "title": field, "items": items }));
            plain.insert(field, Value::Object(by_name));
        }
        Ok(FacetCounts { plain, listed })
    }
}

impl Context<'_> {
    /// Adds the values of a facet that no hit has.
    fn add_zero_counts(&self, term: Term, counts: &mut Vec<(String, u64)>) -> Result<(), Failure> {
        let counted: BTreeSet<_> = counts.iter().map(|(value, _)| value.clone()).collect();
        for (value, _) in self.index.values(fields::packages(), term)? {
            if !counted.contains(&value) && !value.starts_with(LISTED_BY) {
                counts.push((value, 0));
            }
        }
        Ok(())
    }

    /// Replaces the listers among the counts of organisations with the publishers that they list. Those
    /// get their names, with the prefix [`LISTED_BY`].
    fn count_listed_publishers(
        &self,
        selection: &Selection,
        refinement: &Refinement,
        counts: &mut Vec<(String, u64)>,
    ) -> Result<(), Failure> {
        // A listed dataset is counted for its publisher, and not for the member that lists it.
        let removed_listers =
            counts.extract_if(.., |(value, _)| value.starts_with(LISTED_BY)).count();
        if removed_listers == 0 {
            return Ok(());
        }

        let mut count_by_publisher =
            fields::select(Index::listed_among(selection.condition.clone()), 0, 0);
        count_by_publisher.counted = vec![Term::Publisher];
        let hits =
            self.index.visit_refined(&count_by_publisher, refinement, |_| Ok::<_, Failure>(()))?;
        let publishers = hits.counts.into_iter().flatten();
        counts.extend(publishers.map(|(name, count)| (format!("{LISTED_BY}{name}"), count)));
        counts.sort_by_key(|(_, count)| core::cmp::Reverse(*count));
        Ok(())
    }

    /// Returns the CKAN name and the display name of a facet value.
    fn facet_names(
        &self,
        term: Term,
        value: &str,
        by_id: bool,
    ) -> Result<(String, String), Failure> {
        Ok(match term {
            Term::Agency => {
                let agency = match (value.strip_prefix(LISTED_BY), value.parse()) {
                    (Some(name), _) => Agency::listed(name),
                    (None, Ok(id)) => self.index.agency_of(&id)?,
                    (None, Err(_)) => return Ok((value.to_owned(), value.to_owned())),
                };
                let name =
                    if by_id { ckan::uuid(agency.id.as_bytes()) } else { agency.package_name() };
                (name, agency.profile.name)
            }
            Term::Theme => {
                let label = vocabulary::theme(value).map_or(value, |theme| theme.swedish);
                (value.to_lowercase(), label.to_owned())
            }
            Term::LicenceId => {
                let label = ckan::listed_licence(value).map_or(value, |licence| licence.title);
                (value.to_owned(), label.to_owned())
            }
            // Other values are displayed as they are.
            _ => (value.to_owned(), value.to_owned()),
        })
    }
}
