//! The ways in which dishonest peers tamper with a response before sending it.

use core::time::Duration;
use std::collections::BTreeSet;

use oorandom::Rand64;

use super::below;
use super::forgery::{Forger, LAST};
use crate::head::Head;
use crate::id::AgencyId;
use crate::limits::{AGENCIES_PER_MESSAGE_MAX, MESSAGE_BYTES_MAX};
use crate::record::{Position, Record};
use crate::sim::driver::TIMEOUT;
use crate::sim::loot::Loot;
use crate::sim::tally::Lie;
use crate::wire::{AgencyHead, Page, Request, Response, Summary};

/// The response that is actually sent.
#[derive(Debug)]
pub(super) enum TamperedResponse {
    Response(Response),
    Bytes(Vec<u8>),
    /// The true response, after this delay.
    Late(Duration),
    Never,
}

/// Applies one lie to a response. Returns `None` if the lie does not apply to this request.
pub(super) fn tamper(
    lie: Lie,
    chance: &mut Rand64,
    loot: &Loot,
    forger: &Forger<'_>,
    question: &Request,
    response: &Response,
) -> Option<TamperedResponse> {
    let truth = response.clone();
    match lie {
        Lie::WithholdHeads => withhold_heads(chance, truth).map(TamperedResponse::Response),
        Lie::WithholdRecords => withhold_records(chance, truth).map(TamperedResponse::Response),
        Lie::TruncatePage => truncate(chance, truth).map(TamperedResponse::Response),
        Lie::EndlessPages => endless(chance, truth).map(TamperedResponse::Response),
        Lie::ReplayHead => replay_head(chance, loot, truth).map(TamperedResponse::Response),
        Lie::Resurrect => resurrect(chance, loot, question, truth).map(TamperedResponse::Response),
        Lie::FalseMap => false_map(chance, truth).map(TamperedResponse::Response),
        Lie::Boast => boast(chance, loot, truth).map(TamperedResponse::Response),
        Lie::Graft | Lie::Forge => {
            substitute(chance, loot, forger, truth, lie).map(TamperedResponse::Response)
        }
        Lie::WrongAnswer => wrong_answer(chance, response).map(TamperedResponse::Response),
        Lie::Garbage => Some(TamperedResponse::Bytes(Forger::garbage(chance))),
        Lie::FlipBit => {
            let mut bytes = response.encode();
            let index = below(chance, bytes.len());
            *bytes.get_mut(index)? ^= 1 << below(chance, 8);
            Some(TamperedResponse::Bytes(bytes))
        }
        Lie::Oversize => oversize(chance, truth),
        Lie::SlowLoris => Some(match below(chance, 3) {
            0 => TamperedResponse::Late(TIMEOUT.saturating_sub(Duration::from_secs(1))),
            1 => TamperedResponse::Late(TIMEOUT.saturating_add(Duration::from_secs(1))),
            _ => TamperedResponse::Never,
        }),
        Lie::ReplayAnnouncement
        | Lie::Equivocate
        | Lie::FastForward
        | Lie::CommitToForged
        | Lie::FloodAnnouncements
        | Lie::FloodRequests
        | Lie::NewName
        | Lie::StolenKey => None,
    }
}

fn withhold_heads(chance: &mut Rand64, mut response: Response) -> Option<Response> {
    match &mut response {
        Response::Summaries(list) => list.retain(|_| below(chance, 2) == 0),
        Response::Heads(list) => list.retain(|_| below(chance, 2) == 0),
        Response::Buckets(_) => return Some(Response::Same),
        _ => return None,
    }
    Some(response)
}

fn withhold_records(chance: &mut Rand64, mut response: Response) -> Option<Response> {
    let records = match &mut response {
        Response::Page(page) => &mut page.records,
        Response::Records { records, .. } => records,
        Response::Map { .. } => return Some(Response::NotReady),
        _ => return None,
    };
    if records.is_empty() {
        return None;
    }
    match below(chance, 4) {
        0 => return Some(Response::NotReady),
        1 => records.clear(),
        _ => {
            let index = below(chance, records.len());
            records.remove(index);
        }
    }
    Some(response)
}

fn truncate(chance: &mut Rand64, mut response: Response) -> Option<Response> {
    let Response::Page(page) = &mut response else { return None };
    if page.records.is_empty() {
        return None;
    }
    page.records.truncate(below(chance, page.records.len()));
    page.more = false;
    Some(response)
}

fn endless(chance: &mut Rand64, mut response: Response) -> Option<Response> {
    let Response::Page(page) = &mut response else { return None };
    if below(chance, 2) == 0 {
        page.records.clear();
    }
    page.more = true;
    Some(response)
}

fn replay_head(chance: &mut Rand64, loot: &Loot, mut response: Response) -> Option<Response> {
    let mut make_old = |head: &mut Vec<u8>| -> Option<()> {
        let agency = Head::decode(head.clone()).ok()?.agency();
        *head = loot.old_head(&agency, chance)?.bytes().to_vec();
        Some(())
    };
    match &mut response {
        Response::Heads(heads) => {
            for entry in heads {
                make_old(&mut entry.head);
            }
        }
        Response::Page(page) => make_old(&mut page.head)?,
        Response::Map { head, .. } | Response::Records { head, .. } => make_old(head)?,
        Response::Summaries(list) => {
            for Summary(agency, _, epoch, seq, _) in list {
                let Some(head) = loot.old_head(agency, chance) else { continue };
                *epoch = head.position().epoch;
                *seq = head.position().seq;
            }
        }
        _ => return None,
    }
    Some(response)
}

/// Serves every record ever seen, including those long withdrawn or pruned.
fn resurrect(
    chance: &mut Rand64,
    loot: &Loot,
    question: &Request,
    mut response: Response,
) -> Option<Response> {
    let position_of =
        |head: &[u8]| Head::decode(head.to_vec()).map_or(LAST, |head| head.position());
    let bytes = |record: &Record| record.bytes().to_vec();

    match (question, &mut response) {
        (Request::Since { agency, after }, Response::Page(page)) => {
            let until = position_of(&page.head);
            // Sometimes include records from before the cursor, which are obviously old.
            let after = if below(chance, 4) == 0 { Position::START } else { *after };
            page.records =
                distinct_records(loot.between(agency, after, until)).map(bytes).collect();
            page.more = false;
        }
        (Request::Map { agency, after }, Response::Map { head, positions, .. }) => {
            let looted = loot.between(agency, *after, position_of(head)).map(Record::position);
            let merged: BTreeSet<Position> = positions.iter().copied().chain(looted).collect();
            *positions = merged.into_iter().collect();
        }
        (Request::Records { agency, positions }, Response::Records { records, .. }) => {
            let wanted: BTreeSet<Position> = positions.iter().copied().collect();
            let looted = loot.between(agency, Position::START, LAST);
            *records =
                looted.filter(|record| wanted.contains(&record.position())).map(bytes).collect();
        }
        _ => return None,
    }
    Some(response)
}

/// Returns the oldest record of each entity, in order of position. A page with duplicates would be
/// rejected outright, and test nothing.
fn distinct_records<'a>(
    records: impl Iterator<Item = &'a Record>,
) -> impl Iterator<Item = &'a Record> {
    let mut entities = BTreeSet::new();
    let mut positions = BTreeSet::new();
    records.filter(move |one| entities.insert(one.entity()) && positions.insert(one.position()))
}

fn false_map(chance: &mut Rand64, mut response: Response) -> Option<Response> {
    let Response::Map { positions, .. } = &mut response else { return None };
    positions.retain(|_| below(chance, 4) > 0);
    if below(chance, 2) == 0 {
        let last = positions.last().copied().unwrap_or(Position { epoch: 0, seq: 1 });
        positions.push(Position { seq: last.seq.saturating_add(1), ..last });
    }
    Some(response)
}

/// Advertises newer heads than exist.
fn boast(chance: &mut Rand64, loot: &Loot, response: Response) -> Option<Response> {
    match response {
        Response::Summaries(mut list) => {
            for Summary(_, _, _, seq, id) in &mut list {
                *seq = seq.saturating_add(1 + chance.rand_range(0..1000));
                **id = chance.rand_u64().to_be_bytes();
            }
            Some(Response::Summaries(list))
        }
        Response::Same => {
            let boasted =
                |agency: &AgencyId| Summary(*agency, 0, 9, 9, serde_bytes::ByteArray::new([9; 8]));
            Some(Response::Summaries(loot.agencies().map(boasted).collect()))
        }
        _ => None,
    }
}

/// Replaces genuine data with forged data, or with data signed for another federation.
fn substitute(
    chance: &mut Rand64,
    loot: &Loot,
    forger: &Forger<'_>,
    mut response: Response,
    lie: Lie,
) -> Option<Response> {
    // A graft is truly signed, but for another federation. A forgery is signed with another key.
    let is_graft = lie == Lie::Graft;
    if let Response::Heads(heads) = &mut response {
        let head = if is_graft {
            forger.grafted_head(chance, loot)?
        } else {
            forger.forged_head(chance, loot)?
        };
        let statements = loot.statements(&head.agency());
        heads.push(AgencyHead { statements, head: head.bytes().to_vec() });
        return Some(response);
    }

    let (Response::Page(Page { records, .. }) | Response::Records { records, .. }) = &mut response
    else {
        return None;
    };
    let index = below(chance, records.len());
    let old = records.get_mut(index)?;
    let position = Record::decode(old.clone()).ok()?.position();

    let record = if is_graft {
        forger.grafted_record(position)
    } else {
        forger.forged_record(position.seq, position.epoch)
    };
    *old = record.bytes().to_vec();
    Some(response)
}

fn wrong_answer(chance: &mut Rand64, response: &Response) -> Option<Response> {
    let other = match below(chance, 4) {
        0 => Response::Same,
        1 => Response::Summaries(Vec::new()),
        2 => Response::NotReady,
        _ => Response::Records { head: Vec::new(), records: Vec::new() },
    };
    (core::mem::discriminant(&other) != core::mem::discriminant(response)).then_some(other)
}

/// Makes a list or message exceed its limit. The largest are rare, because they cost the simulator
/// most.
fn oversize(chance: &mut Rand64, mut response: Response) -> Option<TamperedResponse> {
    if below(chance, 16) == 0 {
        let mut bytes = response.encode();
        bytes.resize(MESSAGE_BYTES_MAX + 1, 0);
        return Some(TamperedResponse::Bytes(bytes));
    }
    match &mut response {
        Response::Summaries(list) => {
            let first = list.first()?.clone();
            list.resize(5000, first);
        }
        Response::Heads(list) => {
            let first = list.first()?.clone();
            list.resize(AGENCIES_PER_MESSAGE_MAX + 1, first);
        }
        Response::Map { positions, .. } => {
            let last = positions.last().copied()?.seq;
            positions
                .extend((last..last.saturating_add(10_000)).map(|seq| Position { epoch: 0, seq }));
        }
        Response::Page(Page { records, .. }) | Response::Records { records, .. } => {
            let first = records.first()?.clone();
            records.resize(1000, first);
        }
        _ => return None,
    }
    Some(TamperedResponse::Response(response))
}
