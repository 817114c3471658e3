//! Adds the fields of [`Extended`](dela_protocol::api::Extended) bodies to the schemas that they
//! extend, so that the API description shows one object under its released name.

use dela_protocol::api::{
    CouncilReport, DataUrls, DatasetSpecifications, DatasetView, Deed, DescriptionChanges,
    EditionReport, Event, EventDetails, HealthChecks, HealthReport, ImportFiles, ImportReport,
    LinkList, MotionOutcomes, NamedToken, NetworkRoles, NewDataset, NewDatasetDetails, NoteReport,
    NoteWarnings, PeerList, PublishReport, Resignation, SearchPage, Source, SourceFiles,
    SourceReport, UploadNotices, Voted,
};
use dela_protocol::api::{
    DatasetSummary, EntryListing, ListingSettings, NewSource, NewToken, SourceChange,
    SourcePublishers, TokenScope,
};
use dela_protocol::edition::DataFile;
use utoipa::ToSchema;
use utoipa::openapi::{Components, Object, RefOr, Schema};

use crate::api::datasets::StatedTables;
use crate::api::editions::ListedFile;
use crate::api::links::LinkAdvice;
use crate::api::rows::page::{CombinedRowPage, RowPage, SqlResult};
use crate::api::schemas::TableNotices;
use crate::api::sources::SourceCompleteness;
use crate::api::tokens::{DeedSentence, TokenCreator};
use crate::search::SearchNotices;
use crate::search::values::MatchingValues;

/// Extends every schema that has gained fields since its release.
pub(super) fn apply(components: &mut Components) {
    add::<RowPage<'_>>(components);
    add::<CombinedRowPage<'_>>(components);
    add::<SqlResult<'_>>(components);

    extend::<DatasetView, DatasetSpecifications>(components);
    extend::<DatasetView, DataUrls>(components);
    extend::<DatasetView, StatedTables>(components);
    extend::<DataFile, DataUrls>(components);
    extend::<ListedFile, DataUrls>(components);
    extend::<CouncilReport, MotionOutcomes>(components);
    extend::<Voted, MotionOutcomes>(components);
    extend::<Resignation, MotionOutcomes>(components);
    extend::<PeerList, NetworkRoles>(components);
    extend::<Deed, DeedSentence>(components);
    extend::<NamedToken, TokenCreator>(components);
    extend::<NamedToken, TokenScope>(components);
    extend::<NewToken, TokenScope>(components);
    extend::<NewDataset, NewDatasetDetails>(components);
    extend::<EditionReport, UploadNotices>(components);
    extend::<EditionReport, TableNotices>(components);
    extend::<PublishReport, TableNotices>(components);
    extend::<PublishReport, DescriptionChanges>(components);
    extend::<SearchPage, SearchNotices>(components);
    extend::<SearchPage, MatchingValues>(components);
    extend::<Event, EventDetails>(components);
    extend::<NoteReport, NoteWarnings>(components);
    extend::<HealthReport, HealthChecks>(components);
    extend::<ImportReport, ImportFiles>(components);
    extend::<LinkList, LinkAdvice>(components);
    extend::<Source, SourceFiles>(components);
    extend::<Source, SourceCompleteness>(components);
    extend::<Source, ListingSettings>(components);
    extend::<Source, SourcePublishers>(components);
    extend::<NewSource, ListingSettings>(components);
    extend::<SourceChange, ListingSettings>(components);
    extend::<DatasetSummary, EntryListing>(components);
    extend::<SourceReport, ImportFiles>(components);

    if let Some(sort) = components.schemas.get_mut("Sort").and_then(own_fields) {
        sort.enum_values.get_or_insert_default().push("id".into());
    }
}

/// Adds the schema of a body that no annotation names.
fn add<Body: ToSchema>(components: &mut Components) {
    add_referenced::<Body>(components);
    components.schemas.insert(Body::name().into_owned(), Body::schema());
}

fn add_referenced<Body: ToSchema>(components: &mut Components) {
    let mut referenced = Vec::new();
    Body::schemas(&mut referenced);
    for (name, schema) in referenced {
        components.schemas.entry(name).or_insert(schema);
    }
}

/// Adds the fields of `More` to the schema of `Base`, as optional fields.
fn extend<Base: ToSchema, More: ToSchema>(components: &mut Components) {
    add_referenced::<More>(components);
    let base = components.schemas.get_mut(&*Base::name()).and_then(own_fields);
    let (Some(base), RefOr::T(Schema::Object(more))) = (base, More::schema()) else {
        unreachable!("{} and {} are structs of the API", Base::name(), More::name());
    };
    base.properties.extend(more.properties);
}

/// Returns the fields of a struct, apart from those that it flattens into itself.
fn own_fields(schema: &mut RefOr<Schema>) -> Option<&mut Object> {
    match schema {
        RefOr::T(Schema::Object(object)) => Some(object),
        RefOr::T(Schema::AllOf(all)) => all.items.iter_mut().find_map(own_fields),
        _ => None,
    }
}
