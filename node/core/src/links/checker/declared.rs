//! Lists the links that the agency's descriptions declare, with the rules that apply to each.

use dela_catalogue::access::{Hold, Marks};
use dela_catalogue::links::{LeadsTo, Link, links};
use dela_catalogue::vocabulary::{self, web_address};
use dela_protocol::dcat::Resource;
use dela_protocol::description::Description;
use dela_protocol::id::EntityId;
use dela_protocol::record::RecordKind;

use crate::links::entry::DeclaredLink;
use crate::links::listed::{ListedLink, NOT_OPEN, Priority, has_open_licence};
use crate::links::paging::joinable;
use crate::publish::{PublishError, Publisher, ShareKind};
use crate::query::Index;

/// How many characters of a dataset's title are stored with a link, for display.
const TITLE_CHARS_MAX: usize = 200;

/// The formats that usually have a table.
const TABLE_FORMATS: [&str; 8] = ["CSV", "TSV", "XLSX", "XLS", "ODS", "JSON", "GeoJSON", "Parquet"];

/// Returns the links of the agency's datasets, except those with restricted access. Those of its own
/// datasets are left out unless `is_on`.
pub(super) fn declared_links(
    publisher: &Publisher,
    is_on: bool,
) -> Result<Vec<DeclaredLink>, PublishError> {
    let index = publisher.index();
    let own_agency = index.own();
    let listings = index.own_marks()?;
    if !is_on && !listings.has_entries() {
        return Ok(Vec::new());
    }

    let access_marks = inherited_access_marks(index)?;
    let of_kind = |wanted| publisher.shares().of_kind(|kind| kind == wanted);
    let copied = of_kind(ShareKind::Copied);
    let only_described = of_kind(ShareKind::Described);

    let mut declared = Vec::new();
    for record in index.reader().records_of_kind(&own_agency, RecordKind::Dataset) {
        let record = record?;
        let dataset = record.entity();
        let is_listed = listings.is_listed(&dataset);
        let is_copied = is_listed && copied.contains(&dataset);
        let is_wanted =
            if is_listed { is_copied || !only_described.contains(&dataset) } else { is_on };
        if !is_wanted {
            continue;
        }
        let Ok(description) = Description::decode(record.body()) else { continue };

        let listed = if is_listed {
            Some(ListedLink {
                priority: dataset_priority(index, &description)?,
                is_waiting: !is_copied,
            })
        } else {
            None
        };
        declared.extend(links_of(dataset, &description, &access_marks, listed));
    }
    Ok(declared)
}

/// Datasets inherit the access marks of their catalogues, series and services.
fn inherited_access_marks(index: &Index) -> Result<Marks, PublishError> {
    let mut parents = Vec::new();
    for kind in [RecordKind::Catalogue, RecordKind::DatasetSeries, RecordKind::DataService] {
        for record in index.reader().records_of_kind(&index.own(), kind) {
            parents.extend(Description::decode(record?.body()).ok());
        }
    }
    Ok(Marks::new(parents))
}

fn dataset_priority(index: &Index, description: &Description) -> Result<Priority, PublishError> {
    let followed =
        index.specifications_claiming(&index.followed_iris(&index.own(), description)?)?;
    Ok(if followed.is_empty() { Priority::Other } else { Priority::FollowsSpecification })
}

/// Returns whether one of a distribution's URLs is this address.
fn names_address(raw_urls: &[String], address: &str) -> bool {
    raw_urls.iter().any(|raw| web_address(raw).as_deref() == Some(address))
}

fn may_be_table(link: &Link<'_>) -> bool {
    let stated = link.distribution.format.iter().chain(&link.distribution.media_type);
    let extension = link.file_name.rsplit('.').next();
    let mut formats = stated.map(String::as_str).chain(extension).map(vocabulary::format);
    link.leads_to == LeadsTo::Table || formats.any(|format| TABLE_FORMATS.contains(&&*format.key))
}

/// Returns the distinct links of a dataset.
fn links_of(
    dataset: EntityId,
    description: &Description,
    marks: &Marks,
    listed: Option<ListedLink>,
) -> Vec<DeclaredLink> {
    let resource = &Resource::of(description);
    let held = marks.held_links(description);
    let title = resource.title_in(&["sv", "en"]).unwrap_or_default();

    let mut declared: Vec<DeclaredLink> = Vec::new();
    for link in links(resource) {
        let hold = held.get(&link.address);
        if hold.is_some_and(Hold::is_explicit) {
            continue;
        }

        let access = u64::from(names_address(&link.distribution.access_url, &link.address));
        let download = u64::from(names_address(&link.distribution.download_url, &link.address));
        if let Some(known) = declared.iter_mut().find(|other| other.address == link.address) {
            known.access += access;
            known.download += download;
            continue;
        }

        let lacks_open_licence = listed.is_some() && !has_open_licence(resource, link.distribution);
        let mut listed = listed;
        if let Some(listed) = &mut listed
            && may_be_table(&link)
        {
            listed.priority = listed.priority.min(Priority::Table);
        }
        let is_paged_api = joinable(&link.address, &link.file_name).is_some();
        declared.push(DeclaredLink {
            dataset,
            title: title.chars().take(TITLE_CHARS_MAX).collect(),
            address: link.address,
            leads_to: if is_paged_api { LeadsTo::File } else { link.leads_to },
            file_name: link.file_name,
            access,
            download,
            identifiers: DeclaredLink::identifiers_of(resource),
            held: hold
                .map(Hold::to_string)
                .or_else(|| lacks_open_licence.then(|| NOT_OPEN.to_owned())),
            // A listed file goes as soon as its link does, so it is not passed on to another link.
            is_beside_mark: !held.is_empty() || listed.is_some(),
            listed,
        });
    }
    declared
}
