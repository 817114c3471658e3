//! A model of catalogue replication: the published datasets and offers, and each node's delayed
//! view of them.
//!
//! A node receives the newest state of a dataset, as it would from set reconciliation. A node that
//! is down receives nothing, and catches up in any order when it returns.

use core::time::Duration;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use super::node::Stored;
use super::{DAY, Fault, HOUR, Happening, MINUTE, Run, SECOND, Simulation};
use crate::file_replicas::{FileKey, ListedFile, Offers};
use crate::id::{AgencyId, EntityId, FileId};
use crate::time::Timestamp;

/// One version of a dataset.
#[derive(Debug)]
pub(super) struct Dataset {
    pub(super) publisher: usize,
    pub(super) agency: AgencyId,
    pub(super) id: EntityId,
    /// The files, oldest first. A withdrawn dataset has none.
    pub(super) editions: Vec<FileId>,
    changed_at: Timestamp,
}

/// One version of the membership.
#[derive(Debug, Default)]
pub(super) struct Roster {
    pub(super) offers: Arc<Offers>,
    pub(super) members: BTreeSet<usize>,
    pub(super) expelled: BTreeSet<usize>,
}

/// The part of the catalogue that changed.
#[derive(Debug, Clone, Copy)]
pub(super) enum News {
    Dataset(usize),
    Roster,
}

/// The catalogue as published, or as one node has it.
#[derive(Debug, Default, Clone)]
pub(super) struct Catalogue {
    pub(super) datasets: BTreeMap<usize, Rc<Dataset>>,
    pub(super) roster: Rc<Roster>,
}

impl Catalogue {
    /// Returns the datasets of members in good standing.
    pub(super) fn served(&self) -> impl Iterator<Item = &Dataset> {
        let all = self.datasets.values().map(Rc::as_ref);
        all.filter(|dataset| !self.roster.expelled.contains(&dataset.publisher))
    }

    /// Returns the served datasets that list a file.
    pub(super) fn listing(&self, key: FileKey) -> impl Iterator<Item = &Dataset> {
        self.served()
            .filter(move |one| one.agency == key.agency && one.editions.contains(&key.file))
    }

    /// Returns whether this view has some version of every dataset of an agency, or its expulsion.
    pub(super) fn is_complete(&self, agency: &AgencyId, published: &Self) -> bool {
        let mut all = published.datasets.iter();
        all.all(|(number, one)| {
            one.agency != *agency
                || self.datasets.contains_key(number)
                || self.roster.expelled.contains(&one.publisher)
        })
    }
}

impl Simulation {
    /// Returns every file that may be served, according to the published catalogue.
    pub(super) fn listed_files(&self) -> Vec<FileKey> {
        let mut keys = BTreeSet::new();
        for Dataset { agency, editions, .. } in self.catalogue.served() {
            keys.extend(editions.iter().map(|file| FileKey { file: *file, agency: *agency }));
        }
        keys.into_iter().collect()
    }

    pub(super) fn add_dataset(&mut self, publisher: usize, editions: Vec<FileId>) {
        self.publish(self.catalogue.datasets.len(), publisher, editions);
    }

    /// Publishes a version of a dataset. The publisher stores new files and deletes removed ones.
    pub(super) fn publish(&mut self, number: usize, publisher: usize, editions: Vec<FileId>) {
        let agency = self.nodes[publisher].agency;
        let id = EntityId::of(&agency, &format!("https://data.example/{number}"));
        self.note(publisher, || format!("publishes {id:?} with {editions:?}"));
        for file in &editions {
            if self.catalogue.listing(FileKey { file: *file, agency }).next().is_none() {
                self.nodes[publisher].own.insert(*file, Stored::new(self.now));
            }
        }

        let dataset = Dataset { publisher, agency, id, editions, changed_at: self.now };
        self.catalogue.datasets.insert(number, Rc::new(dataset));

        let catalogue = &self.catalogue;
        let is_listed = |file| catalogue.listing(FileKey { file, agency }).next().is_some();
        self.nodes[publisher].own.retain(|file, _| is_listed(*file));
        self.spread(News::Dataset(number));
    }

    /// Publishes the current membership and offers.
    pub(super) fn publish_offers(&mut self) {
        let mut roster = Roster::default();
        let mut offers = Vec::new();
        for (index, node) in self.nodes.iter().enumerate() {
            if node.is_expelled {
                roster.expelled.insert(index);
            } else if node.is_member {
                roster.members.insert(index);
                offers.push((node.agency, node.rules.offer(node.offered_id)));
            }
        }
        roster.offers = Arc::new(offers.into_iter().collect());
        self.catalogue.roster = Rc::new(roster);
        self.spread(News::Roster);
    }

    fn spread(&mut self, news: News) {
        for node in 0..self.nodes.len() {
            if self.nodes[node].planner.is_some() {
                self.send_news(node, news);
            }
        }
    }

    fn send_news(&mut self, node: usize, news: News) {
        let is_slow = self.is_chaos() && self.chance.per_mille(30);
        let delay_max = if is_slow { 3 * HOUR } else { MINUTE + 30 * SECOND };
        self.schedule_within(delay_max, Happening::News { node, news });
    }

    /// Sends a node that has started everything that it has missed.
    pub(super) fn catch_up(&mut self, node: usize) {
        for number in 0..self.catalogue.datasets.len() {
            if !self.has_news(node, News::Dataset(number)) {
                self.send_news(node, News::Dataset(number));
            }
        }
        self.send_news(node, News::Roster);
    }

    fn has_news(&self, node: usize, news: News) -> bool {
        let view = &self.nodes[node].view;
        match news {
            News::Roster => Rc::ptr_eq(&view.roster, &self.catalogue.roster),
            News::Dataset(number) => (view.datasets.get(&number))
                .is_some_and(|known| Rc::ptr_eq(known, &self.catalogue.datasets[&number])),
        }
    }

    pub(super) fn receive_news(&mut self, node: usize, news: News) -> Run {
        let is_listening = self.nodes[node].planner.is_some() && !self.nodes[node].is_expelled;
        if !is_listening || self.has_news(node, news) {
            return Ok(());
        }

        self.note(node, || format!("receives {news:?}"));
        match news {
            News::Roster => {
                self.nodes[node].view.roster = Rc::clone(&self.catalogue.roster);
                self.load_roster(node);
            }
            News::Dataset(number) => self.receive_dataset(node, number),
        }

        self.nodes[node].changed_at = self.now;
        self.step(node)?;
        self.check_deletions(node)
    }

    fn receive_dataset(&mut self, node: usize, number: usize) {
        let new = Rc::clone(&self.catalogue.datasets[&number]);
        let old = self.nodes[node].view.datasets.insert(number, Rc::clone(&new));

        let old_editions = old.iter().flat_map(|old| &old.editions);
        let mut removed = old_editions.filter(|file| !new.editions.contains(file));
        let holds_removed = removed.any(|file| self.nodes[node].replicas.contains_key(file));
        let is_late = self.now.since(new.changed_at) > Duration::from_millis(DAY);
        if holds_removed && is_late {
            self.tally.fault(Fault::LateRemoval);
        }
        self.load_dataset(node, &new);
    }

    /// Gives a node's planner the offers in its view.
    pub(super) fn load_roster(&mut self, node: usize) {
        let roster = Rc::clone(&self.nodes[node].view.roster);
        let expelled: Vec<_> = roster.expelled.iter().map(|at| self.nodes[*at].agency).collect();
        let Some(planner) = &mut self.nodes[node].planner else { return };
        planner.set_offers(Arc::clone(&roster.offers), self.now);
        for agency in &expelled {
            planner.unlist_agency(agency, self.now);
        }
    }

    /// Gives a node's planner a dataset in its view.
    pub(super) fn load_dataset(&mut self, node: usize, dataset: &Dataset) {
        let node = &mut self.nodes[node];
        let Some(planner) = &mut node.planner else { return };
        if node.view.roster.expelled.contains(&dataset.publisher) {
            return;
        }
        let listed = dataset.editions.iter().enumerate().map(|(index, file)| ListedFile {
            file: *file,
            bytes: self.contents[file].length(),
            is_newest: index + 1 == dataset.editions.len(),
        });
        planner.list(dataset.agency, dataset.id, &listed.collect::<Vec<_>>(), self.now);
    }
}
