//! Sends a file to the node as a resumable upload, and retries with backoff if that is interrupted.

use std::fs::File;
use std::io::{self, Seek as _, SeekFrom};
use std::path::Path;
use std::thread;
use std::time::Duration;

use dela_protocol::id::FileId;
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;

use crate::client::{Client, ClientError};
use crate::error::Error;
use crate::output::{Output, bytes, clean, number};

/// The backoff between attempts to resume an upload, in seconds. It starts over whenever the upload
/// progresses. The first delays cover a node's restart, and the total a network outage of a few
/// minutes.
const RETRY_DELAYS_S: [u64; 10] = [1, 2, 4, 8, 15, 30, 30, 30, 60, 60];

/// Refuses a file that no node accepts, without reading it. `display_name` is its name in the message.
pub(in crate::commands) fn refuse_oversized(path: &str, display_name: &str) -> Result<(), Error> {
    let length = Path::new(path).metadata().map_or(0, |metadata| metadata.len());
    if length <= SHARED_FILE_BYTES_MAX {
        return Ok(());
    }
    let length = number(length);
    let limit_gib = SHARED_FILE_BYTES_MAX >> 30;
    let message = format!(
        "{display_name} has {length} bytes, more than the limit of {limit_gib} GiB for shared files"
    );
    Err(Error::refused(message).hint(
        "split it into several files, for example one for each year; or host it on a web server \
         and link to it with `dela publish --download URL`",
    ))
}

pub(super) fn open(path: &str) -> Result<(File, u64), Error> {
    let opened = File::open(path).and_then(|file| Ok((file.metadata()?, file)));
    match opened {
        Ok((metadata, file)) if metadata.is_file() => Ok((file, metadata.len())),
        Ok(_) => Err(Error::refused(format!("{path} is not a regular file"))
            .hint("upload one file at a time")),
        Err(error) => Err(Error::cannot_read(path, &error)),
    }
}

/// Uploads a file, or the part that the node lacks, and returns the upload's id. Resumes with
/// backoff if the connection breaks.
pub(super) fn send(
    client: &Client,
    path: &str,
    name: &str,
    output: &mut Output,
) -> Result<String, Error> {
    let read_error = |error: io::Error| Error::cannot_read(path, &error);
    let node_error = |error: ClientError| Error::from(error).in_file(path);

    let (mut file, length) = open(path)?;
    let hash = hash_with_progress(&file, length, name, output).map_err(read_error)?;
    let mut upload = client.begin_upload(&hash, length).map_err(node_error)?;
    if upload.offset > 0 {
        output.say(&format!("resuming: {} already uploaded", bytes(upload.offset)));
    }

    let bar = output.byte_progress(length, &format!("Uploading {}", clean(name)));
    let mut delays_s = RETRY_DELAYS_S.into_iter();
    while upload.offset < length {
        bar.set_position(upload.offset);
        file.seek(SeekFrom::Start(upload.offset)).map_err(read_error)?;
        let result = client.go_on(&upload, &mut bar.wrap_read(&file), length - upload.offset);
        let Err(error) = result else { break };

        let resumed =
            retry_with_backoff(error, &mut delays_s, || client.begin_upload(&hash, length))
                .map_err(node_error)?;
        // Progress resets the backoff.
        if resumed.offset > upload.offset {
            delays_s = RETRY_DELAYS_S.into_iter();
        }
        upload = resumed;
    }
    bar.finish_and_clear();
    Ok(upload.id)
}

fn hash_with_progress(file: &File, length: u64, name: &str, output: &Output) -> io::Result<FileId> {
    let mut hasher = blake3::Hasher::new();
    let bar = output.byte_progress(length, &format!("Hashing {}", clean(name)));
    let result = hasher.update_reader(bar.wrap_read(file));
    bar.finish_and_clear();
    Ok(FileId::from_bytes(*result?.finalize().as_bytes()))
}

/// Repeats `request` until it succeeds, the error is permanent, or the delays run out.
fn retry_with_backoff<T>(
    mut last_error: ClientError,
    delays_s: &mut impl Iterator<Item = u64>,
    request: impl Fn() -> Result<T, ClientError>,
) -> Result<T, ClientError> {
    while is_transient(&last_error)
        && let Some(delay_s) = delays_s.next()
    {
        thread::sleep(Duration::from_secs(delay_s));
        match request() {
            Ok(response) => return Ok(response),
            Err(error) => last_error = error,
        }
    }
    Err(last_error)
}

/// Returns whether the error is temporary, so that a retry may succeed.
fn is_transient(error: &ClientError) -> bool {
    match error {
        ClientError::Unreachable { .. } | ClientError::BrokenOff { .. } => true,
        // The request timed out, another client is uploading the same file, or the node is
        // starting.
        other => matches!(other.status(), Some(408 | 409 | 503)),
    }
}
