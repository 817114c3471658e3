//! Tests of a few planners that exchange their messages at once. The simulator has the faults.

use super::*;
use crate::file_replicas::wire::{Answer, Reply};
use crate::file_replicas::{FileStatus, HolderState, Proof, Scope, Shortfall};
use crate::limits::{LISTED_FILES_PER_AGENCY_MAX, SMALL_FILE_BYTES_MAX};
use crate::pieces::Leaves;

const DATASET: EntityId = EntityId::from_bytes([9; EntityId::BYTES]);
const START: Timestamp = Timestamp::from_millis(1_800_000_000_000);
const SECOND: Duration = Duration::from_secs(1);

/// One day's audit can be at its start, and the next day's at its end.
const AUDIT_GAP_MAX: Duration = DAY.saturating_mul(2);

fn agency(number: usize) -> AgencyId {
    AgencyId::from_bytes(*blake3::hash(&number.to_be_bytes()).as_bytes().first_chunk().unwrap())
}

fn node(number: usize) -> NodeId {
    NodeId::from_bytes([u8::try_from(number).unwrap(); 32])
}

/// Returns the rules of a node that offers this much room to every agency.
fn rules(room_bytes: u64) -> Rules {
    Rules { room_bytes, is_for_everyone: true, ..Rules::default() }
}

struct Member {
    planner: Planner,
    is_up: bool,
    has_file: bool,
    /// Wrong content that it stores in place of the file.
    forgery: Option<Vec<u8>>,
    /// Whether it keeps nothing, and fetches the file again for each audit.
    discards: bool,
    /// The members whose next audit it will pass in that way.
    prepared_for: BTreeSet<usize>,
}

/// Agency 0 publishes one file.
struct Federation {
    members: Vec<Member>,
    content: Vec<u8>,
    key: FileKey,
    now: Timestamp,
    fetches: usize,
}

impl Federation {
    /// Creates `count` members with 1 GiB of room each. If `is_small`, the file qualifies for a
    /// small copy at every node, besides its three replicas.
    fn new(count: usize, is_small: bool) -> Self {
        let content = vec![7; 5_000];
        let file = FileId::from_bytes(*blake3::hash(&content).as_bytes());
        let member = |number| Member {
            planner: Planner::new(
                agency(number),
                rules(1 << 30),
                Timing::default(),
                *node(number).as_bytes(),
                START,
            ),
            is_up: true,
            has_file: number == 0,
            forgery: None,
            discards: false,
            prepared_for: BTreeSet::new(),
        };
        let members = (0..count).map(member).collect();
        let key = FileKey { file, agency: agency(0) };
        let mut federation = Self { members, content, key, now: START, fetches: 0 };
        federation.publish_offers();
        // Only the newest edition has small copies.
        federation.list(&[ListedFile { file, bytes: 5_000, is_newest: is_small }]);
        federation
    }

    /// Tells every member that the dataset now shares exactly these editions.
    fn list(&mut self, files: &[ListedFile]) {
        for member in &mut self.members {
            member.planner.list(agency(0), DATASET, files, self.now);
        }
    }

    fn publish_offers(&mut self) {
        let offer =
            |(it, member): (usize, &Member)| (agency(it), member.planner.rules().offer(node(it)));
        let offers: Arc<Offers> = Arc::new(self.members.iter().enumerate().map(offer).collect());
        for member in &mut self.members {
            member.planner.set_offers(Arc::clone(&offers), self.now);
        }
    }

    /// Returns the members in the file's placement order.
    fn order(&self) -> Vec<usize> {
        let number = |id| (0..self.members.len()).find(|it| agency(*it) == id).unwrap();
        self.members[0].planner.offers.order(&self.key).into_iter().map(number).collect()
    }

    /// Brings a member online or takes it offline, and tells all planners.
    fn set_up(&mut self, number: usize, is_up: bool) {
        self.members[number].is_up = is_up;
        let tell = if is_up { Planner::peer_joined } else { Planner::peer_left };
        for member in &mut self.members {
            tell(&mut member.planner, &node(number), self.now);
        }
    }

    /// Returns the members with a copy on their disk, in placement order.
    fn holders(&self) -> Vec<usize> {
        self.order().into_iter().filter(|it| self.members[*it].has_file).collect()
    }

    /// Returns the file's status as one member sees it. Member 0 is the publisher.
    fn status(&self, number: usize) -> FileStatus {
        self.members[number].planner.status(&self.key).unwrap()
    }

    fn run(&mut self, time: Duration) {
        let end = self.now.after(time);
        for _ in 0..100_000 {
            let mut is_busy = false;
            for number in 0..self.members.len() {
                if self.members[number].is_up {
                    for action in self.members[number].planner.step(self.now, |_| true) {
                        is_busy = true;
                        self.carry_out(number, action);
                    }
                }
            }
            let wakes =
                self.members.iter().filter(|it| it.is_up).filter_map(|it| it.planner.next_wake());
            if !is_busy {
                if self.now == end {
                    return;
                }
                self.now = wakes.min().unwrap().clamp(self.now, end);
            }
        }
        panic!("the planners never came to rest");
    }

    fn carry_out(&mut self, number: usize, action: Action) {
        let now = self.now;
        match action {
            Action::Ask { agency, node, challenges } => {
                let answer = self.answer(number, usize::from(node.as_bytes()[0]), &challenges);
                self.members[number].planner.answered(&agency, answer.as_ref(), now);
            }
            Action::Fetch { key, .. } => {
                let found = self.members.iter().any(|it| it.is_up && it.has_file);
                let outcome = if found { FetchOutcome::Stored } else { FetchOutcome::NoSource };
                self.fetches += usize::from(found);
                self.members[number].has_file = found;
                self.members[number].planner.fetched(&key, outcome, now);
            }
            Action::Delete { .. } => self.members[number].has_file = false,
            Action::Reassign { .. } => {}
        }
    }

    /// Returns the answer of member `to` to an audit by `from`, or `None` if it is offline.
    fn answer(&mut self, from: usize, to: usize, challenges: &[Challenge]) -> Option<Answer> {
        let member = Some(&mut self.members[to]).filter(|member| member.is_up)?;
        let replies = challenges.iter().map(|challenge| {
            if member.discards && !member.prepared_for.remove(&from) {
                member.prepared_for.insert(from);
                return Reply::Fetching;
            }
            member.planner.reply(&node(from), challenge, self.now).unwrap_or_else(|| {
                let content = member.forgery.as_ref().unwrap_or(&self.content);
                let proof = Proof::build(
                    &Leaves::default(),
                    content.len() as u64,
                    challenge.chunk,
                    content,
                );
                if member.has_file {
                    proof.map_or(Reply::Absent, Reply::Proof)
                } else {
                    Reply::Absent
                }
            })
        });
        Some(Answer { agency: agency(to), replies: replies.collect() })
    }
}

#[test]
fn a_new_file_goes_to_the_first_three_within_seconds_and_stays_there() {
    let mut federation = Federation::new(7, false);
    federation.run(2 * SECOND);
    assert_eq!(federation.holders(), federation.order()[..3]);
    let status = federation.status(0);
    assert_eq!((status.holders.len(), status.shortfall, status.is_exhaustive), (3, None, false));

    federation.run(10 * DAY);
    assert_eq!(federation.fetches, 3);
    assert!(federation.now.since(federation.status(0).checked_at.unwrap()) < AUDIT_GAP_MAX);
}

#[test]
fn a_small_file_goes_to_every_node() {
    let mut federation = Federation::new(7, true);
    federation.run(2 * SECOND);
    assert_eq!(federation.holders().len(), 6);
    assert_eq!((federation.status(0).holders.len(), federation.status(0).is_exhaustive), (6, true));

    // A new edition leaves this one only its three replicas.
    federation.list(&[ListedFile { file: federation.key.file, bytes: 5_000, is_newest: false }]);
    federation.run(MINUTE);
    assert_eq!(federation.holders(), federation.order()[..3]);
}

#[test]
fn one_absent_holder_is_not_counted_and_is_replaced_after_a_day() {
    let mut federation = Federation::new(7, false);
    let order = federation.order();
    federation.run(HOUR);

    federation.set_up(order[1], false);
    federation.run(23 * HOUR);
    let status = federation.status(0);
    assert_eq!((status.holders.len(), status.shortfall), (2, Some(Shortfall::Unreachable)));
    assert_eq!(federation.holders(), order[..3]);

    // After a day's absence, the next in the order takes a copy.
    federation.run(HOUR + MINUTE);
    assert_eq!(
        (federation.holders(), federation.status(0).holders.len()),
        (order[..4].to_vec(), 3)
    );

    // The holder returns, and the surplus copy is released.
    federation.set_up(order[1], true);
    federation.run(4 * DAY);
    assert_eq!(federation.holders(), order[..3]);
}

#[test]
fn the_last_holder_repairs_within_minutes_without_the_publisher() {
    let mut federation = Federation::new(7, false);
    let order = federation.order();
    federation.run(HOUR);
    for number in [0, order[0], order[2]] {
        federation.set_up(number, false);
    }
    federation.run(3 * MINUTE);
    // `holders` includes the offline members, which still have the file on their disks.
    assert_eq!(federation.holders(), order[..5]);
    assert_eq!(federation.status(order[1]).holders.len(), 3);

    // Without the publisher, the surplus is kept.
    federation.set_up(order[0], true);
    federation.set_up(order[2], true);
    federation.run(10 * DAY);
    assert_eq!(federation.holders(), order[..5]);
}

#[test]
fn a_holder_with_a_wrong_proof_is_not_counted_and_is_replaced() {
    let mut federation = Federation::new(7, false);
    let order = federation.order();
    federation.run(HOUR);
    federation.members[order[0]].forgery = Some(vec![8; 5_000]);
    federation.run(AUDIT_GAP_MAX + MINUTE);
    let status = federation.status(0);
    assert_eq!(status.others, [(agency(order[0]), HolderState::FailedAudit)]);
    assert_eq!((status.holders.len(), federation.holders()), (3, order[..4].to_vec()));
}

#[test]
fn a_holder_that_has_lied_does_not_displace_its_successor_by_passing_again() {
    let mut federation = Federation::new(7, false);
    let order = federation.order();
    federation.run(HOUR);
    federation.members[order[0]].forgery = Some(vec![8; 5_000]);
    federation.run(AUDIT_GAP_MAX + MINUTE);

    // A holder that has lied is on probation for 30 days.
    federation.members[order[0]].forgery = None;
    federation.run(20 * DAY);
    assert_eq!(
        (federation.status(0).holders.len(), federation.holders()),
        (4, order[..4].to_vec())
    );

    federation.run(20 * DAY);
    assert_eq!(federation.holders(), order[..3]);
}

#[test]
fn a_holder_that_deletes_the_file_after_each_audit_is_replaced() {
    for is_publisher_up in [true, false] {
        let mut federation = Federation::new(7, false);
        let order = federation.order();
        federation.run(HOUR);
        federation.set_up(0, is_publisher_up);
        federation.members[order[0]].discards = true;
        federation.run(7 * DAY);
        assert_eq!(federation.holders(), order[..4], "{is_publisher_up}");
    }
}

#[test]
fn a_broken_promise_is_checked_daily_in_the_end() {
    let timing = Timing::default();
    let at = START.after(3 * DAY);
    let outcome = watch::Outcome::Fetching;
    let check = watch::Check { outcome, at, since: START, was_wanted: true, losses: [None; 2] };
    let schedule = Schedules::new(&[1; 32]).of(agency(1));
    assert_eq!(check.due(&schedule, &Peer::new(START, &timing), &timing), at.after(DAY));
}

#[test]
fn an_idle_connection_that_closes_causes_one_probe() {
    let mut planner = Planner::new(agency(0), rules(0), Timing::default(), [1; 32], START);
    let offers = [(agency(1), rules(0).offer(node(1)))];
    planner.set_offers(Arc::new(offers.into_iter().collect()), START);
    planner.peer_left(&node(1), START);
    let mut now = START;
    let mut probes = 0;
    while now.since(START) < 5 * DAY {
        for _ in planner.step(now, |_| true) {
            probes += 1;
            planner.answered(&agency(1), Some(&Answer { agency: agency(1), replies: vec![] }), now);
            now = now.after(MINUTE);
            planner.peer_left(&node(1), now);
        }
        now = planner.next_wake().unwrap().max(now);
    }
    assert_eq!(probes, 1);
}

#[test]
fn a_publisher_that_signs_another_size_cannot_discredit_a_holder() {
    let mut federation = Federation::new(4, false);
    federation.run(HOUR);
    // The file has 5,000 bytes.
    let listed = ListedFile { file: federation.key.file, bytes: 4_999, is_newest: false };
    federation.members[0].planner.list(agency(0), DATASET, &[listed], federation.now);
    federation.run(AUDIT_GAP_MAX);
    let others = federation.status(0).others;
    assert_eq!(others.iter().map(|it| it.1).collect::<Vec<_>>(), [HolderState::Absent; 3]);
}

#[test]
fn a_request_from_another_member_does_not_add_a_needless_copy() {
    let mut federation = Federation::new(7, false);
    let order = federation.order();
    federation.run(HOUR);
    // The fifth in the order asks the sixth to hold a file that has its three replicas.
    let challenge = Challenge { key: federation.key, chunk: 0, is_wanted: true };
    let ask = |it: &mut Federation| it.answer(order[4], order[5], &[challenge]).unwrap().replies;
    assert_eq!(ask(&mut federation), [Reply::Fetching]);
    federation.run(MINUTE);
    assert_eq!((ask(&mut federation), federation.fetches), (vec![Reply::Absent], 3));
}

#[test]
fn a_small_copy_becomes_a_replica_at_a_members_request_only_if_it_is_needed() {
    let mut federation = Federation::new(7, true);
    let order = federation.order();
    federation.run(HOUR);
    let role = |it: &Federation| it.members[order[3]].planner.copies().next().unwrap().role;
    let challenge = Challenge { key: federation.key, chunk: 0, is_wanted: true };
    federation.answer(order[5], order[3], &[challenge]);
    federation.run(MINUTE);
    assert_eq!(role(&federation), Role::SmallCopy);

    // The publisher and two of the three replicas go offline.
    for number in [0, order[0], order[1]] {
        federation.set_up(number, false);
    }
    federation.run(5 * MINUTE);
    assert_eq!(role(&federation), Role::Replica);
}

#[test]
fn a_small_copy_that_outlives_the_publisher_and_the_replicas_repairs_the_file() {
    let mut federation = Federation::new(7, true);
    let order = federation.order();
    // Small copies get a tenth of the room.
    // These have room for a replica, but none for a small copy.
    for number in [order[3], order[4]] {
        federation.members[number].planner.set_rules(rules(100_000));
    }
    federation.publish_offers();
    federation.run(HOUR);

    for number in [0, order[0], order[1], order[2]] {
        federation.members[number].is_up = false;
    }
    assert_eq!(federation.holders().len(), 4);
    federation.run(4 * DAY);
    assert_eq!(federation.holders(), order);
}

#[test]
fn a_leaving_copy_counts_towards_its_agencys_share() {
    let file =
        |byte, bytes| ListedFile { file: FileId::from_bytes([byte; 32]), bytes, is_newest: false };
    // The room is 1 MiB, so the copy of 600,000 bytes is more than one agency's share.
    let mut planner = Planner::new(agency(1), rules(1 << 20), Timing::default(), [1; 32], START);
    let offers = (0..4).map(|it| (agency(it), rules(1 << 20).offer(node(it))));
    planner.set_offers(Arc::new(offers.collect()), START);
    planner.restore(FileKey { file: file(1, 0).file, agency: agency(0) }, 600_000, Role::Replica);
    planner.list(agency(0), DATASET, &[file(1, 600_000), file(2, 1)], START);
    let now = START.after(HOUR);
    let fetches = |planner: &mut Planner| {
        planner.step(now, |_| true).iter().any(|action| matches!(action, Action::Fetch { .. }))
    };
    assert!(!fetches(&mut planner));

    planner.list(agency(0), DATASET, &[file(2, 1)], now);
    assert!(fetches(&mut planner));
}

#[test]
fn a_visitor_gets_the_count_at_a_node_without_the_file() {
    let mut federation = Federation::new(7, false);
    let last = federation.order()[5];
    federation.run(HOUR);
    assert_eq!(federation.status(last).checked_at, None);
    federation.members[last].planner.inspect(&federation.key, federation.now);
    assert!(federation.status(last).is_checking);
    federation.run(Duration::ZERO);
    let status = federation.status(last);
    assert_eq!((status.holders.len(), status.is_exhaustive, status.is_checking), (3, true, false));
    assert_eq!(federation.fetches, 3);
}

#[test]
fn an_excluded_copy_goes_at_once_and_the_next_agency_takes_it() {
    let mut federation = Federation::new(7, false);
    let order = federation.order();
    federation.run(HOUR);
    let excluding = Rules { exclusions: [Scope::Dataset(DATASET)].into(), ..rules(1 << 30) };
    federation.members[order[0]].planner.set_rules(excluding);
    assert!(!federation.members[order[0]].planner.may_serve(&federation.key.file));
    federation.run(Duration::ZERO);
    assert_eq!(federation.holders(), order[1..3]);

    federation.run(DAY + MINUTE);
    assert_eq!(federation.holders(), order[1..4]);
}

#[test]
fn a_node_that_withdraws_its_room_keeps_the_only_copy_until_the_publisher_is_back() {
    let mut federation = Federation::new(2, false);
    federation.run(HOUR);
    assert_eq!(federation.status(0).shortfall, Some(Shortfall::TooFewOffers));
    federation.set_up(0, false);
    federation.members[1].planner.set_rules(rules(0));
    federation.publish_offers();
    federation.run(10 * DAY);
    assert!(federation.members[1].planner.copies().any(|copy| copy.is_leaving));

    federation.set_up(0, true);
    federation.run(2 * HOUR);
    assert!(!federation.members[1].has_file);
    assert_eq!(federation.members[1].planner.usage().used_bytes, 0);
}

#[test]
fn copies_that_wait_for_their_release_share_their_audits() {
    let mut planner = Planner::new(agency(1), rules(0), Timing::default(), [1; 32], START);
    let offers = (0..4).map(|it| (agency(it), rules(1 << 20).offer(node(it))));
    planner.set_offers(Arc::new(offers.collect()), START);

    // The publisher is away, and nobody else has room. Returns the questions to one of the others.
    let run = |planner: &mut Planner, time: Duration| {
        let mut now = planner.now;
        let end = now.after(time);
        let mut questions = 0;
        loop {
            for action in planner.step(now, |_| true) {
                let Action::Ask { agency: asked, challenges, .. } = action else { continue };
                let answer = Answer { agency: asked, replies: vec![Reply::Full; challenges.len()] };
                let is_up = asked != agency(0);
                planner.answered(&asked, is_up.then_some(&answer), now);
                questions += u32::from(asked == agency(2));
            }
            if now == end {
                return questions;
            }
            now = planner.next_wake().unwrap().clamp(now, end);
        }
    };

    // Each copy begins to leave at another time.
    let mut files = Vec::new();
    for byte in 0..10 {
        let file = FileId::from_bytes([byte; FileId::BYTES]);
        files.push(ListedFile { file, bytes: 5_000, is_newest: false });
        planner.restore(FileKey { file, agency: agency(0) }, 5_000, Role::Replica);
        planner.list(agency(0), DATASET, &files, planner.now);
        run(&mut planner, 5 * MINUTE);
    }
    run(&mut planner, DAY);
    // All ten copies share one question an hour.
    assert_eq!(run(&mut planner, DAY), 24);
    assert_eq!(planner.copies().filter(|copy| copy.is_leaving).count(), 10);
}

#[test]
fn a_pin_is_held_and_counted_outside_the_placement() {
    let mut federation = Federation::new(7, false);
    let last = federation.order()[5];
    let pins = [Scope::Dataset(DATASET)].into();
    federation.members[last].planner.set_rules(Rules {
        room_bytes: 1 << 20,
        pins,
        ..Rules::default()
    });
    federation.publish_offers();
    federation.run(5 * DAY);
    assert_eq!(federation.members[last].planner.copies().next().unwrap().role, Role::Pinned);
    assert_eq!(federation.status(0).holders.len(), 4);
}

#[test]
fn a_pin_without_a_source_gives_its_room_to_one_that_can_be_fetched() {
    let pins = [Scope::Agency(agency(0))].into();
    let rules = Rules { room_bytes: 1 << 20, pins, ..Rules::default() };
    let mut planner = Planner::new(agency(1), rules, Timing::default(), [1; 32], START);
    // The room holds only one of these files, and only file 3 has a source.
    let listed = |byte| ListedFile {
        file: FileId::from_bytes([byte; FileId::BYTES]),
        bytes: 600_000,
        is_newest: false,
    };
    let mut now = START;
    let mut failures = 0;
    // Runs for some days, and returns the number of failed downloads.
    let mut run = |planner: &mut Planner, days: u32| {
        let end = now.after(days * DAY);
        let before = failures;
        while now < end {
            for action in planner.step(now, |_| true) {
                let Action::Fetch { key, .. } = action else { continue };
                let found = key.file == listed(3).file;
                failures += u32::from(!found);
                let outcome = if found { FetchOutcome::Stored } else { FetchOutcome::NoSource };
                planner.fetched(&key, outcome, now);
            }
            now = planner.next_wake().unwrap().max(now);
        }
        failures - before
    };
    planner.list(agency(0), DATASET, &[listed(1), listed(2)], START);
    run(&mut planner, 5);
    assert!((8..=12).contains(&run(&mut planner, 5)), "each is tried about once a day");
    planner.list(agency(0), DATASET, &[listed(1), listed(2), listed(3)], planner.now);
    run(&mut planner, 1);
    assert_eq!(planner.copies().map(|it| it.key.file).collect::<Vec<_>>(), [listed(3).file]);
}

#[test]
fn a_restored_copy_is_deleted_only_once_its_catalogue_is_known_to_lack_it() {
    let key = FileKey { file: FileId::from_bytes([1; 32]), agency: agency(0) };
    let mut planner = Planner::new(agency(1), rules(1 << 30), Timing::default(), [1; 32], START);
    planner.restore(key, SMALL_FILE_BYTES_MAX, Role::Replica);
    // The closure states whether the publisher's catalogue is known in full.
    assert_eq!(planner.step(START.after(DAY), |_| false), []);
    assert!(!planner.may_serve(&key.file));
    let deletion = Action::Delete { key, reason: Deletion::Removed, is_last: true };
    assert_eq!(planner.step(START.after(DAY), |_| true), [deletion]);
}

#[test]
fn a_restored_copy_counts_once_this_node_has_checked_it() {
    let key = FileKey { file: FileId::from_bytes([1; 32]), agency: agency(0) };
    let mut planner = Planner::new(agency(1), rules(1 << 30), Timing::default(), [1; 32], START);
    planner.restore(key, 100, Role::Replica);
    let file = ListedFile { file: key.file, bytes: 100, is_newest: true };
    planner.list(agency(0), DATASET, &[file], START);
    planner.inspect(&key, START);
    planner.step(START, |_| true);
    assert!(planner.needs_check(&key));
    assert_eq!(planner.status(&key).unwrap().holders, []);
    planner.checked(&key, START);
    assert!(!planner.needs_check(&key));
    assert_eq!(planner.status(&key).unwrap().holders, [(agency(1), START)]);
}

#[test]
fn files_beyond_an_agencys_limit_are_not_listed() {
    let file = |number: usize| {
        let mut hash = [0; 32];
        hash[..8].copy_from_slice(&(number as u64).to_be_bytes());
        ListedFile { file: FileId::from_bytes(hash), bytes: 1, is_newest: true }
    };
    let files: Vec<_> = (0..=LISTED_FILES_PER_AGENCY_MAX).map(file).collect();
    let mut listings = Listings::default();
    // The closure states whether a file is exempt from the limit.
    assert_eq!(listings.replace(agency(0), DATASET, &files, |_| false).len(), files.len() - 1);
    assert_eq!(listings.replace(agency(0), DATASET, &files, |_| true).len(), 1);
}

#[test]
fn a_full_holder_gives_up_an_earlier_edition_only_while_its_publisher_has_it() {
    for has_publisher in [true, false] {
        let mut federation = Federation::new(2, false);
        // One copy takes 16 KiB.
        federation.members[1].planner.set_rules(rules(30_000));
        federation.run(HOUR);
        assert_eq!(federation.holders(), [1]);
        federation.set_up(0, has_publisher);
        federation.run(2 * DAY);

        let earlier = ListedFile { file: federation.key.file, bytes: 5_000, is_newest: false };
        let newest = ListedFile { file: FileId::from_bytes([1; 32]), is_newest: true, ..earlier };
        let holder = &mut federation.members[1].planner;
        holder.list(agency(0), DATASET, &[newest, earlier], federation.now);
        let actions = holder.step(federation.now, |_| true);
        assert!(actions.iter().all(|action| matches!(action, Action::Ask { .. })), "{actions:?}");
        assert_eq!(
            holder.copies().map(|copy| copy.is_leaving).collect::<Vec<_>>(),
            [has_publisher]
        );
        assert_eq!(holder.usage().waiting, u64::from(has_publisher));
    }
}
