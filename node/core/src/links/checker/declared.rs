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
    let own = index.own();
    let listings = index.own_marks()?;
    if !is_on && !listings.has_entries() {
        return Ok(Vec::new());
    }

    // Datasets inherit the access marks of their catalogues, series and services.
    let mut above = Vec::new();
    for kind in [RecordKind::Catalogue, RecordKind::DatasetSeries, RecordKind::DataService] {
        for record in index.reader().records_of_kind(&own, kind) {
            above.extend(Description::decode(record?.body()).ok());
        }
    }
    let marks = Marks::new(above);
    let of_kind = |wanted| publisher.shares().of_kind(|kind| kind == wanted);
    let copied = of_kind(ShareKind::Copied);
    let described = of_kind(ShareKind::Described);

    let mut all = Vec::new();
    for record in index.reader().records_of_kind(&own, RecordKind::Dataset) {
        let record = record?;
        let dataset = record.entity();
        let is_listed = listings.is_listed(&dataset);
        let is_copied = is_listed && copied.contains(&dataset);
        let is_wanted = if is_listed { is_copied || !described.contains(&dataset) } else { is_on };
        if !is_wanted {
            continue;
        }
        let Ok(description) = Description::decode(record.body()) else { continue };

        let mut listed = None;
        if is_listed {
            let followed =
                index.specifications_claiming(&index.followed_iris(&own, &description)?)?;
            let priority =
                if followed.is_empty() { Priority::Other } else { Priority::FollowsSpecification };
            listed = Some(ListedLink { priority, is_waiting: !is_copied });
        }
        all.extend(links_of(dataset, &description, &marks, listed));
    }
    Ok(all)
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

        let names = |raw: &[String]| {
            u64::from(raw.iter().any(|raw| web_address(raw).as_deref() == Some(&*link.address)))
        };
        let access = names(&link.distribution.access_url);
        let download = names(&link.distribution.download_url);
        if let Some(known) = declared.iter_mut().find(|other| other.address == link.address) {
            known.access += access;
            known.download += download;
            continue;
        }

        let is_closed = listed.is_some() && !has_open_licence(resource, link.distribution);
        let mut listed = listed;
        if let Some(listed) = &mut listed
            && may_be_table(&link)
        {
            listed.priority = listed.priority.min(Priority::Table);
        }
        let is_table = joinable(&link.address, &link.file_name).is_some();
        declared.push(DeclaredLink {
            dataset,
            title: title.chars().take(TITLE_CHARS_MAX).collect(),
            address: link.address,
            leads_to: if is_table { LeadsTo::File } else { link.leads_to },
            file_name: link.file_name,
            access,
            download,
            identifiers: DeclaredLink::identifiers_of(resource),
            held: hold.map(Hold::to_string).or_else(|| is_closed.then(|| NOT_OPEN.to_owned())),
            // A listed file goes as soon as its link does, so it is not passed on to another link.
            is_beside_mark: !held.is_empty() || listed.is_some(),
            listed,
        });
    }
    declared
}
