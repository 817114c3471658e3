//! CKAN action dispatch, and the handlers for the actions on packages, organisations and groups.

use std::collections::BTreeMap;

use dela_catalogue::links::links;
use dela_catalogue::shared_files::{changed_at, with_files_at};
use dela_catalogue::vocabulary::THEMES;
use dela_core::query::{Agency, Entry, Index, IndexError};
use dela_core::tables::OpenTable;
use dela_protocol::edition::DataFile;
use dela_search::{Condition, Key, LIMIT_MAX, Order, Selection, Term};
use serde::Serialize;
use serde_json::{Value, json};

use super::CKAN_VERSION;
use super::arguments::Arguments;
use super::list::PackageList;
use super::organization::{Group, GroupInFull, Organization, licences, theme_of};
use super::package::{Package, PackageResource, file_resource_id, format_time, package_of};
use crate::ckan_query::failure::Failure;
use crate::ckan_query::fields::{packages, select};
use crate::public_url::PublicAddress;
use crate::rdf::distributions;
use crate::request::shown;

/// The maximum number of organisations in a list of names, and in a list with all fields, where
/// each costs a lookup.
const ORGANIZATIONS_MAX: usize = 10_000;
const ORGANIZATIONS_IN_FULL_MAX: usize = 1_000;

/// A supported action.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Action {
    CurrentPackages,
    DatastoreInfo,
    DatastoreSearch,
    FormatAutocomplete,
    GroupAutocomplete,
    GroupList,
    GroupPackageShow,
    GroupShow,
    HelpShow,
    LicenseList,
    OrganizationAutocomplete,
    OrganizationList,
    OrganizationShow,
    PackageAutocomplete,
    PackageList,
    PackageSearch,
    PackageShow,
    ResourceSearch,
    ResourceShow,
    SiteRead,
    StatusShow,
    TagAutocomplete,
    TagList,
    TagSearch,
    TagShow,
    /// A list that is always empty here.
    EmptyList,
}

/// Every supported action, with its name and help text.
const ACTIONS: &[(&str, Action, &str)] = &[
    (
        "current_package_list_with_resources",
        Action::CurrentPackages,
        "List datasets in full, most recently changed first. Arguments: limit (at most 1000), \
         offset, page.",
    ),
    (
        "datastore_info",
        Action::DatastoreInfo,
        "List the columns of a resource's table. Arguments: id.",
    ),
    (
        "datastore_search",
        Action::DatastoreSearch,
        "Query the rows of a resource's table. Arguments: resource_id, filters, q, full_text, \
         distinct, fields, sort, limit (default 100, at most 32000), offset, records_format, \
         include_total, include_next_page.",
    ),
    (
        "format_autocomplete",
        Action::FormatAutocomplete,
        "List formats that contain q. Arguments: q, limit.",
    ),
    (
        "group_autocomplete",
        Action::GroupAutocomplete,
        "List groups (the EU's data themes) whose name or title contains q. Arguments: q, limit.",
    ),
    (
        "group_list",
        Action::GroupList,
        "List the names of the groups (the EU's data themes). Arguments: all_fields, limit, \
         offset, sort, q, groups.",
    ),
    (
        "group_package_show",
        Action::GroupPackageShow,
        "List the datasets of a group or organisation. Arguments: id, limit (at most 1000).",
    ),
    (
        "group_show",
        Action::GroupShow,
        "Show a group. Arguments: id (name or id), include_datasets.",
    ),
    ("help_show", Action::HelpShow, "Show the help for an action. Arguments: name."),
    ("license_list", Action::LicenseList, "List the licences, with CKAN's ids."),
    (
        "organization_autocomplete",
        Action::OrganizationAutocomplete,
        "List organisations whose name or title contains q. Arguments: q, limit.",
    ),
    (
        "organization_list",
        Action::OrganizationList,
        "List the names of the organisations (the federation's agencies). Arguments: all_fields, \
         limit, offset, sort, q, organizations.",
    ),
    ("organization_list_for_user", Action::EmptyList, "Always empty: there are no users."),
    (
        "organization_show",
        Action::OrganizationShow,
        "Show an organisation. Arguments: id (name or id), include_datasets.",
    ),
    (
        "package_autocomplete",
        Action::PackageAutocomplete,
        "List datasets whose name, or a word in whose title, starts with q. Arguments: q, limit.",
    ),
    (
        "package_list",
        Action::PackageList,
        "List the names of all datasets. Arguments: limit, offset.",
    ),
    (
        "package_search",
        Action::PackageSearch,
        "Search datasets. Arguments: q, fq, fq_list, sort, rows (default 10, at most 1000), start, \
         fl, facet, facet.field, facet.limit, facet.mincount, ext_bbox.",
    ),
    ("package_show", Action::PackageShow, "Show a dataset. Arguments: id (name, id or IRI)."),
    (
        "resource_search",
        Action::ResourceSearch,
        "Search resources. Arguments: query (field:value, or a list of them), order_by, limit, \
         offset.",
    ),
    ("resource_show", Action::ResourceShow, "Show a resource. Arguments: id."),
    ("site_read", Action::SiteRead, "Always true: anyone may read."),
    ("status_show", Action::StatusShow, "Show the site's title and version."),
    ("tag_autocomplete", Action::TagAutocomplete, "List tags that contain q. Arguments: q, limit."),
    (
        "tag_list",
        Action::TagList,
        "List all tags (the keywords of all datasets). Arguments: query, all_fields.",
    ),
    ("tag_search", Action::TagSearch, "Search tags. Arguments: query, limit, offset."),
    ("tag_show", Action::TagShow, "Show a tag. Arguments: id, include_datasets."),
    ("vocabulary_list", Action::EmptyList, "Always empty: there are no tag vocabularies."),
];

/// The suffixes of the actions that change a CKAN site.
const WRITE_SUFFIXES: [&str; 14] = [
    "_create",
    "_update",
    "_patch",
    "_delete",
    "_purge",
    "_revise",
    "_upsert",
    "_reorder",
    "_invite",
    "_collaborator",
    "_cancel",
    "_clear",
    "_revoke",
    "_member",
];

/// The prefixes of the actions that need a user account.
const ACCOUNT_PREFIXES: [&str; 6] =
    ["follow_", "unfollow_", "user_", "config_option_", "job_", "api_token_"];

impl Action {
    /// Finds an action by name, or returns CKAN's error for it.
    pub(super) fn named(name: &str) -> Result<Self, Failure> {
        if let Some((_, action, _)) = ACTIONS.iter().find(|(known, ..)| *known == name) {
            return Ok(*action);
        }
        let is_write = WRITE_SUFFIXES.iter().any(|suffix| name.ends_with(suffix))
            || ACCOUNT_PREFIXES.iter().any(|prefix| name.starts_with(prefix))
            || name == "bulk_update_private";
        let is_well_formed = name.bytes().all(|byte| byte.is_ascii_lowercase() || byte == b'_');
        if is_write && is_well_formed {
            return Err(Failure::Denied(format!(
                "{} is not available, because this API is read-only. Agencies publish through \
                 their own node: use `dela import`, or POST /api/v1/imports with a token",
                shown(name)
            )));
        }
        Err(Failure::BadRequest(format!("Action name not known: {}", shown(name))))
    }
}

/// The data that actions read.
#[derive(Debug, Clone, Copy)]
pub(super) struct Context<'a> {
    pub(super) index: &'a Index,
    pub(super) address: &'a PublicAddress,
    /// The queried table, for the datastore actions.
    pub(super) table: Option<&'a OpenTable>,
}

/// The result of an action, as JSON.
pub(super) type ActionResult = Result<Vec<u8>, Failure>;

impl Context<'_> {
    /// Runs an action.
    pub(super) fn answer(&self, action: Action, arguments: &Arguments) -> ActionResult {
        match action {
            Action::CurrentPackages => self.current_packages(arguments),
            Action::DatastoreInfo => self.datastore_info(arguments),
            Action::DatastoreSearch => self.datastore_search(arguments),
            Action::FormatAutocomplete => self.format_autocomplete(arguments),
            Action::GroupAutocomplete => group_autocomplete(arguments),
            Action::GroupList => self.group_list(arguments),
            Action::GroupPackageShow => self.group_package_show(arguments),
            Action::GroupShow => self.group_show(arguments),
            Action::HelpShow => help_show(arguments),
            Action::LicenseList => to_json(&licences()),
            Action::EmptyList => to_json(&[(); 0]),
            Action::OrganizationAutocomplete => self.organization_autocomplete(arguments),
            Action::OrganizationList => self.organization_list(arguments),
            Action::OrganizationShow => self.organization_show(arguments),
            Action::PackageAutocomplete => self.package_autocomplete(arguments),
            Action::PackageList => self.package_list(arguments),
            Action::PackageSearch => self.package_search(arguments),
            Action::PackageShow => self.package_show(arguments),
            Action::ResourceSearch => self.resource_search(arguments),
            Action::ResourceShow => self.resource_show(arguments),
            Action::SiteRead => to_json(&true),
            Action::StatusShow => self.status_show(),
            Action::TagAutocomplete => self.tag_autocomplete(arguments),
            Action::TagList => self.tag_list(arguments),
            Action::TagSearch => self.tag_search(arguments),
            Action::TagShow => self.tag_show(arguments),
        }
    }

    fn status_show(&self) -> ActionResult {
        let agency = self.index.profile(&self.index.own())?.name;
        to_json(&json!({
            "ckan_version": CKAN_VERSION,
            "site_title": format!("Dela – {agency}"),
            "site_description": "A federated catalogue of open data",
            "site_url": self.address.of(""),
            "locale_default": "sv",
            "error_emails_to": null,
            "extensions": [],
            "dela_version": dela_os::VERSION,
        }))
    }

    /// Returns an entry as a package, with the files that its agency shares.
    pub(super) fn package(&self, entry: &Entry) -> Package {
        // If the files cannot be read, the package is returned without them.
        let files = self.files(entry).unwrap_or_default();
        // The entry was just read with the same marks, which are cached.
        let owner = self.index.owner_of(entry).unwrap_or_else(|_| entry.agency.clone());
        let modified_at = self
            .index
            .dataset_changed_at(
                (&entry.agency.id, &entry.id),
                entry.signed_at,
                &entry.resource,
                &files,
            )
            .unwrap_or_else(|_| changed_at(entry.signed_at, &entry.resource, &files));

        let mut package = if files.is_empty() {
            Package::new(entry, &owner, self.address)
        } else {
            self.package_with_files(entry, &owner, &files)
        };
        package.metadata_modified = format_time(modified_at);
        package
    }

    /// Returns a package that also has a resource for each shared file.
    fn package_with_files(&self, entry: &Entry, owner: &Agency, files: &[DataFile]) -> Package {
        let url_of = |file: &DataFile| distributions::address(self.address, &entry.id, file);
        let description = with_files_at(&entry.resource, files, url_of).into_owned();
        let entry_with_files = Entry { resource: description, ..entry.clone() };
        let mut package = Package::new(&entry_with_files, owner, self.address);

        let dataset = (&entry.agency.id, &entry.id);
        let files_by_url = self.files_by_url(entry, files);
        for resource in &mut package.resources {
            let Some(file) = files_by_url.get(&resource.url) else { continue };
            resource.datastore_active = file.has_table();

            let is_upload = resource.url == url_of(file);
            if is_upload && let Ok(Some(changed_at)) = self.index.file_changed_at(dataset, file) {
                resource.last_modified = Some(format_time(changed_at));
                resource.metadata_modified = format_time(changed_at.max(entry.signed_at));
            }
        }
        package
    }

    /// Maps the URL of a resource to its shared file: an uploaded file, or the copy of a link.
    pub(super) fn files_by_url<'f>(
        &self,
        entry: &Entry,
        shared: &'f [DataFile],
    ) -> BTreeMap<String, &'f DataFile> {
        let by_own_url =
            shared.iter().map(|file| (distributions::address(self.address, &entry.id, file), file));
        let by_link_url = links(&entry.resource).into_iter().filter_map(|link| {
            let file = shared.iter().find(|file| file.name == link.file_name)?;
            Some((link.address, file))
        });
        by_own_url.chain(by_link_url).collect()
    }

    /// Returns the files that the agency of an entry shares with it.
    pub(super) fn files(&self, entry: &Entry) -> Result<Vec<DataFile>, IndexError> {
        self.index.public_files(&entry.agency.id, &entry.id)
    }

    fn package_show(&self, arguments: &Arguments) -> ActionResult {
        let id = arguments
            .text_or_alias("id", "name_or_id")?
            .ok_or_else(|| Failure::missing("name_or_id"))?;
        to_json(&self.package(&self.find_package_entry(&id)?))
    }

    /// Finds a package by its name.
    fn find_package_entry(&self, name: &str) -> Result<Entry, Failure> {
        let entry = self.index.entry_named(name)?;
        if super::search::is_package(entry.kind) {
            return Ok(entry);
        }
        Err(Failure::NotFound(format!("{} is not a dataset", shown(name))))
    }

    fn resource_show(&self, arguments: &Arguments) -> ActionResult {
        to_json(&self.resource(&arguments.required("id")?)?.1)
    }

    /// Finds a resource by its id, with the entry it belongs to.
    pub(super) fn resource(&self, id: &str) -> Result<(Entry, PackageResource), Failure> {
        let not_found = || Failure::NotFound("Resource was not found.".to_owned());
        let entry = self.find_package_entry(&package_of(id).ok_or_else(not_found)?)?;
        let id = id.to_ascii_lowercase();
        let files = self.files(&entry)?;
        let files_by_url = self.files_by_url(&entry, &files);
        // Release 0.1.0 listed the copy of a link as a resource of its own. Its id still resolves.
        let is_requested_copy = |url: &str| {
            files_by_url.get(url).is_some_and(|file| file_resource_id(&entry.id, &file.name) == id)
        };
        let mut resources = self.package(&entry).resources.into_iter();
        let found =
            resources.find(|resource| resource.id == id || is_requested_copy(&resource.url));
        Ok((entry, found.ok_or_else(not_found)?))
    }

    fn package_list(&self, arguments: &Arguments) -> ActionResult {
        let limit = arguments.natural_number("limit")?.filter(|limit| *limit > 0);
        let offset = arguments.natural_number("offset")?.unwrap_or(0);
        let names = self.index.package_names(&packages(), offset, limit.unwrap_or(usize::MAX))?;
        to_json(&names)
    }

    fn current_packages(&self, arguments: &Arguments) -> ActionResult {
        let limit = arguments.natural_number("limit")?.unwrap_or(LIMIT_MAX).min(LIMIT_MAX);
        let page = arguments.natural_number("page")?.unwrap_or(1).saturating_sub(1);
        let offset = arguments.natural_number("offset")?.filter(|offset| *offset > 0);
        if offset.is_some() && page > 0 {
            return Err(Failure::Validation("page", "Give either page or offset".to_owned()));
        }
        let offset = offset.unwrap_or(page.saturating_mul(limit));
        self.newest_packages(packages(), offset, limit)
    }

    /// Returns the packages that match a condition, most recently changed first.
    fn newest_packages(&self, condition: Condition, offset: usize, limit: usize) -> ActionResult {
        let order = vec![Order { key: Key::Signed, descending: true }];
        let selection = Selection { condition, order, offset, limit, counted: Vec::new() };
        let mut list = PackageList::new();
        self.index.visit_entries(&selection, |entry| list.push(&self.package(&entry)))?;
        Ok(list.finish())
    }

    /// Adds `packages` to the JSON object of a group, if `include_datasets` is set.
    pub(super) fn with_packages(
        &self,
        arguments: &Arguments,
        mut group: Vec<u8>,
        condition: Condition,
    ) -> ActionResult {
        if arguments.flag("include_datasets", false)? {
            let condition = Condition::All(vec![packages(), condition]);
            let packages = self.newest_packages(condition, 0, LIMIT_MAX)?;
            // The field is inserted before the object's closing brace.
            group.pop();
            group.extend_from_slice(b",\"packages\":");
            group.extend(packages);
            group.push(b'}');
        }
        Ok(group)
    }

    fn package_autocomplete(&self, arguments: &Arguments) -> ActionResult {
        let q = arguments.required("q")?;
        let limit = arguments.natural_number("limit")?.unwrap_or(10).min(LIMIT_MAX);

        let starts_with_query = Condition::Any(vec![
            Condition::Begins(Term::Package, q.to_lowercase()),
            Condition::Beginning { text: q.clone(), in_title: true },
        ]);
        let mut selection = select(Condition::All(vec![packages(), starts_with_query]), 0, limit);
        selection.order = vec![Order { key: Key::Score, descending: true }];
        let entries = self.index.entries(&selection)?.entries;

        let suggestions = entries.iter().map(|entry| {
            let package = self.package(entry);
            let matches_name = package.name.contains(&q.to_lowercase());
            let displayed = if matches_name {
                package.name.clone()
            } else {
                format!("{} ({})", package.title, package.name)
            };
            json!({
                "name": package.name,
                "title": package.title,
                "match_field": if matches_name { "name" } else { "title" },
                "match_displayed": displayed,
            })
        });
        to_json(&suggestions.collect::<Vec<_>>())
    }

    fn format_autocomplete(&self, arguments: &Arguments) -> ActionResult {
        let q = arguments.required("q")?.to_lowercase();
        let limit = arguments.natural_number("limit")?.unwrap_or(5);
        let formats = self.index.values(packages(), Term::Format)?;
        let formats = formats.into_iter().map(|(format, _)| format.to_lowercase());
        let found: Vec<_> = formats.filter(|format| format.contains(&q)).take(limit).collect();
        to_json(&found)
    }

    fn organization_list(&self, arguments: &Arguments) -> ActionResult {
        let all_fields = arguments.flag("all_fields", false)?;
        let limit_max = if all_fields { ORGANIZATIONS_IN_FULL_MAX } else { ORGANIZATIONS_MAX };
        // A limit of 0 counts as no limit given.
        let requested_limit = arguments.natural_number("limit")?.filter(|limit| *limit > 0);
        let limit = requested_limit.unwrap_or(limit_max).min(limit_max);
        let offset = arguments.natural_number("offset")?.unwrap_or(0);
        let filter = GroupFilter::read(arguments, "organizations")?;
        // Any other `type` gives an empty list.
        let has_type = arguments.text("type")?.is_none_or(|kind| kind == "organization");

        let mut organizations = self.organizations()?;
        organizations.retain(|Organization { brief, .. }| {
            has_type && filter.accepts(&brief.name, &brief.title)
        });
        sort_groups(&mut organizations, arguments, |organization| SortFields {
            name: &organization.brief.name,
            title: &organization.brief.title,
            package_count: organization.package_count,
        })?;

        let page = organizations.into_iter().skip(offset).take(limit);
        if all_fields {
            let in_full: Result<Vec<_>, _> = page
                .map(|organization| without_excluded_fields(&organization, arguments))
                .collect();
            return to_json(&in_full?);
        }
        to_json(&page.map(|organization| organization.brief.name).collect::<Vec<_>>())
    }

    /// Returns all agencies and listed publishers, each with its number of datasets.
    fn organizations(&self) -> Result<Vec<Organization>, Failure> {
        let counts = self.index.values(packages(), Term::Agency)?;
        let counts: std::collections::BTreeMap<_, _> = counts.into_iter().collect();
        let count = |agency: &Agency| counts.get(&agency.id.to_string()).copied().unwrap_or(0);
        let agencies = self.index.agency_entries()?;
        let members = agencies.iter().map(|agency| Organization::new(agency, count(agency)));
        let listed = self.index.listed_owners(packages())?;
        let publishers = listed.iter().map(|(agency, count)| Organization::new(agency, *count));
        Ok(members.chain(publishers).collect())
    }

    fn organization_show(&self, arguments: &Arguments) -> ActionResult {
        let agency = self.index.agency_entry(&arguments.required("id")?)?;
        let of_agency = agency.condition();
        let count = self.count(of_agency.clone())?;
        let organization = without_excluded_fields(&Organization::new(&agency, count), arguments)?;
        self.with_packages(arguments, to_json(&organization)?, of_agency)
    }

    /// Returns the number of packages that satisfy a condition.
    pub(super) fn count(&self, condition: Condition) -> Result<u64, Failure> {
        let condition = Condition::All(vec![packages(), condition]);
        Ok(self.index.entries(&select(condition, 0, 0))?.total)
    }

    fn organization_autocomplete(&self, arguments: &Arguments) -> ActionResult {
        let q = arguments.required("q")?.to_lowercase();
        let limit = arguments.natural_number("limit")?.unwrap_or(20);
        let all = self.organizations()?.into_iter().map(|organization| organization.brief);
        autocomplete(all.map(|brief| [brief.id, brief.name, brief.title]), &q, limit)
    }

    fn group_list(&self, arguments: &Arguments) -> ActionResult {
        let filter = GroupFilter::read(arguments, "groups")?;
        // A limit of 0 counts as no limit given.
        let requested_limit = arguments.natural_number("limit")?.filter(|limit| *limit > 0);
        let limit = requested_limit.unwrap_or(THEMES.len());
        let offset = arguments.natural_number("offset")?.unwrap_or(0);

        let mut groups = self.groups()?;
        // Any other `type` gives an empty list.
        let has_type = arguments.text("type")?.is_none_or(|kind| kind == "group");
        groups.retain(|GroupInFull { group, .. }| {
            has_type && filter.accepts(&group.name, &group.title)
        });
        sort_groups(&mut groups, arguments, |listed| SortFields {
            name: &listed.group.name,
            title: &listed.group.title,
            package_count: listed.package_count,
        })?;

        let page = groups.into_iter().skip(offset).take(limit);
        if arguments.flag("all_fields", false)? {
            let in_full: Result<Vec<_>, _> =
                page.map(|listed| without_excluded_fields(&listed, arguments)).collect();
            return to_json(&in_full?);
        }
        to_json(&page.map(|listed| listed.group.name).collect::<Vec<_>>())
    }

    /// Returns a group for each theme, with its number of datasets.
    fn groups(&self) -> Result<Vec<GroupInFull>, Failure> {
        let counts = self.index.values(packages(), Term::Theme)?;
        let package_count = |code: &str| {
            counts.iter().find(|(value, _)| value == code).map_or(0, |(_, count)| *count)
        };
        Ok(THEMES.iter().map(|theme| GroupInFull::new(theme, package_count(theme.code))).collect())
    }

    fn group_show(&self, arguments: &Arguments) -> ActionResult {
        let id = arguments.required("id")?;
        let theme =
            theme_of(&id).ok_or_else(|| Failure::NotFound("Group was not found.".to_owned()))?;
        let condition = Condition::Is(Term::Theme, theme.code.to_owned());
        let group = GroupInFull::new(theme, self.count(condition.clone())?);
        self.with_packages(
            arguments,
            to_json(&without_excluded_fields(&group, arguments)?)?,
            condition,
        )
    }

    /// In CKAN, an organisation is a kind of group.
    fn group_package_show(&self, arguments: &Arguments) -> ActionResult {
        let id = arguments.required("id")?;
        let condition = match theme_of(&id) {
            Some(theme) => Condition::Is(Term::Theme, theme.code.to_owned()),
            None => self.index.agency_entry(&id)?.condition(),
        };
        let limit = arguments.natural_number("limit")?.unwrap_or(LIMIT_MAX).min(LIMIT_MAX);
        self.newest_packages(Condition::All(vec![packages(), condition]), 0, limit)
    }
}

/// Returns a group or organisation without the fields that the arguments exclude.
fn without_excluded_fields<T: Serialize>(
    group: &T,
    arguments: &Arguments,
) -> Result<Value, Failure> {
    let mut group = serde_json::to_value(group).unwrap_or_default();
    for (flag, field) in [("include_dataset_count", "package_count"), ("include_extras", "extras")]
    {
        if !arguments.flag(flag, true)?
            && let Some(fields) = group.as_object_mut()
        {
            fields.remove(field);
        }
    }
    Ok(group)
}

fn help_show(arguments: &Arguments) -> ActionResult {
    let name = arguments.required("name")?;
    let found = ACTIONS.iter().find(|(known, ..)| *known == name);
    let (_, _, help) =
        found.ok_or_else(|| Failure::NotFound("Action function not found".to_owned()))?;
    to_json(help)
}

fn group_autocomplete(arguments: &Arguments) -> ActionResult {
    let q = arguments.required("q")?.to_lowercase();
    let limit = arguments.natural_number("limit")?.unwrap_or(20);
    let all = THEMES.iter().map(Group::new);
    autocomplete(all.map(|group| [group.id, group.name, group.title]), &q, limit)
}

/// Lists the groups or organisations whose name or title contains `q`.
fn autocomplete(all: impl Iterator<Item = [String; 3]>, q: &str, limit: usize) -> ActionResult {
    let found = all.filter(|[_, name, title]| name_or_title_contains(q, name, title)).take(limit);
    let found = found.map(|[id, name, title]| json!({ "id": id, "name": name, "title": title }));
    to_json(&found.collect::<Vec<_>>())
}

fn name_or_title_contains(q: &str, name: &str, title: &str) -> bool {
    name.to_lowercase().contains(q) || title.to_lowercase().contains(q)
}

/// The arguments that select among groups or organisations.
struct GroupFilter {
    /// The names to list. If there are none, all are listed.
    names: Vec<String>,
    /// The search text, in lower case.
    q: String,
}

impl GroupFilter {
    fn read(arguments: &Arguments, names_argument: &'static str) -> Result<Self, Failure> {
        let names = arguments.list(names_argument)?;
        let q = arguments.text("q")?.unwrap_or_default().to_lowercase();
        Ok(Self { names, q })
    }

    fn accepts(&self, name: &str, title: &str) -> bool {
        let is_named = self.names.is_empty() || self.names.iter().any(|listed| listed == name);
        is_named && name_or_title_contains(&self.q, name, title)
    }
}

/// The fields that groups and organisations can be sorted by.
struct SortFields<'a> {
    name: &'a str,
    title: &'a str,
    package_count: u64,
}

/// Sorts groups or organisations, if an order is given.
fn sort_groups<T>(
    groups: &mut [T],
    arguments: &Arguments,
    fields_of: impl Fn(&T) -> SortFields<'_>,
) -> Result<(), Failure> {
    let Some(order) = arguments.text_or_alias("sort", "order_by")? else { return Ok(()) };
    let mut words = order.split_whitespace();
    let field = words.next().unwrap_or("title");
    let direction = words.next();
    if words.next().is_some() {
        return Err(Failure::Validation("sort", "Only one field can be sorted by".to_owned()));
    }

    match field {
        "name" => groups.sort_by(|a, b| fields_of(a).name.cmp(fields_of(b).name)),
        "title" => groups.sort_by_cached_key(|group| fields_of(group).title.to_lowercase()),
        "package_count" | "packages" => groups.sort_by_key(|group| fields_of(group).package_count),
        other => {
            let why = format!("Cannot sort by field `{}`", shown(other));
            return Err(Failure::Validation("sort", why));
        }
    }

    let descends_by_default = matches!(field, "package_count" | "packages");
    match direction.map(str::to_ascii_lowercase).as_deref() {
        Some("desc") => groups.reverse(),
        None if descends_by_default => groups.reverse(),
        None | Some("asc") => {}
        Some(_) => {
            return Err(Failure::Validation("sort", "Sort order must be asc or desc".to_owned()));
        }
    }
    Ok(())
}

/// Serialises a result as JSON.
pub(super) fn to_json<T: Serialize + ?Sized>(result: &T) -> ActionResult {
    serde_json::to_vec(result)
        .map_err(|error| Failure::Server(500, format!("could not serialise the result: {error}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn actions_that_write_or_need_an_account_are_denied() {
        for name in ["package_create", "resource_patch", "dataset_purge", "user_list"] {
            assert!(matches!(Action::named(name), Err(Failure::Denied(_))), "{name}");
        }
    }

    #[test]
    fn only_a_known_name_is_an_action() {
        assert_eq!(Action::named("package_search"), Ok(Action::PackageSearch));
        for name in ["x", "", "datastore_search_sql", "package_show2", "<b>_create"] {
            assert!(matches!(Action::named(name), Err(Failure::BadRequest(_))), "{name}");
        }
    }

    #[test]
    fn actions_are_listed_by_name() {
        assert!(ACTIONS.is_sorted_by_key(|(name, ..)| *name));
    }
}
