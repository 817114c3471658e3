//! Divides a node's room among pins, agencies and small copies.
//!
//! A tenth of the room is for small copies and the rest for placed replicas. Half of each part is
//! reserved for the agencies in equal shares. The other half is a common pool, of which one agency
//! can take half. Pins have no share, and come first.
//!
//! Invariant: the admitted copies never cost more than the room.

use std::collections::BTreeMap;

use crate::id::AgencyId;

/// The block size of common file systems.
const BLOCK_BYTES: u64 = 4 * 1024;

/// The reason why a node holds a copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Role {
    /// The operator has pinned it.
    Pinned,
    /// Placement has chosen this node.
    Replica,
    /// It is the newest edition of a small file.
    SmallCopy,
}

impl Role {
    /// Returns its name in files and in the API.
    pub const fn word(self) -> &'static str {
        match self {
            Self::Pinned => "pinned",
            Self::Replica => "replica",
            Self::SmallCopy => "small-copy",
        }
    }

    /// Returns the role with that name.
    pub fn from_word(word: &str) -> Option<Self> {
        [Self::Pinned, Self::Replica, Self::SmallCopy].into_iter().find(|it| it.word() == word)
    }
}

/// Why a copy does not fit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum NoRoom {
    Full,
    OverShare,
}

/// Returns the disk space of a copy: whole blocks, and one each for its piece hashes and its note.
/// This also bounds the number of copies.
pub(super) const fn cost(bytes: u64) -> u64 {
    (bytes.div_ceil(BLOCK_BYTES) + 2).saturating_mul(BLOCK_BYTES)
}

/// The space that a node has promised.
#[derive(Debug, Clone)]
pub(super) struct Room {
    bytes: u64,
    used: u64,
    replicas: Shares,
    small_copies: Shares,
}

impl Room {
    /// Creates an empty room for the files of this many agencies.
    pub(super) fn new(bytes: u64, agencies: usize) -> Self {
        let replicas = Shares::new(bytes - bytes / 10, agencies);
        let small_copies = Shares::new(bytes / 10, agencies);
        Self { bytes, used: 0, replicas, small_copies }
    }

    /// Returns the most that one agency's files can take without a pin.
    pub(super) const fn share_bytes(&self) -> u64 {
        self.replicas.share + self.small_copies.share
    }

    /// Checks that a copy fits.
    pub(super) fn check(&self, role: Role, agency: &AgencyId, bytes: u64) -> Result<(), NoRoom> {
        match role {
            Role::Pinned => {}
            Role::Replica => self.replicas.check(agency, cost(bytes))?,
            Role::SmallCopy => self.small_copies.check(agency, cost(bytes))?,
        }
        if self.used.saturating_add(cost(bytes)) > self.bytes { Err(NoRoom::Full) } else { Ok(()) }
    }

    /// Takes the space for a copy, if it fits.
    pub(super) fn admit(
        &mut self,
        role: Role,
        agency: &AgencyId,
        bytes: u64,
    ) -> Result<(), NoRoom> {
        self.check(role, agency, bytes)?;
        self.take(role, agency, bytes);
        Ok(())
    }

    /// Moves an admitted copy to another role, if it fits there.
    pub(super) fn reassign(&mut self, from: Role, to: Role, agency: &AgencyId, bytes: u64) -> bool {
        self.release(from, agency, bytes);
        let fits = self.check(to, agency, bytes).is_ok();
        self.take(if fits { to } else { from }, agency, bytes);
        fits
    }

    /// Frees the space of an admitted copy.
    pub(super) fn release(&mut self, role: Role, agency: &AgencyId, bytes: u64) {
        self.used -= cost(bytes);
        if let Some(shares) = self.shares(role) {
            shares.set(agency, shares.used_by(agency) - cost(bytes));
        }
    }

    /// Returns the sum of the bytes by which a replica would exceed the share, the pool and the room.
    pub(super) fn lacking(&self, agency: &AgencyId, bytes: u64) -> u64 {
        let shares = &self.replicas;
        let own = shares.used_by(agency) + cost(bytes);
        own.saturating_sub(shares.share)
            + shares.pool_used_with(agency, own).saturating_sub(shares.pool)
            + (self.used + cost(bytes)).saturating_sub(self.bytes)
    }

    /// Takes the space for a copy without a check.
    pub(super) fn take(&mut self, role: Role, agency: &AgencyId, bytes: u64) {
        self.used += cost(bytes);
        if let Some(shares) = self.shares(role) {
            shares.set(agency, shares.used_by(agency) + cost(bytes));
        }
    }

    const fn shares(&mut self, role: Role) -> Option<&mut Shares> {
        match role {
            Role::Pinned => None,
            Role::Replica => Some(&mut self.replicas),
            Role::SmallCopy => Some(&mut self.small_copies),
        }
    }
}

/// One part of the room.
#[derive(Debug, Clone)]
struct Shares {
    /// The space that is reserved for each agency.
    reserved: u64,
    /// The most that one agency can use.
    share: u64,
    pool: u64,
    pool_used: u64,
    used: BTreeMap<AgencyId, u64>,
}

impl Shares {
    fn new(bytes: u64, agencies: usize) -> Self {
        let agencies = agencies.max(1) as u64;
        let reserved = bytes / 2 / agencies;
        let pool = bytes - reserved * agencies;
        let share = reserved + pool / agencies.min(2);
        Self { reserved, share, pool, pool_used: 0, used: BTreeMap::new() }
    }

    fn used_by(&self, agency: &AgencyId) -> u64 {
        self.used.get(agency).copied().unwrap_or(0)
    }

    /// Returns the use of the pool if an agency had this much.
    fn pool_used_with(&self, agency: &AgencyId, used: u64) -> u64 {
        let others = self.pool_used - self.used_by(agency).saturating_sub(self.reserved);
        others + used.saturating_sub(self.reserved)
    }

    fn check(&self, agency: &AgencyId, cost: u64) -> Result<(), NoRoom> {
        let used = self.used_by(agency).saturating_add(cost);
        if used > self.share {
            Err(NoRoom::OverShare)
        } else if self.pool_used_with(agency, used) > self.pool {
            Err(NoRoom::Full)
        } else {
            Ok(())
        }
    }

    fn set(&mut self, agency: &AgencyId, used: u64) {
        self.pool_used = self.pool_used_with(agency, used);
        if used == 0 {
            self.used.remove(agency);
        } else {
            self.used.insert(*agency, used);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits::SHARED_FILE_BYTES_MAX;

    const MIB: u64 = 1 << 20;

    fn agency(number: u8) -> AgencyId {
        AgencyId::from_bytes([number; AgencyId::BYTES])
    }

    struct Filled {
        admitted: usize,
        refusal: NoRoom,
    }

    /// Admits files of 1 MiB until one is refused.
    fn fill_with_1_mib_files(room: &mut Room, role: Role, agency: &AgencyId) -> Filled {
        let mut results = core::iter::repeat_with(|| room.admit(role, agency, MIB));
        let admitted = results.by_ref().take_while(Result::is_ok).count();
        Filled { admitted, refusal: results.next().unwrap().unwrap_err() }
    }

    #[test]
    fn greedy_agencies_leave_everybody_else_their_reserve() {
        // Replicas get 9 of the 10 GiB. Half of that is reserved, about 46 MiB for each agency, and an
        // agency can also take half of the other 4,608 MiB. Each file has a little overhead.
        let agencies = 100;
        let mut room = Room::new(10 << 30, agencies);

        for greedy in [1, 2].map(agency) {
            let filled = fill_with_1_mib_files(&mut room, Role::Replica, &greedy);
            assert_eq!(filled.admitted, 2_331);
            assert_eq!(filled.refusal, NoRoom::OverShare);
        }

        for other in (3..=100).map(agency) {
            let filled = fill_with_1_mib_files(&mut room, Role::Replica, &other);
            assert!((45..=47).contains(&filled.admitted), "{} files of {other}", filled.admitted);
            assert_eq!(filled.refusal, NoRoom::Full);
        }
        assert!(room.used <= room.bytes - room.bytes / 10);
    }

    #[test]
    fn the_largest_file_fits_the_default_room_of_a_large_federation() {
        let room = Room::new(10 << 30, 2_000);
        assert_eq!(room.check(Role::Replica, &agency(1), SHARED_FILE_BYTES_MAX), Ok(()));
        assert_eq!(room.check(Role::Replica, &agency(1), u64::MAX), Err(NoRoom::OverShare));
    }

    #[test]
    fn pins_have_no_share_but_stay_within_the_room() {
        let agencies = 10;
        let mut room = Room::new(100 * cost(MIB), agencies);

        let pins = fill_with_1_mib_files(&mut room, Role::Pinned, &agency(1));
        assert_eq!(pins.admitted, 100);
        assert_eq!(pins.refusal, NoRoom::Full);

        let replicas = fill_with_1_mib_files(&mut room, Role::Replica, &agency(2));
        assert_eq!(replicas.admitted, 0);
        assert_eq!(replicas.refusal, NoRoom::Full);
    }

    #[test]
    fn a_pin_that_becomes_a_replica_and_is_released_frees_room_for_one_file() {
        let agencies = 10;
        let mut room = Room::new(100 * cost(MIB), agencies);
        fill_with_1_mib_files(&mut room, Role::Pinned, &agency(1));

        let is_reassigned = room.reassign(Role::Pinned, Role::Replica, &agency(1), MIB);
        assert!(is_reassigned);
        room.release(Role::Replica, &agency(1), MIB);

        let small_copies = fill_with_1_mib_files(&mut room, Role::SmallCopy, &agency(2));
        assert_eq!(small_copies.admitted, 1);
        assert_eq!(small_copies.refusal, NoRoom::Full);
    }
}
