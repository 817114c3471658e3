//! Sends a file to the node as a resumable upload, and retries with backoff if that is interrupted.

use std::fs::File;
use std::io::{Seek as _, SeekFrom};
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

/// Refuses a file that no node accepts, without reading it. `shown` is its name in the message.
pub(in crate::commands) fn refuse_oversized(path: &str, shown: &str) -> Result<(), Error> {
    let length = Path::new(path).metadata().map_or(0, |metadata| metadata.len());
    if length <= SHARED_FILE_BYTES_MAX {
        return Ok(());
    }
    let length = number(length);
    let limit = SHARED_FILE_BYTES_MAX >> 30;
    let message =
        format!("{shown} has {length} bytes, more than the limit of {limit} GiB for shared files");
    Err(Error::refused(message).hint(
        "split it into several files, for example one for each year; or host it on a web server \
         and link to it with `dela publish --download URL`",
    ))
}

pub(super) fn open(path: &str) -> Result<(File, u64), Error> {
    let opened = File::open(path).and_then(|file| Ok((file.metadata()?, file)));
    match opened {
        Ok((is, file)) if is.is_file() => Ok((file, is.len())),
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
    let (mut file, length) = open(path)?;
    let mut hasher = blake3::Hasher::new();
    let bar = output.progress(length, &format!("Hashing {}", clean(name)), true);
    let hashed = hasher.update_reader(bar.wrap_read(&file)).map(drop);
    bar.finish_and_clear();
    hashed.map_err(|error| Error::cannot_read(path, &error))?;
    let hash = FileId::from_bytes(*hasher.finalize().as_bytes());

    let mut begun =
        client.begin_upload(&hash, length).map_err(|error| Error::from(error).in_file(path))?;
    if begun.offset > 0 {
        output.say(&format!("resuming: {} already uploaded", bytes(begun.offset)));
    }

    let bar = output.progress(length, &format!("Uploading {}", clean(name)), true);
    let mut pauses = RETRY_DELAYS_S.iter();
    while begun.offset < length {
        bar.set_position(begun.offset);
        file.seek(SeekFrom::Start(begun.offset))
            .map_err(|error| Error::cannot_read(path, &error))?;
        let sent = client.go_on(&begun, &mut bar.wrap_read(&file), length - begun.offset);
        let Err(mut error) = sent else { break };
        // Retry until the node responds or the delays run out. Progress resets the backoff.
        begun = loop {
            let pause = if is_transient(&error) { pauses.next() } else { None };
            let Some(pause) = pause else { return Err(Error::from(error).in_file(path)) };
            thread::sleep(Duration::from_secs(*pause));
            match client.begin_upload(&hash, length) {
                Ok(again) => {
                    if again.offset > begun.offset {
                        pauses = RETRY_DELAYS_S.iter();
                    }
                    break again;
                }
                Err(again) => error = again,
            }
        };
    }
    bar.finish_and_clear();
    Ok(begun.id)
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
