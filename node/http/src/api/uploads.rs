//! Resumable uploads with the tus 1.0 protocol (<https://tus.io>).
//!
//! Client libraries for tus exist in many languages. To share a completed upload, pass its id as
//! `upload` to an endpoint that accepts a file.

use axum::body::{Body, to_bytes};
use axum::extract::Request;
use axum::http::header::{ALLOW, CONTENT_LENGTH, LOCATION};
use axum::http::{HeaderMap, HeaderName, HeaderValue, Method, StatusCode};
use axum::middleware::Next;
use axum::response::{IntoResponse as _, Response};
use dela_core::files::uploads::{UploadError, UploadId};
use dela_files::Received;
use dela_protocol::id::FileId;
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;

use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind};
use crate::request::upload::{number, write_chunks};
use crate::request::{Parameters, Segment, blocking, media_type};

const VERSION: &str = "1.0.0";
const TUS: HeaderName = HeaderName::from_static("tus-resumable");
const OFFSET: HeaderName = HeaderName::from_static("upload-offset");
const LENGTH: HeaderName = HeaderName::from_static("upload-length");
const METADATA: HeaderName = HeaderName::from_static("upload-metadata");
const OVERRIDE: HeaderName = HeaderName::from_static("x-http-method-override");

/// The maximum size of `Upload-Metadata`. Clients send a file name and a media type, and reverse
/// proxies commonly reject longer headers.
const METADATA_BYTES_MAX: usize = 8 * 1024;

/// The media type of upload data.
const MEDIA_TYPE: &str = "application/offset+octet-stream";

/// Middleware that adds the tus version to every response, and rejects requests for another
/// version or with a misplaced `X-HTTP-Method-Override` header.
pub(crate) async fn require_tus_version(request: Request, next: Next) -> Response {
    let requested_version = request.headers().get(TUS);
    let mut response =
        if requested_version.is_some_and(|requested_version| requested_version != VERSION) {
            (StatusCode::PRECONDITION_FAILED, [("tus-version", VERSION)]).into_response()
        } else if has_misplaced_override(&request) {
            let detail = "X-HTTP-Method-Override is not supported for this request";
            let hint = "send it with POST to the upload's URL, or use the method itself";
            ApiError::bad_request(detail, hint).into_response()
        } else {
            next.run(request).await
        };
    response.headers_mut().insert(TUS, HeaderValue::from_static(VERSION));
    response
}

/// Returns whether a request overrides its method where [`override_method`] does not handle it. A
/// safe method must not change data, because the audit log does not record it.
fn has_misplaced_override(request: &Request) -> bool {
    let method = request.method();
    let is_handled = method == Method::POST && request.uri().path() != "/api/v1/uploads";
    let named = request.headers().get(OVERRIDE).filter(|named| !named.is_empty());
    !is_handled && named.is_some_and(|named| named != method.as_str())
}

/// Start a resumable upload
///
/// Follows tus 1.0. If `blake3` is given, repeating the request resumes the existing upload, and
/// content that does not match the hash is rejected.
#[utoipa::path(
    post,
    path = "/api/v1/uploads",
    operation_id = "begin",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("Upload-Length" = u64, Header, description = "The size of the file in bytes"),
        ("Upload-Metadata" = Option<String>, Header,
            description = "The client's own metadata, at most 8 KiB, which HEAD returns unchanged"),
        ("blake3" = Option<String>, Query, description = "The BLAKE3 hash of the file"),
    ),
    responses(
        (status = 201,
            description = "`Location` is the upload's URL, and `Upload-Offset` is the number of \
            bytes received"),
    )
)]
pub(crate) async fn begin(
    app: App,
    headers: HeaderMap,
    mut parameters: Parameters,
    body: Body,
) -> ApiResult<Response> {
    // Some clients send an empty chunked body. Unless its end is read, the server closes the
    // connection on which they are about to send the file.
    drop(to_bytes(body, 0).await);

    let expected_hash: Option<FileId> = parameters.parsed("blake3", "64 hexadecimal digits")?;
    parameters.finish()?;
    let total_bytes = number(&headers, LENGTH).ok_or_else(|| {
        let hint = "send `Upload-Length`, so that the node can reserve space for the whole file";
        ApiError::bad_request("the file size is missing", hint)
    })?;
    let metadata = headers.get(METADATA).filter(|metadata| !metadata.is_empty()).cloned();
    if metadata.as_ref().is_some_and(|metadata| metadata.len() > METADATA_BYTES_MAX) {
        let detail = format!("Upload-Metadata is longer than {METADATA_BYTES_MAX} bytes");
        return Err(ApiError::bad_request(detail, "send less metadata"));
    }

    let uploads = app.publisher.uploads().clone();
    let begin = move || {
        let id = uploads.begin(expected_hash, total_bytes)?;
        if let Some(metadata) = metadata {
            uploads.set_metadata(&id, metadata.as_bytes())?;
        }
        Ok::<_, UploadError>((uploads.arrived(&id)?, id))
    };
    let (received_bytes, id) = blocking(begin).await?;
    let headers =
        [(LOCATION, format!("/api/v1/uploads/{id}")), (OFFSET, received_bytes.to_string())];
    Ok((StatusCode::CREATED, headers).into_response())
}

/// Get an upload's offset
#[utoipa::path(
    head,
    path = "/api/v1/uploads/{upload}",
    operation_id = "offset",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(("upload" = String, Path, description = "The upload's id, from the `Location` header")),
    responses(
        (status = 200,
            description = "`Upload-Offset` is the number of bytes received, and `Upload-Metadata` \
            is the metadata that the upload was started with"),
    )
)]
pub(crate) async fn offset(app: App, Segment(id): Segment) -> ApiResult<Response> {
    let id: UploadId = id.parse()?;
    let uploads = app.publisher.uploads().clone();
    let total_bytes = id.bytes;
    let read = move || Ok::<_, UploadError>((uploads.arrived(&id)?, uploads.metadata(&id)?));
    let (received_bytes, metadata) = blocking(read).await?;

    let headers = [(OFFSET, received_bytes.to_string()), (LENGTH, total_bytes.to_string())];
    let mut response = headers.into_response();
    if let Ok(value) = HeaderValue::from_bytes(&metadata)
        && !value.is_empty()
    {
        response.headers_mut().insert(METADATA, value);
    }
    Ok(response)
}

/// Append data to an upload
#[utoipa::path(
    patch,
    path = "/api/v1/uploads/{upload}",
    operation_id = "go_on",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("upload" = String, Path, description = "The upload's id, from the `Location` header"),
        ("Upload-Offset" = u64, Header, description = "The number of bytes already received"),
    ),
    request_body(content = Vec<u8>, content_type = "application/offset+octet-stream",
        description = "The next bytes of the file"),
    responses(
        (status = 204, description = "`Upload-Offset` is the number of bytes received so far"),
    )
)]
pub(crate) async fn append_upload(
    app: App,
    Segment(id): Segment,
    headers: HeaderMap,
    stream: Body,
) -> ApiResult<Response> {
    let id: UploadId = id.parse()?;
    if media_type(&headers) != Some(MEDIA_TYPE) {
        let hint = format!("send the data as `Content-Type: {MEDIA_TYPE}`");
        return Err(ApiError::new(
            Kind::UnsupportedMediaType,
            "wrong Content-Type for upload data",
            hint,
        ));
    }

    let offset = number(&headers, OFFSET).ok_or_else(|| {
        let hint = "send `Upload-Offset`; a HEAD request returns the number of bytes received";
        ApiError::bad_request("the upload offset is missing", hint)
    })?;

    let remaining_bytes = id.bytes.saturating_sub(offset);
    let too_large = || {
        let hint = "start a new upload with the file's full size";
        ApiError::new(Kind::TooLarge, "the data exceeds the upload's declared size", hint)
    };
    if number(&headers, CONTENT_LENGTH).is_some_and(|length| length > remaining_bytes) {
        return Err(too_large());
    }

    let uploads = app.publisher.uploads().clone();
    let file = blocking(move || uploads.go_on(&id, offset)).await?;
    let written_bytes =
        write_chunks(stream.into_data_stream(), file.into(), remaining_bytes, too_large).await?;
    Ok((StatusCode::NO_CONTENT, [(OFFSET, (offset + written_bytes).to_string())]).into_response())
}

/// Cancel an upload that has not been shared
#[utoipa::path(
    delete,
    path = "/api/v1/uploads/{upload}",
    operation_id = "give_up",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(("upload" = String, Path, description = "The upload's id, from the `Location` header")),
    responses((status = 204, description = "The upload was deleted"))
)]
pub(crate) async fn abort_upload(app: App, Segment(id): Segment) -> ApiResult<StatusCode> {
    let id: UploadId = id.parse()?;
    let uploads = app.publisher.uploads().clone();
    blocking(move || uploads.arrived(&id).map(|_| uploads.forget(&id))).await?;
    Ok(StatusCode::NO_CONTENT)
}

/// Send PATCH, HEAD or DELETE to an upload as POST
///
/// For clients and proxies that lack these methods. The request is handled as if it had the method
/// in `X-HTTP-Method-Override`, and takes that method's headers and body.
#[utoipa::path(
    post,
    path = "/api/v1/uploads/{upload}",
    operation_id = "override_upload_method",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("upload" = String, Path, description = "The upload's id, from the `Location` header"),
        ("X-HTTP-Method-Override" = String, Header, description = "PATCH, HEAD or DELETE"),
    ),
    responses(
        (status = 200, description = "The response to HEAD"),
        (status = 204, description = "The response to PATCH or DELETE"),
    )
)]
pub(crate) async fn override_method(
    app: App,
    id: Segment,
    headers: HeaderMap,
    body: Body,
) -> ApiResult<Response> {
    let method = headers.get(OVERRIDE).map(|name| name.as_bytes().to_ascii_uppercase());
    match method.as_deref() {
        Some(b"PATCH") => append_upload(app, id, headers, body).await,
        Some(b"HEAD") => offset(app, id).await,
        Some(b"DELETE") => Ok(abort_upload(app, id).await?.into_response()),
        _ => {
            let detail = "POST to an upload needs X-HTTP-Method-Override";
            let error =
                ApiError::new(Kind::MethodNotAllowed, detail, "set it to PATCH, HEAD or DELETE");
            Err(error.with(ALLOW, HeaderValue::from_static("HEAD, PATCH, DELETE")))
        }
    }
}

/// Get the supported tus features
#[utoipa::path(
    options,
    path = "/api/v1/uploads",
    operation_id = "ability",
    tag = "publishing",
    responses(
        (status = 204,
            description = "`Tus-Max-Size` is the size limit, and `Tus-Extension` lists the \
            extensions"),
    )
)]
pub(crate) async fn tus_options() -> Response {
    let headers = [
        ("tus-version", VERSION.to_owned()),
        ("tus-extension", "creation,termination".to_owned()),
        ("tus-max-size", SHARED_FILE_BYTES_MAX.to_string()),
    ];
    (StatusCode::NO_CONTENT, headers).into_response()
}

/// Returns the `upload` parameter, which names a completed upload in place of a request body.
pub(crate) fn upload_parameter(parameters: &mut Parameters) -> ApiResult<Option<UploadId>> {
    parameters.parsed("upload", "the last segment of the URL that POST /api/v1/uploads returned")
}

/// Returns the file of a completed upload.
pub(crate) async fn completed_file(app: &App, id: UploadId) -> ApiResult<Received> {
    let uploads = app.publisher.uploads().clone();
    blocking(move || -> Result<_, UploadError> { uploads.whole(&id) }).await
}

/// Records which edition an upload is about to become, so that the request can be repeated.
pub(crate) async fn keep_receipt(app: &App, id: UploadId, edition: FileId) -> ApiResult<()> {
    let uploads = app.publisher.uploads().clone();
    blocking(move || uploads.keep_receipt(&id, edition)).await
}
