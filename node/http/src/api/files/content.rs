//! Finds the bytes of an edition: among the agency's own files, in the cache, among the replicas,
//! or at other nodes.

use std::path::PathBuf;

use axum::body::Body;
use axum::extract::Request;
use axum::response::Response;
use dela_core::files::cache::{CacheError, FileCache};
use dela_core::publish::storage::edition_files::SharedEdition;
use dela_files::Condition;
use mime_guess::mime::APPLICATION_OCTET_STREAM;

use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::request::blocking;
use crate::response::range::Selection;
use crate::response::stored_file;

impl App {
    /// Responds with an edition or a range of it. Another agency's file is not parsed for this,
    /// and is sent while it arrives.
    pub(super) async fn send_file(
        &self,
        shared: &SharedEdition,
        request: Request,
    ) -> ApiResult<Response> {
        let SharedEdition { named: dataset, edition, .. } = shared;
        let media_type = edition.media_type.parse().unwrap_or(APPLICATION_OCTET_STREAM);
        let is_foreign = dataset.agency != self.index.own();

        let path = if is_foreign && let Some(cache) = &self.file_cache {
            if let Some(path) = self.local_copy(cache, shared).await? {
                Some(path)
            } else {
                // The file is sent while it arrives from other nodes, unless it is complete by now.
                let range = Selection::of(request.headers(), edition.bytes);
                if let Some(arriving) = cache.open(*dataset, edition, range.start()).await? {
                    let body = |bytes| Body::from_stream(arriving.read(bytes));
                    return Ok(range.respond(&media_type, body));
                }
                cache.files().find(&edition.file)
            }
        } else {
            self.intact_folder(shared).await?.find(&edition.file)
        };

        let path = path.ok_or_else(ApiError::file_removed)?;
        Box::pin(stored_file::send(&path, &media_type, request)).await
    }

    /// Returns the path of an intact copy of another agency's file, if this node has one.
    async fn local_copy(
        &self,
        cache: &FileCache,
        shared: &SharedEdition,
    ) -> ApiResult<Option<PathBuf>> {
        let own_files = self.publisher.files().clone();
        let cache = cache.clone();
        let dataset = shared.named;
        let file = shared.edition.file;
        let bytes = shared.edition.bytes;

        blocking(move || {
            Ok::<_, CacheError>(if own_files.condition(&file) == Condition::Intact {
                own_files.find(&file)
            } else if cache.has_intact(dataset, &file)? {
                cache.files().find(&file)
            } else {
                cache.intact_replica(&file, bytes)
            })
        })
        .await
    }
}
