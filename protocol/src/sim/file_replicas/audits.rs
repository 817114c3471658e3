//! Audits on the simulated network. Questions and answers travel in their wire encoding.

use super::{Event, Happening, Lie, Run, Simulation, TIMEOUT};
use crate::file_replicas::Proof;
use crate::file_replicas::wire::{Answer, Challenge, Question, Reply};
use crate::id::{AgencyId, NodeId};

/// A question on its way, and later its answer.
#[derive(Debug)]
pub(super) struct Audit {
    from: usize,
    /// The process of `from` that asked.
    start: u64,
    /// The agency that was asked. Its offer names the node `to`, which may not be its own.
    agency: AgencyId,
    to: usize,
    challenges: Vec<Challenge>,
    answer: Option<Vec<u8>>,
    /// For each reply, whether it is the true proof of the challenged chunk.
    truths: Vec<bool>,
}

impl Simulation {
    pub(super) fn ask(
        &mut self,
        from: usize,
        agency: AgencyId,
        to: &NodeId,
        challenges: Vec<Challenge>,
    ) {
        let to = self.by_node[to];
        if self.nodes[from].is_honest() {
            self.tally.event(Event::Question);
            self.activity.asked(from, self.by_agency[&agency]);
        }
        let start = self.nodes[from].starts;
        let audit = Audit { from, start, agency, to, challenges, answer: None, truths: Vec::new() };
        let latency = self.latency();
        self.schedule(latency, Happening::Question(audit));
    }

    /// Returns whether a node would accept a request from another now.
    pub(super) fn is_reachable(&self, from: usize, to: usize) -> bool {
        let node = &self.nodes[to];
        node.is_up && self.nodes[from].is_up && !node.view.roster.expelled.contains(&from)
    }

    pub(super) fn receive_question(&mut self, mut audit: Audit) -> Run {
        let Audit { from, to, .. } = audit;
        if !self.is_reachable(from, to) || self.is_lost() {
            self.schedule(TIMEOUT, Happening::Answer(audit));
            return Ok(());
        }

        self.connect(from, to)?;
        // The question takes a round trip through its encoding, as on a network.
        let question = Question::Audit(core::mem::take(&mut audit.challenges)).encode();
        let Ok(Question::Audit(challenges)) = Question::decode(&question) else {
            unreachable!("a planner's question decodes as itself");
        };

        let mut replies = Vec::new();
        for challenge in &challenges {
            let (reply, is_true) = match self.nodes[to].lie {
                Some(lie) => self.reply_dishonestly(to, lie, challenge),
                None => self.reply_honestly(to, from, challenge)?,
            };
            replies.push(reply);
            audit.truths.push(is_true);
        }
        if !challenges.is_empty() {
            self.step(to)?;
        }

        audit.challenges = challenges;
        if self.is_lost() {
            self.schedule(TIMEOUT, Happening::Answer(audit));
            return Ok(());
        }

        audit.answer = Some(Answer { agency: self.nodes[to].agency, replies }.encode());
        let latency = self.latency();
        self.schedule(latency, Happening::Answer(audit));
        Ok(())
    }

    /// Returns an honest node's reply to a challenge, and whether it is the true proof.
    fn reply_honestly(
        &mut self,
        node: usize,
        from: usize,
        challenge: &Challenge,
    ) -> Run<(Reply, bool)> {
        let from = self.nodes[from].id;
        let Challenge { key, chunk, .. } = *challenge;
        let planner = self.nodes[node].planner.as_mut();
        if let Some(reply) = planner.and_then(|planner| planner.reply(&from, challenge, self.now)) {
            if matches!(reply, Reply::Full) {
                self.tally.event(Event::Full);
            } else if matches!(reply, Reply::OverShare) {
                self.tally.event(Event::OverShare);
            } else if matches!(reply, Reply::Declined) {
                self.tally.event(Event::Declined);
            }
            return Ok((reply, false));
        }

        if !self.read(node, &key.file, Some(Proof::piece_of(chunk))) {
            return Ok((Reply::Absent, false));
        }
        self.check_served_proof(node, key)?;
        Ok(self.true_reply(challenge))
    }

    pub(super) fn true_reply(&self, challenge: &Challenge) -> (Reply, bool) {
        let proof = self.contents[&challenge.key.file].proof(challenge.chunk);
        proof.map_or((Reply::Absent, false), |proof| (Reply::Proof(proof), true))
    }

    /// Records which files an agency has really proved, for comparison with the auditor's own count.
    fn record_true_results(&mut self, audit: &Audit, answer: &Answer) {
        // The agency's offer may name another agency's node.
        let is_impersonated = self.by_agency[&audit.agency] != audit.to;
        if is_impersonated {
            self.tally.lie(Lie::Impersonate);
        }

        let replies = audit.challenges.iter().zip(&answer.replies).zip(&audit.truths);
        for ((challenge, reply), is_true_proof) in replies {
            let passed = &mut self.nodes[audit.from].passed;
            if *is_true_proof && !is_impersonated {
                passed.insert((challenge.key, audit.agency));
            } else {
                passed.remove(&(challenge.key, audit.agency));
            }
            if matches!(reply, Reply::Proof(_)) {
                self.tally.event(if *is_true_proof {
                    Event::PassedAudit
                } else {
                    Event::FailedAudit
                });
            }
        }
    }

    pub(super) fn receive_answer(&mut self, audit: &Audit) -> Run {
        let Audit { from, agency, .. } = *audit;
        // The auditor has stopped or restarted since it asked.
        if self.nodes[from].starts != audit.start || self.nodes[from].planner.is_none() {
            return Ok(());
        }

        let answer = audit.answer.as_ref().map(|bytes| {
            Answer::decode(bytes).unwrap_or_else(|_| unreachable!("an answer decodes as itself"))
        });
        let asked = self.by_agency[&agency];
        self.note(from, || describe(audit, asked, answer.as_ref()));
        if let Some(answer) = &answer {
            self.nodes[from].unanswered.remove(&agency);
            self.record_true_results(audit, answer);
        } else {
            self.nodes[from].unanswered.insert(agency);
        }

        if let Some(planner) = &mut self.nodes[from].planner {
            planner.answered(&agency, answer.as_ref(), self.now);
        }
        for challenge in &audit.challenges {
            self.check_count(from, challenge.key)?;
        }
        self.step(from)
    }
}

fn describe(audit: &Audit, asked: usize, answer: Option<&Answer>) -> String {
    let results = audit.challenges.iter().enumerate().map(|(index, challenge)| {
        let result = match answer.and_then(|answer| answer.replies.get(index)) {
            Some(Reply::Proof(_)) if audit.truths[index] => "true proof".to_owned(),
            Some(Reply::Proof(_)) => "false proof".to_owned(),
            Some(reply) => format!("{reply:?}"),
            None => "-".to_owned(),
        };
        let wanted = if challenge.is_wanted { " wanted" } else { "" };
        format!("{}{wanted}: {result}", challenge.key.file.short())
    });
    let verb = if answer.is_some() { "audited" } else { "did not reach" };
    format!("{verb} {asked} [{}]", results.collect::<Vec<_>>().join(", "))
}
