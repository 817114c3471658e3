//! Tests of a few planners that exchange their messages at once. The simulator has the faults.

use super::*;
use crate::file_replicas::wire::{Answer, Reply};
use crate::file_replicas::{FileStatus, HolderState, Proof, Scope, Shortfall};
use crate::limits::{LISTED_FILES_PER_AGENCY_MAX, SMALL_FILE_BYTES_MAX};
use crate::pieces::Leaves;

const DATASET: EntityId = EntityId::from_bytes([9; EntityId::BYTES]);
const START: Timestamp = Timestamp::from_millis(1_800_000_000_000);
const PUBLISHER: usize = 0;
const FILE_BYTES: u64 = 5_000;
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
fn offering(room_bytes: u64) -> Rules {
    Rules { room_bytes, is_for_everyone: true, ..Rules::default() }
}

/// Tells a planner that it knows all files of a publisher, so that it may delete the others.
fn catalogue_is_complete(_: &AgencyId) -> bool {
    true
}

/// Returns the planner of one agency, outside a federation.
fn planner_of(number: usize, rules: Rules) -> Planner {
    Planner::new(agency(number), rules, Timing::default(), [1; 32], START)
}

/// Returns the offers of four agencies, including the publisher, with this much room each.
fn four_offers_of(room_bytes: u64) -> Arc<Offers> {
    Arc::new((0..4).map(|it| (agency(it), offering(room_bytes).offer(node(it)))).collect())
}

/// Returns a file that is not the newest edition, and so gets no small copies.
fn earlier_edition(number: u8, bytes: u64) -> ListedFile {
    ListedFile { file: FileId::from_bytes([number; FileId::BYTES]), bytes, is_newest: false }
}

fn key_of(listed: &ListedFile) -> FileKey {
    FileKey { file: listed.file, agency: agency(PUBLISHER) }
}

struct Member {
    planner: Planner,
    is_up: bool,
    has_file: bool,
    /// Wrong content that it stores in place of the file.
    forgery: Option<Vec<u8>>,
    /// Whether it keeps nothing, and fetches the file again for each audit.
    deletes_after_each_audit: bool,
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
    /// Creates members that share a file which gets three replicas, and no small copies.
    fn of_members(count: usize) -> Self {
        Self::new(count, false)
    }

    /// Creates members that share a file which gets a small copy at every node.
    fn of_members_sharing_a_small_file(count: usize) -> Self {
        Self::new(count, true)
    }

    /// Returns seven members after an hour, when the first three in the order have the replicas.
    fn with_three_replicas_placed() -> Self {
        let mut federation = Self::of_members(7);
        federation.run_for(HOUR);
        federation
    }

    /// Creates `count` members with 1 GiB of room each.
    fn new(count: usize, is_small: bool) -> Self {
        let content = vec![7; 5_000];
        let file = FileId::from_bytes(*blake3::hash(&content).as_bytes());
        let member = |number| Member {
            planner: Planner::new(
                agency(number),
                offering(1 << 30),
                Timing::default(),
                *node(number).as_bytes(),
                START,
            ),
            is_up: true,
            has_file: number == PUBLISHER,
            forgery: None,
            deletes_after_each_audit: false,
            prepared_for: BTreeSet::new(),
        };
        let members = (0..count).map(member).collect();
        let key = FileKey { file, agency: agency(PUBLISHER) };
        let mut federation = Self { members, content, key, now: START, fetches: 0 };
        federation.publish_offers();
        // Only the newest edition has small copies.
        federation.list_at_every_member(&[ListedFile {
            file,
            bytes: FILE_BYTES,
            is_newest: is_small,
        }]);
        federation
    }

    /// Tells every member that the dataset now shares exactly these editions.
    fn list_at_every_member(&mut self, files: &[ListedFile]) {
        for member in &mut self.members {
            member.planner.list(agency(PUBLISHER), DATASET, files, self.now);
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
    fn placement_order(&self) -> Vec<usize> {
        let number = |id| (0..self.members.len()).find(|it| agency(*it) == id).unwrap();
        self.members[0].planner.offers.order(&self.key).into_iter().map(number).collect()
    }

    fn take_offline(&mut self, number: usize) {
        self.set_online(number, false);
    }

    fn bring_online(&mut self, number: usize) {
        self.set_online(number, true);
    }

    /// Takes a member offline without telling the planners.
    fn vanish_unnoticed(&mut self, number: usize) {
        self.members[number].is_up = false;
    }

    fn planner(&mut self, number: usize) -> &mut Planner {
        &mut self.members[number].planner
    }

    fn corrupt_copy_at(&mut self, number: usize) {
        self.members[number].forgery = Some(vec![8; 5_000]);
    }

    fn restore_copy_at(&mut self, number: usize) {
        self.members[number].forgery = None;
    }

    fn role_of_copy_at(&self, number: usize) -> Role {
        self.members[number].planner.copies().next().unwrap().role
    }

    /// Makes one member ask another to hold the file, and returns the replies.
    fn ask_to_hold(&mut self, asker: usize, asked: usize) -> Vec<Reply> {
        let challenge = Challenge { key: self.key, chunk: 0, is_wanted: true };
        self.answer(asker, asked, &[challenge]).unwrap().replies
    }

    /// Returns the file as an edition that a newer one has replaced.
    fn file_as_earlier_edition(&self) -> ListedFile {
        ListedFile { file: self.key.file, bytes: FILE_BYTES, is_newest: false }
    }

    /// Returns how many copies a member has verified and counts.
    fn copies_counted_by(&self, number: usize) -> usize {
        self.status_at(number).holders.len()
    }

    /// Brings a member online or takes it offline, and tells all planners.
    fn set_online(&mut self, number: usize, is_up: bool) {
        self.members[number].is_up = is_up;
        let tell = if is_up { Planner::peer_joined } else { Planner::peer_left };
        for member in &mut self.members {
            tell(&mut member.planner, &node(number), self.now);
        }
    }

    /// Returns the members with a copy on their disk, in placement order.
    fn copies_on_disk(&self) -> Vec<usize> {
        self.placement_order().into_iter().filter(|it| self.members[*it].has_file).collect()
    }

    /// Returns the file's status as one member sees it.
    fn status_at(&self, number: usize) -> FileStatus {
        self.members[number].planner.status(&self.key).unwrap()
    }

    fn run_for(&mut self, time: Duration) {
        let end = self.now.after(time);
        for _ in 0..100_000 {
            let mut is_busy = false;
            for number in 0..self.members.len() {
                if self.members[number].is_up {
                    for action in self.members[number].planner.step(self.now, catalogue_is_complete)
                    {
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
            if member.deletes_after_each_audit && !member.prepared_for.remove(&from) {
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
fn a_new_file_goes_to_the_first_three_within_seconds() {
    let mut federation = Federation::of_members(7);

    federation.run_for(2 * SECOND);

    assert_eq!(federation.copies_on_disk(), federation.placement_order()[..3]);
    let status = federation.status_at(PUBLISHER);
    assert_eq!(status.holders.len(), 3);
    assert_eq!(status.shortfall, None);
    assert!(!status.is_exhaustive, "the other members were not asked");
}

#[test]
fn placed_replicas_stay_where_they_are_and_are_audited() {
    let mut federation = Federation::of_members(7);

    federation.run_for(10 * DAY);

    assert_eq!(federation.fetches, 3);
    let last_audit = federation.status_at(PUBLISHER).checked_at.unwrap();
    assert!(federation.now.since(last_audit) < AUDIT_GAP_MAX);
}

#[test]
fn a_small_file_goes_to_every_node_while_it_is_the_newest_edition() {
    let mut federation = Federation::of_members_sharing_a_small_file(7);

    federation.run_for(2 * SECOND);
    assert_eq!(federation.copies_on_disk().len(), 6, "all but the publisher");
    assert_eq!(federation.copies_counted_by(PUBLISHER), 6);
    assert!(federation.status_at(PUBLISHER).is_exhaustive);

    federation.list_at_every_member(&[federation.file_as_earlier_edition()]);
    federation.run_for(MINUTE);
    assert_eq!(federation.copies_on_disk(), federation.placement_order()[..3]);
}

#[test]
fn one_absent_holder_is_not_counted_and_is_replaced_after_a_day() {
    let mut federation = Federation::with_three_replicas_placed();
    let order = federation.placement_order();
    let absent_holder = order[1];

    federation.take_offline(absent_holder);
    federation.run_for(23 * HOUR);
    assert_eq!(federation.copies_counted_by(PUBLISHER), 2);
    assert_eq!(federation.status_at(PUBLISHER).shortfall, Some(Shortfall::Unreachable));
    assert_eq!(federation.copies_on_disk(), order[..3]);

    federation.run_for(HOUR + MINUTE);
    assert_eq!(federation.copies_on_disk(), order[..4], "the next in the order takes a copy");
    assert_eq!(federation.copies_counted_by(PUBLISHER), 3);

    federation.bring_online(absent_holder);
    federation.run_for(4 * DAY);
    assert_eq!(federation.copies_on_disk(), order[..3], "the surplus copy is released");
}

#[test]
fn the_last_holder_repairs_within_minutes_without_the_publisher() {
    let mut federation = Federation::with_three_replicas_placed();
    let order = federation.placement_order();
    let last_holder = order[1];

    for member in [PUBLISHER, order[0], order[2]] {
        federation.take_offline(member);
    }
    federation.run_for(3 * MINUTE);
    assert_eq!(federation.copies_on_disk(), order[..5], "two new ones replace the two offline");
    assert_eq!(federation.copies_counted_by(last_holder), 3);

    federation.bring_online(order[0]);
    federation.bring_online(order[2]);
    federation.run_for(10 * DAY);
    assert_eq!(federation.copies_on_disk(), order[..5], "the surplus stays without the publisher");
}

#[test]
fn a_holder_with_a_wrong_proof_is_not_counted_and_is_replaced() {
    let mut federation = Federation::with_three_replicas_placed();
    let order = federation.placement_order();
    let liar = order[0];

    federation.corrupt_copy_at(liar);
    federation.run_for(AUDIT_GAP_MAX + MINUTE);

    assert_eq!(federation.status_at(PUBLISHER).others, [(agency(liar), HolderState::FailedAudit)]);
    assert_eq!(federation.copies_on_disk(), order[..4]);
    assert_eq!(federation.copies_counted_by(PUBLISHER), 3);
}

#[test]
fn a_holder_that_has_lied_does_not_displace_its_successor_during_its_probation() {
    let mut federation = Federation::with_three_replicas_placed();
    let order = federation.placement_order();
    let liar = order[0];
    federation.corrupt_copy_at(liar);
    federation.run_for(AUDIT_GAP_MAX + MINUTE);

    // The probation lasts 30 days.
    federation.restore_copy_at(liar);
    federation.run_for(20 * DAY);
    assert_eq!(federation.copies_on_disk(), order[..4]);
    assert_eq!(federation.copies_counted_by(PUBLISHER), 4);

    federation.run_for(20 * DAY);
    assert_eq!(federation.copies_on_disk(), order[..3]);
}

#[test]
fn a_holder_that_deletes_the_file_after_each_audit_is_replaced() {
    for is_publisher_online in [true, false] {
        let mut federation = Federation::with_three_replicas_placed();
        let order = federation.placement_order();
        federation.set_online(PUBLISHER, is_publisher_online);

        federation.members[order[0]].deletes_after_each_audit = true;
        federation.run_for(7 * DAY);

        let with_a_replacement = &order[..4];
        assert_eq!(federation.copies_on_disk(), with_a_replacement, "{is_publisher_online}");
    }
}

#[test]
fn a_holder_that_has_been_fetching_for_days_is_checked_daily() {
    let timing = Timing::default();
    let schedule = Schedules::new(&[1; 32]).of(agency(1));
    let last_check = watch::Check {
        outcome: watch::Outcome::Fetching,
        since: START,
        at: START.after(3 * DAY),
        was_wanted: true,
        losses: [None; 2],
    };

    let next_check_at = last_check.due(&schedule, &Peer::new(START, &timing), &timing);

    assert_eq!(next_check_at, last_check.at.after(DAY));
}

#[test]
fn an_idle_connection_that_closes_causes_one_probe() {
    let peer = 1;
    let mut planner = planner_of(PUBLISHER, offering(0));
    let offers = Offers::from_iter([(agency(peer), offering(0).offer(node(peer)))]);
    planner.set_offers(Arc::new(offers), START);
    planner.peer_left(&node(peer), START);
    let empty_answer = Answer { agency: agency(peer), replies: vec![] };

    // The peer answers each probe, and the connection closes again a minute later.
    let mut probes = 0;
    let mut now = START;
    while now.since(START) < 5 * DAY {
        for _probe in planner.step(now, catalogue_is_complete) {
            probes += 1;
            planner.answered(&agency(peer), Some(&empty_answer), now);
            now = now.after(MINUTE);
            planner.peer_left(&node(peer), now);
        }
        now = planner.next_wake().unwrap().max(now);
    }

    assert_eq!(probes, 1);
}

#[test]
fn a_publisher_that_signs_another_size_cannot_discredit_a_holder() {
    let mut federation = Federation::of_members(4);
    federation.run_for(HOUR);

    let wrong_size = ListedFile { bytes: FILE_BYTES - 1, ..federation.file_as_earlier_edition() };
    let now = federation.now;
    federation.planner(PUBLISHER).list(agency(PUBLISHER), DATASET, &[wrong_size], now);
    federation.run_for(AUDIT_GAP_MAX);

    let uncounted = federation.status_at(PUBLISHER).others;
    let states: Vec<_> = uncounted.into_iter().map(|(_, state)| state).collect();
    assert_eq!(states, [HolderState::Absent; 3], "none of them has failed an audit");
}

#[test]
fn a_request_from_another_member_does_not_add_a_needless_copy() {
    let mut federation = Federation::with_three_replicas_placed();
    let order = federation.placement_order();
    let (asker, asked) = (order[4], order[5]);

    let first_reply = federation.ask_to_hold(asker, asked);
    assert_eq!(first_reply, [Reply::Fetching]);

    // Before it fetches, the member audits the holders and finds that three copies exist.
    federation.run_for(MINUTE);
    let second_reply = federation.ask_to_hold(asker, asked);
    assert_eq!(second_reply, [Reply::Absent]);
    assert_eq!(federation.fetches, 3);
}

#[test]
fn a_small_copy_becomes_a_replica_at_a_members_request_only_if_it_is_needed() {
    let mut federation = Federation::of_members_sharing_a_small_file(7);
    federation.run_for(HOUR);
    let order = federation.placement_order();
    let (next_in_line, asker) = (order[3], order[5]);

    federation.ask_to_hold(asker, next_in_line);
    federation.run_for(MINUTE);
    assert_eq!(federation.role_of_copy_at(next_in_line), Role::SmallCopy);

    // The publisher and two of the three replicas go offline.
    for member in [PUBLISHER, order[0], order[1]] {
        federation.take_offline(member);
    }
    federation.run_for(5 * MINUTE);
    assert_eq!(federation.role_of_copy_at(next_in_line), Role::Replica);
}

#[test]
fn a_small_copy_that_outlives_the_publisher_and_the_replicas_repairs_the_file() {
    let mut federation = Federation::of_members_sharing_a_small_file(7);
    let order = federation.placement_order();
    // Small copies get a tenth of the room, so these two have room only for a replica.
    for member in [order[3], order[4]] {
        federation.planner(member).set_rules(offering(100_000));
    }
    federation.publish_offers();
    federation.run_for(HOUR);
    assert_eq!(federation.copies_on_disk().len(), 4, "three replicas and one small copy");

    for member in [PUBLISHER, order[0], order[1], order[2]] {
        federation.vanish_unnoticed(member);
    }
    federation.run_for(4 * DAY);

    assert_eq!(federation.copies_on_disk(), order, "the two without a copy now have replicas");
}

fn starts_a_fetch(planner: &mut Planner, now: Timestamp) -> bool {
    let actions = planner.step(now, catalogue_is_complete);
    actions.iter().any(|action| matches!(action, Action::Fetch { .. }))
}

#[test]
fn a_leaving_copy_counts_towards_its_agencys_share() {
    let room_bytes = 1 << 20;
    let larger_than_the_share = earlier_edition(1, 600_000);
    let tiny = earlier_edition(2, 1);
    let mut planner = planner_of(1, offering(room_bytes));
    planner.set_offers(four_offers_of(room_bytes), START);
    planner.restore(key_of(&larger_than_the_share), larger_than_the_share.bytes, Role::Replica);
    let now = START.after(HOUR);

    planner.list(agency(PUBLISHER), DATASET, &[larger_than_the_share, tiny], START);
    assert!(!starts_a_fetch(&mut planner, now));

    // The publisher removes the large file, so its copy is deleted.
    planner.list(agency(PUBLISHER), DATASET, &[tiny], now);
    assert!(starts_a_fetch(&mut planner, now));
}

#[test]
fn a_node_without_the_file_counts_its_copies_on_request() {
    let mut federation = Federation::with_three_replicas_placed();
    let non_holder = federation.placement_order()[5];
    assert_eq!(federation.status_at(non_holder).checked_at, None);

    federation.members[non_holder].planner.inspect(&federation.key, federation.now);
    assert!(federation.status_at(non_holder).is_checking);

    federation.run_for(Duration::ZERO);
    let status = federation.status_at(non_holder);
    assert_eq!(status.holders.len(), 3);
    assert!(status.is_exhaustive);
    assert!(!status.is_checking);
    assert_eq!(federation.fetches, 3, "counting adds no copy");
}

#[test]
fn an_excluded_copy_goes_at_once_and_the_next_agency_takes_it() {
    let mut federation = Federation::with_three_replicas_placed();
    let order = federation.placement_order();
    let first_holder = &mut federation.members[order[0]].planner;

    let exclusions = [Scope::Dataset(DATASET)].into();
    first_holder.set_rules(Rules { exclusions, ..offering(1 << 30) });
    assert!(!first_holder.may_serve(&federation.key.file));

    federation.run_for(Duration::ZERO);
    assert_eq!(federation.copies_on_disk(), order[1..3]);

    federation.run_for(DAY + MINUTE);
    assert_eq!(federation.copies_on_disk(), order[1..4]);
}

#[test]
fn a_node_that_withdraws_its_room_keeps_the_only_copy_until_the_publisher_is_back() {
    let mut federation = Federation::of_members(2);
    let holder = 1;
    federation.run_for(HOUR);
    assert_eq!(federation.status_at(PUBLISHER).shortfall, Some(Shortfall::TooFewOffers));

    federation.take_offline(PUBLISHER);
    federation.planner(holder).set_rules(offering(0));
    federation.publish_offers();
    federation.run_for(10 * DAY);
    assert!(federation.planner(holder).copies().any(|copy| copy.is_leaving));

    federation.bring_online(PUBLISHER);
    federation.run_for(2 * HOUR);
    assert!(!federation.members[holder].has_file);
    assert_eq!(federation.planner(holder).usage().used_bytes, 0);
}

/// Runs a planner while the publisher is offline and the others are full. Returns how many questions
/// it has sent to one of the others.
fn run_while_nobody_can_take_over(planner: &mut Planner, time: Duration) -> u32 {
    let mut now = planner.now;
    let end = now.after(time);
    let mut questions = 0;
    loop {
        for action in planner.step(now, catalogue_is_complete) {
            let Action::Ask { agency: asked, challenges, .. } = action else { continue };
            let answer = Answer { agency: asked, replies: vec![Reply::Full; challenges.len()] };
            let is_online = asked != agency(PUBLISHER);
            planner.answered(&asked, is_online.then_some(&answer), now);
            questions += u32::from(asked == agency(2));
        }
        if now == end {
            return questions;
        }
        now = planner.next_wake().unwrap().clamp(now, end);
    }
}

#[test]
fn copies_that_wait_for_their_release_share_their_audits() {
    // The node offers no room, so each of its ten copies begins to leave, five minutes apart.
    let mut planner = planner_of(1, offering(0));
    planner.set_offers(four_offers_of(1 << 20), START);
    let files: Vec<_> = (0..10).map(|number| earlier_edition(number, FILE_BYTES)).collect();
    for (index, file) in files.iter().enumerate() {
        planner.restore(key_of(file), file.bytes, Role::Replica);
        planner.list(agency(PUBLISHER), DATASET, &files[..=index], planner.now);
        run_while_nobody_can_take_over(&mut planner, 5 * MINUTE);
    }
    run_while_nobody_can_take_over(&mut planner, DAY);

    let questions_to_one_peer = run_while_nobody_can_take_over(&mut planner, DAY);

    assert_eq!(questions_to_one_peer, 24, "all ten copies share one question an hour");
    assert_eq!(planner.copies().filter(|copy| copy.is_leaving).count(), 10);
}

#[test]
fn a_pin_is_held_and_counted_outside_the_placement() {
    let mut federation = Federation::of_members(7);
    let last_in_order = federation.placement_order()[5];
    let pins = [Scope::Dataset(DATASET)].into();
    let only_pins = Rules { room_bytes: 1 << 20, pins, ..Rules::default() };

    federation.planner(last_in_order).set_rules(only_pins);
    federation.publish_offers();
    federation.run_for(5 * DAY);

    assert_eq!(federation.role_of_copy_at(last_in_order), Role::Pinned);
    assert_eq!(federation.copies_counted_by(PUBLISHER), 4, "three replicas and the pin");
}

/// Runs a planner whose downloads succeed only for one file.
struct DownloadsWithOneSource {
    planner: Planner,
    available: FileId,
    now: Timestamp,
}

impl DownloadsWithOneSource {
    fn list(&mut self, files: &[ListedFile]) {
        self.planner.list(agency(PUBLISHER), DATASET, files, self.planner.now);
    }

    fn count_failures_during(&mut self, time: Duration) -> u32 {
        let end = self.now.after(time);
        let mut failures = 0;
        while self.now < end {
            for action in self.planner.step(self.now, catalogue_is_complete) {
                let Action::Fetch { key, .. } = action else { continue };
                let is_found = key.file == self.available;
                failures += u32::from(!is_found);
                let outcome = if is_found { FetchOutcome::Stored } else { FetchOutcome::NoSource };
                self.planner.fetched(&key, outcome, self.now);
            }
            self.now = self.planner.next_wake().unwrap().max(self.now);
        }
        failures
    }

    fn run_for(&mut self, time: Duration) {
        self.count_failures_during(time);
    }
}

#[test]
fn a_pin_without_a_source_gives_its_room_to_one_that_can_be_fetched() {
    // The room of 1 MiB holds only one of the pinned files.
    let [lost_a, lost_b, available] = [1, 2, 3].map(|number| earlier_edition(number, 600_000));
    let pins = [Scope::Agency(agency(PUBLISHER))].into();
    let planner = planner_of(1, Rules { room_bytes: 1 << 20, pins, ..Rules::default() });
    let mut node = DownloadsWithOneSource { planner, available: available.file, now: START };

    node.list(&[lost_a, lost_b]);
    node.run_for(5 * DAY);
    let failures = node.count_failures_during(5 * DAY);
    assert!((8..=12).contains(&failures), "each is tried about once a day");

    node.list(&[lost_a, lost_b, available]);
    node.run_for(DAY);
    let held: Vec<FileId> = node.planner.copies().map(|copy| copy.key.file).collect();
    assert_eq!(held, [available.file]);
}

#[test]
fn a_restored_copy_is_deleted_only_once_its_catalogue_is_known_to_lack_it() {
    let key = FileKey { file: FileId::from_bytes([1; 32]), agency: agency(PUBLISHER) };
    let mut planner = planner_of(1, offering(1 << 30));
    planner.restore(key, SMALL_FILE_BYTES_MAX, Role::Replica);
    let catalogue_is_incomplete = |_: &AgencyId| false;

    let while_incomplete = planner.step(START.after(DAY), catalogue_is_incomplete);
    assert_eq!(while_incomplete, []);
    assert!(!planner.may_serve(&key.file));

    let once_complete = planner.step(START.after(DAY), catalogue_is_complete);
    assert_eq!(once_complete, [Action::Delete { key, reason: Deletion::Removed, is_last: true }]);
}

#[test]
fn a_restored_copy_counts_once_this_node_has_checked_it() {
    let file = ListedFile { file: FileId::from_bytes([1; 32]), bytes: 100, is_newest: true };
    let key = key_of(&file);
    let mut planner = planner_of(1, offering(1 << 30));
    planner.restore(key, file.bytes, Role::Replica);
    planner.list(agency(PUBLISHER), DATASET, &[file], START);

    planner.inspect(&key, START);
    planner.step(START, catalogue_is_complete);
    assert!(planner.needs_check(&key));
    assert_eq!(planner.status(&key).unwrap().holders, []);

    planner.checked(&key, START);
    assert!(!planner.needs_check(&key));
    assert_eq!(planner.status(&key).unwrap().holders, [(agency(1), START)]);
}

fn distinct_files(count: usize) -> Vec<ListedFile> {
    let file = |number: usize| {
        let mut hash = [0; 32];
        hash[..8].copy_from_slice(&(number as u64).to_be_bytes());
        ListedFile { file: FileId::from_bytes(hash), bytes: 1, is_newest: true }
    };
    (0..count).map(file).collect()
}

#[test]
fn files_beyond_an_agencys_limit_are_not_listed() {
    let files = distinct_files(LISTED_FILES_PER_AGENCY_MAX + 1);
    let mut listings = Listings::default();
    let none_is_exempt = |_: &FileKey| false;
    let all_are_exempt = |_: &FileKey| true;

    let listed = listings.replace(agency(PUBLISHER), DATASET, &files, none_is_exempt);
    assert_eq!(listed.len(), LISTED_FILES_PER_AGENCY_MAX);

    let added_by_exemption = listings.replace(agency(PUBLISHER), DATASET, &files, all_are_exempt);
    assert_eq!(added_by_exemption.len(), 1);
}

#[test]
fn a_full_holder_gives_up_an_earlier_edition_only_while_its_publisher_has_it() {
    for is_publisher_online in [true, false] {
        let mut federation = Federation::of_members(2);
        let room_for_one_copy = 30_000;
        federation.planner(1).set_rules(offering(room_for_one_copy));
        federation.run_for(HOUR);
        assert_eq!(federation.copies_on_disk(), [1]);
        federation.set_online(PUBLISHER, is_publisher_online);
        federation.run_for(2 * DAY);

        let earlier = federation.file_as_earlier_edition();
        let newest = ListedFile { file: FileId::from_bytes([1; 32]), is_newest: true, ..earlier };
        let holder = &mut federation.members[1].planner;
        holder.list(agency(PUBLISHER), DATASET, &[newest, earlier], federation.now);
        let actions = holder.step(federation.now, catalogue_is_complete);

        // Nothing is deleted or fetched before an audit has confirmed another copy.
        assert!(actions.iter().all(|action| matches!(action, Action::Ask { .. })), "{actions:?}");
        let is_leaving: Vec<bool> = holder.copies().map(|copy| copy.is_leaving).collect();
        assert_eq!(is_leaving, [is_publisher_online]);
        assert_eq!(holder.usage().waiting, u64::from(is_publisher_online));
    }
}
