//! Turns a seed into a sequence of operations.
//!
//! Invariant: the same seed and options give the same sequence. Each seed uses a random subset of the
//! kinds, so that rare operations meet each other, which they hardly would among all kinds.

use super::operation::{DATASETS, FILES, Kind, Operation, Sequence, Topology};
use super::state::Model;
use crate::chance::Chance;

/// The number of kinds that a seed draws, besides those that they need.
const KINDS_PER_SEED: usize = 9;

/// The kinds that every seed uses.
const BASICS: [Kind; 3] = [Kind::Settle, Kind::Publish, Kind::Upload];

/// Returns up to `length` operations of the given kinds. Without a topology, the seed chooses one.
pub fn generate(seed: u64, length: usize, topology: Option<Topology>, kinds: &[Kind]) -> Sequence {
    let mut chance = Chance::new(seed);
    let drawn_topology = [Topology::Single, Topology::Network][chance.index(2)];
    let topology = topology.unwrap_or(drawn_topology);
    let mut model = Model::new(topology);
    let kinds = draw_kinds(&mut chance, kinds);

    // Most operations concern one agency's first file, so that they affect each other.
    let favourite_node = chance.index(model.nodes.len());
    let mut operations: Vec<Operation> = Vec::new();
    for kind in [Kind::Publish, Kind::Redact].into_iter().take_while(|kind| kinds.contains(kind)) {
        let first = Operation::new(kind, [favourite_node, 0, 0]);
        model.apply(first);
        operations.push(first);
    }

    while operations.len() < length {
        let weighted_candidates =
            draw_candidates(&mut chance, &model, &kinds, favourite_node, &operations);
        let Some(operation) = weighted_candidates.get(chance.index(weighted_candidates.len()))
        else {
            break;
        };
        model.apply(*operation);
        operations.push(*operation);
    }
    Sequence { topology, operations }
}

/// Draws one allowed operation of each kind, and returns each as many times as its weight.
fn draw_candidates(
    chance: &mut Chance,
    model: &Model,
    kinds: &[Kind],
    favourite_node: usize,
    earlier: &[Operation],
) -> Vec<Operation> {
    let mut candidates = Vec::new();
    for kind in kinds {
        // Every kind takes one draw, even if it is skipped, so that a seed keeps its sequence.
        let targets = allowed_targets(model, *kind, favourite_node);
        let Some(operation) = targets.get(chance.index(targets.len())) else { continue };

        let is_repeated = earlier.last().is_some_and(|last| last.kind == *kind);
        if !is_repeated || *kind == Kind::Upload {
            candidates.extend(std::iter::repeat_n(*operation, weight(*kind, earlier)));
        }
    }
    candidates
}

fn draw_kinds(chance: &mut Chance, permitted: &[Kind]) -> Vec<Kind> {
    let mut undrawn: Vec<Kind> = permitted.to_vec();
    undrawn.retain(|kind| !BASICS.contains(kind));
    let mut kinds = BASICS.to_vec();
    for _ in 0..KINDS_PER_SEED.min(undrawn.len()) {
        let kind = undrawn.swap_remove(chance.index(undrawn.len()));
        kinds.push(kind);
        kinds.extend(companions(kind));
    }
    kinds.retain(|kind| permitted.contains(kind));
    kinds.sort();
    kinds.dedup();
    kinds
}

/// Returns the kinds without which one could not happen, or would have no consequence.
const fn companions(kind: Kind) -> &'static [Kind] {
    match kind {
        Kind::Reopen | Kind::EmptyTrash => &[Kind::Withdraw, Kind::Reopen],
        Kind::ReopenWhole => &[Kind::Withdraw],
        Kind::Restrict | Kind::Withdraw => &[Kind::Reopen, Kind::ReopenWhole],
        Kind::Rename => &[Kind::Run, Kind::Trash, Kind::Untrash],
        Kind::Nightly | Kind::Patch => &[Kind::Restrict, Kind::Reopen],
        Kind::Join | Kind::Date | Kind::Split => &[Kind::Join, Kind::Date, Kind::Trash],
        Kind::Keep | Kind::StopKeeping => &[Kind::Keep, Kind::Expire, Kind::BackUp, Kind::Restore],
        Kind::UploadPage => &[Kind::Trash],
        Kind::HandOver => &[Kind::EmptyTrash, Kind::Revoke],
        Kind::Run | Kind::RunShort | Kind::RunDoubled | Kind::RunPrivate | Kind::RunMissing => {
            &[Kind::Run]
        }
        Kind::Repoint | Kind::NextHour => &[Kind::Run, Kind::NextHour],
        Kind::Redact => &[Kind::Run, Kind::RunPrivate, Kind::BackUp, Kind::MaskMore, Kind::Rename],
        Kind::MaskMore => &[Kind::Run],
        Kind::DamageJob => &[Kind::Run, Kind::BackUp],
        Kind::Accept | Kind::Discard | Kind::DamageHeld => &[Kind::Run, Kind::RunShort],
        Kind::DropSource | Kind::DamageSource => &[Kind::Harvest],
        Kind::List | Kind::Unlist | Kind::Claim => &[Kind::List, Kind::OwnerRemoves],
        Kind::OwnerUploads => &[Kind::List, Kind::Confirm, Kind::ChangeIris, Kind::Revoke],
        Kind::ChangeIris => &[Kind::List, Kind::OwnerJoins, Kind::OwnerUploads, Kind::Confirm],
        Kind::OwnerJoins | Kind::OwnerRemoves | Kind::Confirm => {
            &[Kind::List, Kind::OwnerJoins, Kind::Confirm, Kind::OwnerRemoves, Kind::Revoke]
        }
        Kind::BackUp | Kind::Restore | Kind::Rehearse => {
            &[Kind::BackUp, Kind::Restore, Kind::Rehearse, Kind::Trash, Kind::Erase]
        }
        Kind::Snapshot | Kind::RollBack => {
            &[Kind::Snapshot, Kind::RollBack, Kind::Edit, Kind::AddToken]
        }
        Kind::SnapshotMemory => &[Kind::RollBack, Kind::AddToken, Kind::RevokeToken],
        Kind::AddToken | Kind::RevokeToken | Kind::EnableToken => {
            &[Kind::AddToken, Kind::BackUp, Kind::Restore]
        }
        Kind::Trash | Kind::Untrash => &[Kind::Trash, Kind::Untrash],
        Kind::EraseTrashed => &[Kind::Trash, Kind::BackUp, Kind::Restore],
        Kind::BackUpDuringRun => &[Kind::Run, Kind::Restore, Kind::NextHour],
        Kind::Start => &[Kind::Stop],
        Kind::Stop | Kind::Kill => &[Kind::Start],
        Kind::Suspend | Kind::Readmit => &[Kind::Suspend, Kind::Readmit],
        Kind::Resign | Kind::Rejoin => &[Kind::Resign, Kind::Rejoin, Kind::NextMonth],
        Kind::HandOverSpecification => &[Kind::Resign, Kind::Revoke],
        Kind::CloseMonth => &[Kind::Resign, Kind::Revoke, Kind::Rejoin],
        Kind::WithdrawNotice => &[Kind::PostNotice],
        Kind::FreeDisk => &[Kind::LowDisk],
        Kind::LowDisk | Kind::FullDisk => &[Kind::FreeDisk],
        Kind::SeparateStore | Kind::NoSwap => &[Kind::Erase],
        Kind::WrongMonth => &[Kind::NextMonth],
        Kind::WrongYear => &[Kind::Ask],
        _ => &[],
    }
}

/// Returns the allowed operations of a kind. The likelier ones are repeated.
fn allowed_targets(model: &Model, kind: Kind, favourite: usize) -> Vec<Operation> {
    let mut targets = Vec::new();
    for node in 0..model.nodes.len() {
        for dataset in 0..DATASETS.len() {
            for file in 0..FILES.len() {
                let operation = Operation::new(kind, [node, dataset, file]);
                let odds = |is_preferred: bool| if is_preferred { 3 } else { 1 };
                let copies = odds(node == favourite) * odds(dataset == 0) * odds(file == 0);
                if model.allows(operation) {
                    targets.extend(std::iter::repeat_n(operation, copies));
                }
            }
        }
    }
    targets
}

fn weight(kind: Kind, earlier: &[Operation]) -> usize {
    let times_used = earlier.iter().filter(|operation| operation.kind == kind).count();
    match kind {
        // These are possible only for a short time.
        Kind::Accept | Kind::Discard | Kind::DamageHeld | Kind::Untrash | Kind::RollBack => 30,
        Kind::Settle | Kind::Upload | Kind::Run | Kind::Start => 8,
        // These take long.
        Kind::WrongMonth if times_used > 0 => 0,
        Kind::Expire | Kind::WrongYear if times_used > 0 => 1,
        // These need data to act on, or leave a node with little to do.
        Kind::Revoke | Kind::Resign | Kind::Move | Kind::NextMonth => 2,
        _ if times_used == 0 => 10,
        _ => 3,
    }
}
