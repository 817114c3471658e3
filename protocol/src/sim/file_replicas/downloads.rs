//! Downloads on the simulated network: replicas, recovered own files and visitors' requests. Each
//! runs the real [`Transfer`] against the sources that the node's offers name.

use std::collections::BTreeSet;
use std::rc::Rc;

use super::catalogue::Roster;
use super::liar::Served;
use super::node::Stored;
use super::{Bug, Event, Fault, HOUR, Happening, Run, Simulation, TIMEOUT, Violation};
use crate::file_replicas::transfer::{Progress, Received, Transfer};
use crate::file_replicas::{FetchOutcome, FileKey};
use crate::pieces::PieceQuestion;
use crate::time::Timestamp;

/// The reason for a download.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Replica,
    Recovery,
    Visit,
}

/// A running download.
#[derive(Debug)]
pub(super) struct Download {
    pub(super) node: usize,
    pub(super) key: FileKey,
    pub(super) started_at: Timestamp,
    /// The membership that the node knew when it chose the sources.
    pub(super) roster: Rc<Roster>,
    /// The sources that a lost message made unreachable.
    pub(super) unreached: BTreeSet<usize>,
    pub(super) purpose: Purpose,
    transfer: Transfer,
    resume_at: Option<Timestamp>,
    /// The pieces that were accepted.
    pieces: BTreeSet<u32>,
}

/// A request for a piece on its way, and later its answer.
#[derive(Debug)]
pub(super) struct Request {
    download: u64,
    to: usize,
    question: PieceQuestion,
    served: Served,
}

impl Simulation {
    /// Starts a download, which first runs in the next event.
    pub(super) fn download(&mut self, node: usize, key: FileKey, purpose: Purpose) {
        let roster = Rc::clone(&self.nodes[node].view.roster);
        let mut sources = roster.offers.sources(&key);
        sources.retain(|source| *source != self.nodes[node].id);
        let bytes = self.contents[&key.file].length();
        let mut transfer = Transfer::new(key.file, bytes, sources, self.now);
        if let Some(Bug::Transfer(flaw)) = self.bug {
            transfer.plant(flaw);
        }

        let download = Download {
            node,
            key,
            started_at: self.now,
            roster,
            unreached: BTreeSet::new(),
            purpose,
            transfer,
            resume_at: Some(self.now),
            pieces: BTreeSet::new(),
        };
        let number = self.serial;
        self.downloads.insert(number, download);
        self.schedule(0, Happening::Resume { download: number });
    }

    /// Lets a visitor download a random file at a random honest node, and look at its status.
    pub(super) fn visit_any(&mut self) -> Run {
        if self.is_chaos() {
            self.schedule_within(4 * HOUR, Happening::Visit);
        }
        let key = self.chance.pick(&self.listed_files());
        let node = self.pick_node(|node| node.is_sound() && node.is_up);
        let (Some(key), Some(node)) = (key, node) else {
            return Ok(());
        };
        self.download(node, key, Purpose::Visit);
        if let Some(planner) = &mut self.nodes[node].planner {
            planner.inspect(&key, self.now);
        }
        self.step(node)
    }

    pub(super) fn resume(&mut self, number: u64) -> Run {
        let Some(download) = self.downloads.get_mut(&number) else { return Ok(()) };
        // This event has been superseded by one for an earlier time.
        if download.resume_at != Some(self.now) {
            return Ok(());
        }
        download.resume_at = None;
        let Download { node, key, purpose, .. } = *download;

        // The same bytes may be stored for another publisher already.
        if purpose == Purpose::Replica && self.nodes[node].replicas.contains_key(&key.file) {
            self.downloads.remove(&number);
            self.tally.event(Event::SharedBytes);
            return self.finish_fetch(node, key, FetchOutcome::Stored);
        }
        self.advance(number)
    }

    /// Sends a download's next requests, or ends it.
    fn advance(&mut self, number: u64) -> Run {
        let Some(download) = self.downloads.get_mut(&number) else { return Ok(()) };
        let requests = download.transfer.requests(self.now);
        match download.transfer.progress() {
            Progress::Running => {}
            outcome @ (Progress::Complete | Progress::Failed) => {
                return self.finish(number, outcome);
            }
        }

        let wake_at = download.transfer.next_wake().map(|wake_at| wake_at.max(self.now));
        if let Some(wake_at) = wake_at
            && download.resume_at.is_none_or(|planned| wake_at < planned)
        {
            download.resume_at = Some(wake_at);
            self.schedule_at(wake_at, Happening::Resume { download: number });
        }

        for (to, question) in requests {
            let to = self.by_node[&to];
            let request = Request { download: number, to, question, served: Served::Silence };
            let latency = self.latency();
            self.schedule(latency, Happening::Request(request));
        }
        Ok(())
    }

    pub(super) fn receive_request(&mut self, mut request: Request) -> Run {
        let Some(download) = self.downloads.get(&request.download) else { return Ok(()) };
        let from = download.node;
        let to = request.to;

        if self.is_reachable(from, to) {
            if self.is_lost() {
                self.downloads.entry(request.download).and_modify(|download| {
                    download.unreached.insert(to);
                });
            } else {
                self.connect(from, to)?;
                request.served = match self.nodes[to].lie {
                    Some(lie) => self.serve_dishonestly(to, lie, &request.question),
                    None => self.serve_honestly(to, &request.question)?,
                };
            }
        }

        let delay = if request.served == Served::Silence { TIMEOUT } else { self.latency() };
        self.schedule(delay, Happening::Response(request));
        Ok(())
    }

    fn serve_honestly(&mut self, index: usize, question: &PieceQuestion) -> Run<Served> {
        let (file, piece) = match *question {
            PieceQuestion::Leaves(file) => (file, None),
            PieceQuestion::Piece(file, piece) => (file, Some(piece)),
        };

        let node = &self.nodes[index];
        let may_serve_replica = node.replicas.contains_key(&file)
            && node.planner.as_ref().is_some_and(|planner| planner.may_serve(&file));
        if !node.own.contains_key(&file) && !may_serve_replica {
            return Ok(Served::Nothing);
        }

        if !self.read(index, &file, piece) {
            self.step(index)?;
            return Ok(Served::Nothing);
        }
        self.check_served_piece(index, &file)?;
        Ok(Served::Right)
    }

    pub(super) fn receive_response(&mut self, request: &Request) -> Run {
        let Some(download) = self.downloads.get_mut(&request.download) else { return Ok(()) };
        let node = download.node;
        let key = download.key;
        let source = self.nodes[request.to].id;
        let Request { to, question, served, .. } = *request;

        let content = &self.contents[&key.file];
        let mut answer =
            matches!(served, Served::Right | Served::Wrong).then(|| content.answer(&question));
        if let (Served::Wrong, Some(bytes)) = (served, &mut answer) {
            let corrupted_index = self.chance.index(bytes.len());
            bytes[corrupted_index] ^= 1;
        }

        let received = download.transfer.on_answer(source, &question, answer.as_deref(), self.now);
        if let Received::Piece(piece) = received {
            download.pieces.insert(piece);
            if served != Served::Right || question != PieceQuestion::Piece(key.file, piece) {
                let what = format!("node {node} accepted {question:?} from node {to}: {served:?}");
                return Err(self.failure(Violation::WrongBytes, what));
            }
        }

        self.note(node, || format!("requested {question:?} from {to}: {served:?}"));
        if matches!(received, Received::Wrong) {
            self.tally.event(Event::WrongPiece);
            if let Some(planner) = &mut self.nodes[node].planner {
                planner.caught(&source, self.now);
            }
            self.step(node)?;
        }
        self.advance(request.download)
    }

    fn finish(&mut self, number: u64, outcome: Progress) -> Run {
        let is_complete = outcome == Progress::Complete;
        let Some(download) = self.downloads.remove(&number) else { return Ok(()) };
        let Download { node, key, purpose, .. } = download;
        self.note(node, || format!("downloaded {key:?} for {purpose:?}: {is_complete}"));
        if !is_complete {
            self.check_failed_download(&download)?;
        } else if !download.pieces.iter().copied().eq(0..self.contents[&key.file].pieces()) {
            let what = format!("node {node} completed {key:?} with pieces {:?}", download.pieces);
            return Err(self.failure(Violation::WrongBytes, what));
        }

        let is_disk_full = self.now < self.nodes[node].disk_full_until;
        match purpose {
            Purpose::Replica if !is_complete => {
                return self.finish_fetch(node, key, FetchOutcome::NoSource);
            }
            Purpose::Replica if is_disk_full => {
                self.tally.fault(Fault::FullDisk);
                return self.finish_fetch(node, key, FetchOutcome::DiskFull);
            }
            Purpose::Replica => return self.finish_fetch(node, key, FetchOutcome::Stored),
            Purpose::Recovery => {
                if is_complete && !is_disk_full && self.catalogue.listing(key).next().is_some() {
                    self.nodes[node].own.insert(key.file, Stored::new(self.now));
                    self.activity.changed(node, key);
                    self.tally.event(Event::Recovery);
                }
            }
            Purpose::Visit if is_complete => {
                self.tally.event(Event::Visit);
                if !self.nodes[self.by_agency[&key.agency]].is_up {
                    self.tally.event(Event::VisitWithoutPublisher);
                }
            }
            Purpose::Visit => {}
        }
        Ok(())
    }
}
