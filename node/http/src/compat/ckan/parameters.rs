//! The parameters that each CKAN action accepts.
//!
//! Invariant: a parameter is honoured, rejected, or unable to change the result. CKAN ignores
//! unknown parameters in most actions, so a misspelt filter there returns everything.

use super::actions::Action;
use super::arguments::Arguments;
use crate::ckan_query::failure::Failure;
use crate::request::shown;

/// Parameters that clients send to any action, and that cannot change a result: a node has no
/// users, drafts, private packages, subgroups or plugins.
const WITHOUT_EFFECT: [&str; 13] = [
    "_",
    "callback",
    "include_deleted",
    "include_drafts",
    "include_followers",
    "include_groups",
    "include_member_count",
    "include_password_hash",
    "include_plugin_data",
    "include_private",
    "include_tags",
    "include_users",
    "use_default_schema",
];

/// Flags that request extra data, which only some actions can return. An action that does not
/// support one still accepts the value false, and rejects true.
const EXTRA_DATA_FLAGS: [&str; 3] =
    ["include_datasets", "include_fields_schema", "include_tracking"];

/// The field that CKAN names in a validation error about unknown parameters.
pub(super) const UNKNOWN_PARAMETERS: &str = "__junk";

/// The maximum number of unknown parameters listed in an error message.
const LISTED_UNKNOWN_MAX: usize = 10;

/// Returns the names of the parameters that an action supports, separated by spaces.
const fn supported_parameters(action: Action) -> &'static str {
    match action {
        Action::CurrentPackages => "limit offset page",
        Action::DatastoreInfo => "id resource_id include_meta",
        // Words are not stemmed in any language, and totals are never estimated.
        Action::DatastoreSearch => {
            "resource_id id filters q full_text plain language distinct fields sort limit offset \
             records_format include_total include_next_page total_estimation_threshold _edition \
             _version _complete _strict"
        }
        Action::FormatAutocomplete
        | Action::GroupAutocomplete
        | Action::OrganizationAutocomplete
        | Action::PackageAutocomplete => "q limit",
        Action::GroupList => {
            "q groups type sort order_by limit offset all_fields include_dataset_count \
             include_extras"
        }
        Action::GroupPackageShow => "id limit",
        Action::GroupShow | Action::OrganizationShow => {
            "id include_datasets include_dataset_count include_extras"
        }
        Action::HelpShow => "name",
        Action::LicenseList | Action::SiteRead | Action::StatusShow => "",
        Action::EmptyList => "id permission include_dataset_count",
        Action::OrganizationList => {
            "q organizations type sort order_by limit offset all_fields include_dataset_count \
             include_extras"
        }
        Action::PackageList => "limit offset",
        // The last two only restore the map in ckanext-spatial's search form.
        Action::PackageSearch => {
            "q fq fq_list sort rows start fl facet facet.field facet.limit facet.mincount extras \
             ext_bbox ext_location ext_prev_extent"
        }
        Action::PackageShow => "id name_or_id",
        Action::ResourceSearch => "query order_by limit offset",
        Action::ResourceShow => "id",
        Action::TagAutocomplete | Action::TagSearch => "query q vocabulary_id limit offset",
        Action::TagList => "query q vocabulary_id limit offset all_fields",
        Action::TagShow => "id vocabulary_id include_datasets",
    }
}

/// Rejects the arguments that an action would not honour.
pub(super) fn check(action: Action, arguments: &Arguments) -> Result<(), Failure> {
    match check_among(supported_parameters(action), arguments) {
        Err(Failure::Validation(UNKNOWN_PARAMETERS, why)) if action == Action::PackageSearch => {
            Err(Failure::Query(why))
        }
        other => other,
    }
}

/// Rejects the arguments that are not in a space-separated list and could change the result.
pub(super) fn check_among(accepted: &str, arguments: &Arguments) -> Result<(), Failure> {
    let is_accepted = |name: &str| accepted.split(' ').any(|known| known == name);
    for flag in EXTRA_DATA_FLAGS {
        if !is_accepted(flag) && arguments.flag(flag, false)? {
            return Err(Failure::Validation(flag, "Not supported by this action".to_owned()));
        }
    }

    let unknown = arguments.with_values().map(|(name, _)| name).filter(|name| {
        !is_accepted(name) && !WITHOUT_EFFECT.contains(name) && !EXTRA_DATA_FLAGS.contains(name)
    });
    let unknown: Vec<String> = unknown.take(LISTED_UNKNOWN_MAX).map(shown).collect();
    if unknown.is_empty() {
        return Ok(());
    }

    let why = format!(
        "Invalid parameters: [{}]; the supported parameters are [{}]",
        unknown.join(", "),
        accepted.replace(' ', ", ")
    );
    Err(Failure::Validation(UNKNOWN_PARAMETERS, why))
}
