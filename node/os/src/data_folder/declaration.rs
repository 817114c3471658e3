//! The rules that each name in the data folder declares.

use crate::state_file::Encoding;

/// One entry of the registry.
#[derive(Debug, Clone, Copy)]
pub struct Declaration {
    /// The path below the data folder. One `*` in a segment matches any text. A folder's entry
    /// covers everything in it that no earlier entry matches.
    pub pattern: &'static str,
    /// A description of the content.
    pub content: &'static str,
    /// The effect of losing it, and what to do then.
    pub loss: &'static str,
    /// How damage is detected.
    pub encoding: Encoding,
    /// What the node does about damage.
    pub on_damage: OnDamage,
    /// Whether it is backed up.
    pub backup: Backup,
    /// Whether it belongs to a federation, and so is archived when the node moves.
    pub moves: bool,
    /// Whether it can hold cells of shared files.
    pub cells: Cells,
}

/// What the node does about a damaged file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OnDamage {
    /// It counts as missing, and the node creates it again.
    Rebuild,
    /// It is set aside, and is a problem until a person has dealt with it.
    Report {
        /// Whether work stops or a safeguard is lost.
        is_urgent: bool,
        /// [`Declaration::loss`] in Swedish.
        swedish_loss: &'static str,
    },
    /// The node does not start, because it cannot do so safely without the file.
    Refuse,
}

/// How a backup treats a name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Backup {
    /// It is backed up.
    Included,
    /// It is backed up, but it makes the node act on its own, and may have been changed since.
    /// It waits for a person once the data folder has gone back in time.
    Waits,
    /// It is rebuilt, returned by peers, or would be outdated after a restore.
    LeftOut,
}

/// Whether a name can hold cells of shared files, and how a removal reaches them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Cells {
    /// It has none.
    None,
    /// Its owner erases the cells of removed files.
    Erased,
    /// Nothing can tell which cells it has, so an erasure deletes all of it.
    Deleted,
}

impl Declaration {
    /// Declares a name that is backed up, and without which the node refuses to start.
    pub(super) const fn new(
        pattern: &'static str,
        content: &'static str,
        loss: &'static str,
    ) -> Self {
        Self {
            pattern,
            content,
            loss,
            encoding: Encoding::Other,
            on_damage: OnDamage::Refuse,
            backup: Backup::Included,
            moves: false,
            cells: Cells::None,
        }
    }

    pub(super) const fn encoded(self, encoding: Encoding) -> Self {
        Self { encoding, ..self }
    }

    pub(super) const fn sealed(self, format: &'static str) -> Self {
        self.encoded(Encoding::Sealed(format))
    }

    pub(super) const fn rebuilt(self) -> Self {
        Self { on_damage: OnDamage::Rebuild, ..self }
    }

    pub(super) const fn warns(self, swedish_loss: &'static str) -> Self {
        Self { on_damage: OnDamage::Report { is_urgent: false, swedish_loss }, ..self }
    }

    pub(super) const fn urgent(self, swedish_loss: &'static str) -> Self {
        Self { on_damage: OnDamage::Report { is_urgent: true, swedish_loss }, ..self }
    }

    pub(super) const fn left_out(self) -> Self {
        Self { backup: Backup::LeftOut, ..self }
    }

    pub(super) const fn waiting(self) -> Self {
        Self { backup: Backup::Waits, ..self }
    }

    pub(super) const fn moving(self) -> Self {
        Self { moves: true, ..self }
    }

    pub(super) const fn with_cells(self, cells: Cells) -> Self {
        Self { cells, ..self }
    }
}
