//! API endpoints for uploading, downloading and removing shared files.
//!
//! Invariant: a browser never renders an untrusted file as a page of this site (XSS). The file is
//! served as an attachment, with the media type that its agency declared.

use axum::Json;
use axum::body::{Body, Bytes};
use axum::extract::{Request, State};
use axum::http::header::{
    AsHeaderName, CACHE_CONTROL, CONTENT_DISPOSITION, CONTENT_LENGTH, CONTENT_SECURITY_POLICY,
    ETAG, IF_MATCH, IF_NONE_MATCH, IF_RANGE, IF_UNMODIFIED_SINCE, RANGE,
};
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::{IntoResponse as _, Response};
use dela_catalogue::shared_files::with_files_at;
use dela_catalogue::vocabulary;
use dela_core::files::availability::ensure_served;
use dela_core::files::cache::DatasetRef;
use dela_core::files::tables::file_schemas;
use dela_core::files::uploads::{UploadError, UploadId};
pub(crate) use dela_core::publish::edition_files::SharedEdition as Shared;
use dela_core::publish::{EditionOptions, Submitter};
use dela_core::query::{Index, IndexError};
use dela_core::usage::UsageKind;
use dela_files::{Files, Received};
use dela_protocol::api::{EditionReport, Extended, Problem};
use dela_protocol::dcat::{Distribution, Resource, term};
use dela_protocol::description::{Description, Node, Object, Triple};
use dela_protocol::edition::{DataFile, is_bidi_control};
use dela_protocol::id::{AgencyId, EntityId, FileId};
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;
use dela_protocol::note::Note;
use futures::{Stream, StreamExt as _};
use tokio::io::AsyncWriteExt as _;

use super::check::language_of;
use super::schemas::{FileReport, Supplied};
use super::{datasets, uploads};
use crate::app::App;
use crate::error::{ApiError, Kind, Problems, Situation};
use crate::middleware::usage::{UsageRecorder, Use};
use crate::public_url::PublicAddress;
use crate::request::{Parameters, Segment, Segments, blocking, media_type, not_taken, to_the_end};
use crate::response::Accounted;
use crate::response::conditional::lists_tag;
use crate::url;

mod content;

/// Upload a file to a dataset
///
/// This node stores the file and announces it to all other nodes in a signed edition, which
/// includes the columns and first rows of its tables. Uploading a file with the same name creates a
/// new edition, and uploading the same bytes again changes nothing. A file with personal identity
/// numbers or hidden workbook content is rejected with `findings`, unless `anyway` is set. A
/// dataset with restricted or non-public access rights cannot have files. If the node's copy of the
/// current edition is lost or damaged, uploading it again repairs it.
///
/// The tables are read by the schema in `schema`, or else by the one that was last confirmed for
/// the file, or else by inference. The response has the schemas, the warnings about the tables, and
/// the difference from the previous edition.
///
/// A file that follows a table is rejected as a failed export if it is empty, a web page or an error
/// document, or has no rows and none of the previous columns, unless `anyway` is set. A sharp
/// change, such as the loss of confirmed columns or of half the rows, is published with a warning.
/// With `guard`, or if the dataset's guard is on, it is held for review instead.
///
/// A file can have at most 1 GiB. A larger `Content-Length` gets status 413 at once.
///
/// Instead of sending a body, you can name a completed resumable upload with `upload`.
#[utoipa::path(
    post,
    path = "/api/v1/datasets/{id}/files",
    operation_id = "put",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("id" = String, Path,
            description = "The dataset's id, the first 8 or more digits of its id, or its IRI"),
        ("name" = String, Query, description = "The name of the file"),
        ("anyway" = Option<bool>, Query, 
            description = "Share the file despite privacy findings or a failed export"),
        ("guard" = Option<bool>, Query,
            description = "Hold the file for review if it has a sharp change"),
        ("ask" = Option<bool>, Query,
            description = "Reject the file for any finding, so that the client can ask its user \
            and repeat the request with `anyway`"),
        ("upload" = Option<String>, Query,
            description = "The id of a completed upload at `/api/v1/uploads`, instead of a request \
            body"),
        ("schema" = Option<String>, Query,
            description = "The id of a completed upload with a Table Schema or CSVW document"),
        ("replaces" = Option<String>, Query,
            description = "The name of the dataset's file that this is a new edition of, if that \
            has another name"),
        ("conforms_to" = Option<Vec<String>>, Query,
            description = "A specification for the dataset to join, by its IRI or id (repeatable)"),
        ("dry_run" = Option<bool>, Query,
            description = "Preview the edition without sharing the file"),
        ("language" = Option<String>, Query,
            description = "The language of findings and warnings: sv or en"),
    ),
    request_body(content = Vec<u8>, content_type = "application/octet-stream",
        description = "The file"),
    responses(
        (status = 200, body = EditionReport, description = "The file's edition"),
        (status = 409, body = Problem, content_type = "application/problem+json",
            description = "The file is held for review, for the reasons in `findings`"),
        (status = 422, body = Problem, content_type = "application/problem+json",
            description = "The file was rejected for the reasons in `findings`"),
        Problems
    )
)]
pub(crate) async fn put(
    State(app): State<App>,
    Segment(id): Segment,
    headers: HeaderMap,
    mut parameters: Parameters,
    stream: Body,
) -> Result<Json<FileReport>, ApiError> {
    let (name, dataset) = (named(&mut parameters)?, datasets::name(&id)?);
    let submitter = match (parameters.flag("guard")?, parameters.flag("ask")?) {
        (false, true) => Submitter::Person,
        (is_guarded, _) => Submitter::Program { is_guarded },
    };
    let language = language_of(&mut parameters, &headers)?;
    let mut options = EditionOptions::new(None, &name, submitter, language);
    options.media_type = media_type(&headers).map(str::to_owned);
    (options.anyway, options.dry_run) = (parameters.flag("anyway")?, parameters.flag("dry_run")?);
    options.file.replaces = parameters.one("replaces")?;
    options.conforms_to = parameters.many("conforms_to");
    let (upload, schema) = (uploads::named(&mut parameters)?, Supplied::named(&mut parameters)?);
    parameters.finish()?;
    let supplied = Supplied::uploaded(&app, schema, language).await?;
    let received = receive(&app, upload, &headers, stream).await?;
    let report = to_the_end(Box::pin(async move {
        options.dataset = Some(app.publisher.own_dataset(dataset).await?);
        let (plan, more) = supplied.prepare(&app, received, options).await?;
        Ok::<_, ApiError>(Extended { base: app.publisher.commit(plan).await?, more })
    }));
    report.await.map(Json)
}

/// Returns the file of a request: a completed upload, or else the body.
pub(crate) async fn receive(
    app: &App,
    upload: Option<UploadId>,
    headers: &HeaderMap,
    body: Body,
) -> Result<Received, ApiError> {
    if let Some(upload) = upload {
        return uploads::whole(app, upload).await;
    }
    let declared = number(headers, &CONTENT_LENGTH).unwrap_or_default();
    write(app.publisher.files(), body.into_data_stream(), declared).await
}

/// Returns the number in a header, if there is one.
pub(crate) fn number(headers: &HeaderMap, name: impl AsHeaderName) -> Option<u64> {
    headers.get(name)?.to_str().ok()?.parse().ok()
}

/// Returns the name of a file, which has to be given.
pub(crate) fn named(parameters: &mut Parameters) -> Result<String, ApiError> {
    parameters.one("name")?.ok_or_else(|| {
        let hint = "add a name such as ?name=prover.csv; it stays the same across editions";
        ApiError::new(Kind::BadRequest, "the file has no name", hint)
    })
}

/// Writes a file as it comes; `declared` is how long it is said to be, if that is known.
pub(crate) async fn write<E: std::error::Error + 'static>(
    files: &Files,
    pieces: impl Stream<Item = Result<Bytes, E>>,
    declared: u64,
) -> Result<Received, ApiError> {
    if declared > SHARED_FILE_BYTES_MAX {
        return Err(UploadError::TooLarge.into());
    }
    files.demand_room(declared).map_err(UploadError::Disk)?;
    let draft = files.draft();
    let file = tokio::fs::File::create(draft.path()).await.map_err(UploadError::Disk)?;
    pour(pieces, file, SHARED_FILE_BYTES_MAX, || UploadError::TooLarge.into()).await?;
    blocking(move || Files::received(draft).map_err(UploadError::Disk)).await
}

/// Writes pieces as they come, as far as there are no more bytes than may be; returns how many
/// there were.
pub(crate) async fn pour<E: std::error::Error + 'static>(
    pieces: impl Stream<Item = Result<Bytes, E>>,
    mut file: tokio::fs::File,
    bytes_max: u64,
    too_many: impl Fn() -> ApiError,
) -> Result<u64, ApiError> {
    let (mut pieces, mut bytes) = (core::pin::pin!(pieces), 0_u64);
    while let Some(piece) = pieces.next().await {
        let piece = piece.map_err(|error| not_taken(&error))?;
        bytes += u64::try_from(piece.len()).unwrap_or(u64::MAX);
        if bytes > bytes_max {
            return Err(too_many());
        }
        file.write_all(&piece).await.map_err(UploadError::Disk)?;
    }
    file.flush().await.map_err(UploadError::Disk)?;
    Ok(bytes)
}

/// Download a dataset's file
///
/// Returns the newest edition, or the immutable edition whose hash is given in `edition`. `Range`
/// requests are supported. A node that lacks the file sends verified bytes while it fetches the
/// rest, and closes the connection before `Content-Length` is reached if that fails.
#[utoipa::path(
    get,
    path = "/dataset/{id}/file/{name}",
    operation_id = "file",
    tag = "datasets",
    params(
        ("id" = String, Path,
            description = "The dataset's id, the first 8 or more digits of its id, or its IRI"),
        ("name" = String, Path, description = "The name of the file"),
        ("edition" = Option<String>, Query,
            description = "The BLAKE3 hash of the edition to download"),
    ),
    responses(
        (status = 200, description = "The file, with the media type of its edition",
            content((Vec<u8> = "application/octet-stream"), (Vec<u8> = "*/*"))),
        (status = 206, description = "The requested range", content((Vec<u8> = "*/*"))),
        (status = 304, description = "The edition matches `If-None-Match`"),
        Problems
    )
)]
pub(crate) async fn file(
    State(app): State<App>,
    Segments(segments): Segments,
    mut parameters: Parameters,
    mut request: Request,
) -> Result<Response, ApiError> {
    let [id, name] = <[String; 2]>::try_from(segments).unwrap_or_default();
    let wanted: Option<FileId> = parameters.parsed("edition", "the hash of an edition")?;
    // The language is that of the page, which has links to here.
    parameters.one("lang")?;
    parameters.finish()?;
    let (finder, dataset, named) = (app.clone(), datasets::name(&id)?, name.clone());
    let find = move || edition(&finder, &dataset, Some(&named), wanted.as_ref());
    let shared = blocking(find).await?;
    let tag = format!("\"{}\"", shared.edition.file);
    let headers = request.headers_mut();
    if headers.contains_key(IF_MATCH) {
        if !lists_tag(headers, &IF_MATCH, &tag) {
            let hint = "download it again from the start, or name an edition with ?edition=HASH";
            let mut error = ApiError::new(Kind::BadRequest, "the file has changed", hint);
            error.problem.status = StatusCode::PRECONDITION_FAILED.as_u16();
            return Err(error);
        }
        // `ServeFile` would compare it with a tag of its own.
        headers.remove(IF_MATCH);
        headers.remove(IF_UNMODIFIED_SINCE);
    }
    if lists_tag(headers, &IF_NONE_MATCH, &tag) {
        return Ok((StatusCode::NOT_MODIFIED, [(ETAG, tag)]).into_response());
    }
    if headers.get(IF_RANGE).is_some_and(|held| held != tag.as_str()) {
        // A range of another edition would corrupt the client's copy.
        headers.remove(RANGE);
    }
    let mut response = Box::pin(app.send_file(&shared, request)).await?;
    let headers = response.headers_mut();
    let mut set = |header, value: &str| {
        if let Ok(value) = HeaderValue::from_str(value) {
            headers.insert(header, value);
        }
    };
    set(CONTENT_DISPOSITION, &saved_as(&shared.name));
    set(CONTENT_SECURITY_POLICY, "sandbox; default-src 'none'");
    set(ETAG, &tag);
    // An edition never changes, but it can be taken back: caches must revalidate.
    set(CACHE_CONTROL, "no-cache");
    // It is read from the disk as it is sent, and takes no memory.
    response.extensions_mut().insert(Accounted);
    UsageRecorder::here().put(Use::Of(shared.named.dataset, UsageKind::File));
    Ok(response)
}

/// Says under which name a browser saves a file (RFC 6266).
pub(crate) fn saved_as(name: &str) -> String {
    let name = name.replace(is_bidi_control, "_");
    format!("attachment; filename*=UTF-8''{}", url::segment(&name))
}

/// Returns the files that an agency shares with an entry, and its id.
pub(crate) fn shared_with(
    index: &Index,
    agency: &AgencyId,
    iri: &str,
) -> Result<(EntityId, Vec<DataFile>), IndexError> {
    let dataset = EntityId::of(agency, iri);
    let editions = index.editions(agency, &dataset)?;
    Ok((dataset, editions.map(|editions| editions.files).unwrap_or_default()))
}

/// Returns the address of a file at this node, which stays when its bytes change.
pub(crate) fn address(here: &PublicAddress, dataset: &EntityId, file: &DataFile) -> String {
    here.of(&format!("/dataset/{dataset}/file/{}", url::segment(&file.name)))
}

/// Returns the distributions that a dataset's uploaded files add to its description.
fn distributions(
    here: &PublicAddress,
    dataset: &EntityId,
    files: &[DataFile],
    resource: &Resource,
) -> Vec<Distribution> {
    let effective = with_files_at(resource, files, |file| address(here, dataset, file));
    effective.distribution.iter().skip(resource.distribution.len()).cloned().collect()
}

/// Returns a format as DCAT-AP-SE writes it: as a media type, if there is one that identifies it.
/// The `dcat-ap` profile converts that to the EU's vocabulary.
fn format_object(format: String) -> Object {
    let is_same = |iri: &String| vocabulary::format(iri).key == vocabulary::format(&format).key;
    match vocabulary::media_type(&format).filter(is_same) {
        Some(iri) => Object::plain(iri.trim_start_matches(MEDIA_TYPES)),
        None if format.contains("://") => Object::Iri(format),
        None => Object::plain(format),
    }
}

/// Returns what an agency offers, for portals of data, with the files that it shares. They
/// would take a note for a service.
pub(crate) fn descriptions(
    index: &Index,
    here: &PublicAddress,
    agency: &AgencyId,
) -> Result<Vec<Description>, IndexError> {
    let mut all = index.descriptions(agency)?;
    all.retain(|one| Note::of(one).is_none());
    all.iter_mut().try_for_each(|one| add_files(index, here, agency, one))?;
    Ok(all)
}

/// Adds to a description the files that its agency shares, as distributions, if there are any
/// and there is room for them.
pub(crate) fn add_files(
    index: &Index,
    here: &PublicAddress,
    agency: &AgencyId,
    description: &mut Description,
) -> Result<(), IndexError> {
    let (dataset, files) = shared_with(index, agency, description.iri())?;
    // Most have none, and are not looked into for that.
    if files.is_empty() {
        return Ok(());
    }
    let resource = Resource::of(description);
    let shared = distributions(here, &dataset, &files, &resource);
    let entity = Node::Iri(description.iri().to_owned());
    let known = description.triples();
    let mut triples: Vec<Triple> = known
        .map(|(subject, predicate, object)| (subject.clone(), predicate.to_owned(), object.clone()))
        .collect();
    for one in shared {
        let address = one.iri.unwrap_or_default();
        let subject = Node::Iri(address.clone());
        let mut say = |predicate: &str, object: Object| {
            triples.push((subject.clone(), predicate.to_owned(), object));
        };
        say(term::RDF_TYPE, Object::Iri(term::DCAT_CLASS_DISTRIBUTION.to_owned()));
        let bytes = one.byte_size.unwrap_or_default();
        let number = format!("{}nonNegativeInteger", term::XSD);
        say(term::DCAT_BYTE_SIZE, Object::typed(bytes, number));
        for title in one.title {
            say(term::DCTERMS_TITLE, Object::plain(title.text));
        }
        for format in one.format {
            say(term::DCTERMS_FORMAT, format_object(format));
        }
        if let Some(at) = one.modified {
            say(term::DCTERMS_MODIFIED, Object::typed(at, format!("{}dateTime", term::XSD)));
        }
        let iri = |name: &String| format!("{MEDIA_TYPES}{}", name.trim_start_matches(MEDIA_TYPES));
        for (predicate, addresses) in [
            (term::DCAT_ACCESS_URL, vec![here.of(&format!("/dataset/{dataset}"))]),
            (term::DCAT_DOWNLOAD_URL, one.download_url),
            (term::DCAT_MEDIA_TYPE, one.media_type.iter().map(iri).collect()),
            (term::DCTERMS_LICENSE, one.license),
        ] {
            for iri in addresses {
                say(predicate, Object::Iri(iri));
            }
        }
        triples.push((entity.clone(), term::DCAT_DISTRIBUTION.to_owned(), Object::Iri(address)));
    }
    if let Ok(with_files) = Description::new(description.iri(), triples) {
        *description = with_files;
    }
    Ok(())
}

/// The prefix of the IRIs of media types.
const MEDIA_TYPES: &str = "https://www.iana.org/assignments/media-types/";

/// Finds an edition of a dataset's file: where none is named, of the one that had it, or the
/// first with a table.
pub(crate) fn edition(
    app: &App,
    dataset: &dela_core::query::DatasetName,
    name: Option<&str>,
    wanted: Option<&FileId>,
) -> Result<Shared, ApiError> {
    let view = app.index.dataset(dataset)?;
    let named = DatasetRef { agency: view.summary.agency, dataset: view.summary.id };
    let files = view.files;
    if !files.is_empty() {
        ensure_served(&app.index, &named.agency).map_err(|reason| {
            ApiError::new(Kind::Gone, reason.to_string(), "ask the agency itself for the file")
        })?;
    }
    let names = || files.iter().map(|file| file.name.as_str()).collect::<Vec<_>>().join(", ");
    let is_wanted = |file: &&DataFile| match (name, wanted) {
        (Some(name), _) => file.name == name,
        (None, Some(wanted)) => file.editions.iter().any(|one| one.file == *wanted),
        (None, None) => file.has_table(),
    };
    let any = || files.first().filter(|_| name.is_none());
    // Links and citations keep working when a file is replaced by one with another name.
    let had_the_name = |file: &&DataFile| {
        let schemas = file_schemas(&app.index, named, &file.name).ok().flatten();
        schemas.is_some_and(|it| it.former_names.iter().any(|former| Some(&**former) == name))
    };
    let renamed = || files.iter().find(had_the_name);
    let Some(file) = files.iter().find(is_wanted).or_else(any).or_else(renamed) else {
        let detail = "the dataset has no such shared file";
        let hint = if files.is_empty() {
            "the dataset's description links to its data".to_owned()
        } else {
            format!("the dataset's files are: {}", names())
        };
        return Err(ApiError::new(Kind::NotFound, detail, hint).because(Situation::NoFile));
    };
    let mut editions = file.editions.iter();
    match wanted {
        None => editions.next(),
        Some(wanted) => editions.find(|one| one.file == *wanted),
    }
    .map(|edition| Shared { named, name: file.name.clone(), edition: edition.clone() })
    .ok_or_else(|| {
        let hint = "older editions are kept for a limited time; omit `edition` to get the newest";
        ApiError::new(Kind::Gone, "this edition is no longer available", hint)
            .because(Situation::EditionRemoved)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_is_saved_under_its_name() {
        assert_eq!(saved_as("a b\"å.csv"), "attachment; filename*=UTF-8''a%20b%22%C3%A5.csv");
        assert_eq!(saved_as("r\u{202e}vsc.exe"), "attachment; filename*=UTF-8''r_vsc.exe");
    }
}
