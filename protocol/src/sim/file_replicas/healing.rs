//! The healing phase and its invariant: once faults have stopped, a day comes on which every
//! surviving file is at its target, as far as room allows, and honest nodes do only routine work.

use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};

use super::checks::Ruling;
use super::downloads::Purpose;
use super::node::Node;
use super::{DAY, HOUR, Run, Simulation, Violation};
use crate::file_replicas::{FileKey, Role};
use crate::limits::REPLICAS_TARGET;

/// The most days that healing may take. Surplus copies are kept for some days before release.
const DAYS_MAX: u64 = 14;

/// The most questions from one node to another on a quiet day: an hourly probe, and as many again
/// for audits.
const QUESTIONS_PER_DAY_MAX: u64 = 48;

/// The most attempts of one node on a quiet day to fetch a file that nobody serves.
const FAILED_FETCHES_PER_DAY_MAX: u64 = 2;

/// The work of honest nodes on the current day.
#[derive(Debug, Default)]
pub(super) struct Activity {
    last_change: Option<(usize, FileKey)>,
    questions: BTreeMap<(usize, usize), u64>,
    failed_fetches: BTreeMap<(usize, FileKey), u64>,
}

impl Activity {
    /// Records that a node stored, reassigned or deleted a file.
    pub(super) const fn changed(&mut self, node: usize, key: FileKey) {
        self.last_change = Some((node, key));
    }

    pub(super) fn asked(&mut self, from: usize, to: usize) {
        *self.questions.entry((from, to)).or_default() += 1;
    }

    pub(super) fn failed_fetch(&mut self, node: usize, key: FileKey) {
        *self.failed_fetches.entry((node, key)).or_default() += 1;
    }

    /// Describes work beyond the routine.
    fn unrest(&self) -> Option<String> {
        let asking = self.questions.iter().find(|(_, count)| **count > QUESTIONS_PER_DAY_MAX);
        let fetching = self.failed_fetches.iter().find(|(_, it)| **it > FAILED_FETCHES_PER_DAY_MAX);
        (self.last_change.map(|(node, key)| format!("node {node} stored or deleted {key:?}")))
            .or(asking.map(|((from, to), count)| format!("node {from} asked {to} {count} times")))
            .or(fetching.map(|((at, key), count)| format!("node {at} tried {key:?} {count} times")))
    }
}

impl Node {
    fn has_pinned(&self, key: FileKey) -> bool {
        self.rulings(key).any(|ruling| ruling == Ruling::Pinned)
    }

    /// Returns the newest editions that it has pinned, but does not hold.
    fn missing_newest_pins(&self) -> BTreeSet<FileKey> {
        let newest = self.view.served().filter_map(|dataset| {
            Some(FileKey { file: *dataset.editions.last()?, agency: dataset.agency })
        });
        let is_wanted = |key: &FileKey| {
            key.agency != self.agency && self.must_serve(*key) && self.has_pinned(*key)
        };
        newest.filter(|key| is_wanted(key) && !self.copies.contains_key(key)).collect()
    }
}

impl Simulation {
    /// Runs until a quiet day, and returns the time until that day began.
    pub(super) fn heal(&mut self) -> Run<Duration> {
        let mut days = 0;
        loop {
            self.activity = Activity::default();
            self.run_for(DAY)?;
            let is_anyone_away = self.nodes.iter().any(|node| node.is_sound() && !node.is_up);
            let shortfall = self.listed_files().into_iter().find_map(|key| self.shortfall(key));
            let problem = match shortfall {
                Some(what) => Some((Violation::BelowTarget, what)),
                None => self.activity.unrest().map(|what| (Violation::Restless, what)),
            };
            match problem {
                None if !is_anyone_away => break,
                Some((violation, what)) if days == DAYS_MAX => {
                    let what = format!("{DAYS_MAX} days after the last fault, {what}");
                    return Err(self.failure(violation, what));
                }
                None | Some(_) => days += 1,
            }
        }

        self.check_downloads_end()?;
        Ok(Duration::from_millis(days * DAY))
    }

    /// Requests every listed file for a visitor, and checks that each download ends.
    fn check_downloads_end(&mut self) -> Run {
        for key in self.listed_files() {
            if let Some(node) = self.pick_node(Node::is_sound) {
                self.download(node, key, Purpose::Visit);
            }
        }
        self.run_for(HOUR)?;
        if let Some(download) =
            self.downloads.values().find(|download| download.purpose == Purpose::Visit)
        {
            let what =
                format!("node {}'s download of {:?} never ends", download.node, download.key);
            return Err(self.failure(Violation::Unavailable, what));
        }
        Ok(())
    }

    /// Describes a copy that a surviving file should have and lacks.
    fn shortfall(&self, key: FileKey) -> Option<String> {
        let publisher = self.by_agency[&key.agency];
        let holders: Vec<usize> = self.holders(&key.file).collect();
        if !holders.iter().any(|holder| self.is_responsible_for(*holder, key)) {
            return None;
        }
        if self.nodes[publisher].is_sound() && !holders.contains(&publisher) {
            return Some(format!("node {publisher} has not recovered its own {key:?}"));
        }

        let serves_copy = |node: &Node| node.intact(&key.file).is_some() && node.must_serve(key);
        let counts_as_holder = |index: &usize| {
            let node = &self.nodes[*index];
            let is_convincing_liar =
                node.is_up && !node.is_expelled && self.passes_audits(*index, &key.file);
            (node.is_sound() && serves_copy(node)) || is_convincing_liar
        };
        let mut others = (0..self.nodes.len()).filter(|index| *index != publisher);
        let counted: Vec<usize> = others.clone().filter(counts_as_holder).collect();

        let is_short = counted.len() < REPLICAS_TARGET;
        let free = others.find(|index| {
            let node = &self.nodes[*index];
            node.is_sound() && !serves_copy(node) && self.should_take(node, key, is_short)
        })?;
        Some(format!("{key:?} is held by {counted:?}, and not by node {free}, which has room"))
    }

    /// Returns whether a node that has a file's bytes must see to its repair. Bytes that are held only
    /// for another publisher do not count as a copy of this one's file.
    fn is_responsible_for(&self, holder: usize, key: FileKey) -> bool {
        let publisher = self.by_agency[&key.agency];
        // Small copies leave the repair to a publisher that is up, which a dishonest one may neglect.
        let is_neglected = !self.nodes[publisher].is_honest() && self.nodes[publisher].is_up;
        match self.nodes[holder].copies.get(&key) {
            _ if holder == publisher => true,
            Some(Role::SmallCopy) => !is_neglected,
            Some(Role::Replica | Role::Pinned) => true,
            None => false,
        }
    }

    /// Returns whether a node has the room for a file, and has pinned it or is needed for it.
    fn should_take(&self, node: &Node, key: FileKey, is_short: bool) -> bool {
        let room = node.rules.room_bytes;
        let needed = self.space_of([&key]);
        let used = self.space_of(node.copies.keys());
        if !node.must_serve(key) || used + needed > room {
            return false;
        }
        if node.has_pinned(key) {
            // A pinned newest edition keeps its room against earlier ones, even if nobody serves it.
            let mut awaited = node.missing_newest_pins();
            awaited.retain(|newest| used + self.space_of([newest]) <= room);
            let reserved = if awaited.contains(&key) { 0 } else { self.space_of(&awaited) };
            return used + reserved + needed <= room;
        }

        // Nine tenths are for replicas. Half of that is a pool, of which an agency can take half.
        let pool = (room - room / 10) / 2;
        let replicas = node.copies.iter().filter(|(_, role)| **role == Role::Replica);
        let replicas = replicas.map(|(key, _)| key);
        let of_agency = replicas.clone().filter(|other| other.agency == key.agency);
        let fits_in_pool = self.space_of(replicas) + needed <= pool;
        let fits_in_share = self.space_of(of_agency) + needed <= pool / 2;
        is_short && node.rules.is_for_everyone && fits_in_pool && fits_in_share
    }
}
