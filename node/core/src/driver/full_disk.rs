//! Lets withdrawals and restrictions through on a full disk, in the room of the reserve.

use dela_protocol::record::Statement;

use super::Driver;
use crate::publish::takes_away;

/// The largest publication that may use the reserve: some hundred withdrawals.
const BYTES_MAX: u64 = 256 * 1024;

/// The free space that it needs. The storage engine grows in segments of half a megabyte, and the
/// node stops if a write fails.
const FREE_BYTES_MIN: u64 = 2 * 1024 * 1024;

impl Driver {
    /// Frees the reserve for a publication of `bytes` that only takes data away. Returns whether
    /// there is room for it now. The caller restores the reserve.
    pub(super) fn frees_reserve_for(&self, statements: &[Statement], bytes: u64) -> bool {
        if bytes > BYTES_MAX || !takes_away(statements) {
            return false;
        }
        self.disk.make_room();
        self.disk.volumes().all(|(free, _)| free >= FREE_BYTES_MIN)
    }
}
