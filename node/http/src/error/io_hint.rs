//! Chooses the hint for an error of the operating system.

use std::io;

use dela_core::publish::HINT_DISK;
use dela_core::sandbox::{NOT_STARTED_HINT, ReadError};

/// `ENFILE` and `EMFILE`, which have no `ErrorKind`. Linux and macOS use the same numbers.
const TOO_MANY_OPEN_FILES: [i32; 2] = [23, 24];

const HINT_OPEN_FILES: &str = "retry in a moment; if it recurs, the node's operator must raise its \
    limit on open files (LimitNOFILE in systemd, or `ulimit -n`)";
const HINT_OTHER: &str = "the node's operator must check that the data folder is writable and that \
    its disk works; `dela doctor` may show the cause";

/// Returns the remedy for an error. Only a full disk gets the advice to free space.
pub(super) fn io_hint(error: &io::Error) -> &'static str {
    if matches!(error.kind(), io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded) {
        return HINT_DISK;
    }
    if has_too_many_open_files(error) {
        return HINT_OPEN_FILES;
    }

    // The error may wrap another I/O error, which has the real cause.
    let inner = error.get_ref().map(|inner| inner as &dyn std::error::Error);
    let mut causes = core::iter::successors(inner, |cause| cause.source());
    causes.find_map(|cause| cause.downcast_ref()).map_or(HINT_OTHER, io_hint)
}

/// Returns the remedy for a parser that did not start.
pub(super) fn parser_hint(error: &ReadError) -> &'static str {
    match error {
        ReadError::NotStarted(cause) if has_too_many_open_files(cause) => HINT_OPEN_FILES,
        _ => NOT_STARTED_HINT,
    }
}

fn has_too_many_open_files(error: &io::Error) -> bool {
    error.raw_os_error().is_some_and(|code| TOO_MANY_OPEN_FILES.contains(&code))
}

#[cfg(test)]
mod tests {
    use dela_core::files::cache::CacheError;
    use dela_core::files::uploads::UploadError;
    use dela_core::publish::PublishError;

    use super::*;
    use crate::error::ApiError;

    /// The process, and the whole system, has too many open files.
    const EMFILE: i32 = 24;
    const ENFILE: i32 = 23;

    /// Asserts that publishing, uploading and caching all give this hint for a disk error.
    #[track_caller]
    fn assert_hint_for_disk_error(error: fn() -> io::Error, hint: &str) {
        let responses: [ApiError; 3] = [
            PublishError::Disk(error()).into(),
            UploadError::Disk(error()).into(),
            CacheError::Disk(error()).into(),
        ];
        for response in responses {
            assert_eq!(response.problem.hint.as_deref(), Some(hint), "{}", error());
        }
    }

    #[test]
    fn a_parser_that_lacks_file_descriptors_is_not_blamed_on_memory() {
        let error = ReadError::NotStarted(io::Error::from_raw_os_error(EMFILE));
        let response = ApiError::from(PublishError::from(error));
        assert_eq!(response.problem.hint.as_deref(), Some(HINT_OPEN_FILES));
    }

    #[test]
    fn only_a_full_disk_gets_the_hint_to_free_space() {
        assert_hint_for_disk_error(|| io::ErrorKind::StorageFull.into(), HINT_DISK);
        assert_hint_for_disk_error(|| io::ErrorKind::PermissionDenied.into(), HINT_OTHER);
    }

    #[test]
    fn a_lack_of_file_descriptors_has_its_own_hint() {
        assert_hint_for_disk_error(|| io::Error::from_raw_os_error(EMFILE), HINT_OPEN_FILES);

        let wrapped = || io::Error::other(io::Error::from_raw_os_error(ENFILE));
        assert_hint_for_disk_error(wrapped, HINT_OPEN_FILES);
    }
}
