//! Compares each report on the month that has ended with the node's previous one.

use std::collections::BTreeMap;

use serde_json::Value;

use super::operation::{Kind, NODES, Operation};
use super::state::{Disk, Model};
use super::system::{System, items, text};
use super::violation::Invariant;

/// The latest report that each node has shown.
#[derive(Debug, Default)]
pub struct Reports(BTreeMap<usize, Report>);

#[derive(Debug)]
struct Report {
    /// The value of each figure, by its name.
    figures: BTreeMap<String, Value>,
    is_revised: bool,
    /// The figures of each member whose summary has arrived.
    signed: BTreeMap<usize, Value>,
}

impl Reports {
    /// Forgets the report of a node that has gone back in time or to another federation.
    pub fn follow(&mut self, Operation { kind, node, .. }: Operation) {
        if matches!(kind, Kind::Restore | Kind::RollBack | Kind::Move) {
            self.0.remove(&node);
        }
    }

    /// Reads the report at every node that can save it, and fails if one has changed silently.
    pub fn check(&mut self, system: &System, model: &Model) -> anyhow::Result<()> {
        for (node, agency) in model.nodes.iter().enumerate() {
            let can_save_report = agency.is_running() && agency.disk == Disk::Ample;
            if !model.has_changed_month || !can_save_report {
                continue;
            }
            let Some(report) = system.wait(|| Report::read(system, node))? else { continue };
            if let Some(earlier) = self.0.get(&node) {
                report.compare(earlier, NODES[node])?;
            }
            self.0.insert(node, report);
        }
        Ok(())
    }
}

impl Report {
    /// Returns `None` if the report says that the node lacks records.
    fn read(system: &System, node: usize) -> anyhow::Result<Option<Self>> {
        let path = format!("/api/v1/report?period={}&language=en", system.last_month);
        let report = system.apis[node].read(&path)?;
        if items(&report["notes"]).iter().any(|note| text(note).contains("lacks records")) {
            return Ok(None);
        }

        let section_figures =
            items(&report["sections"]).iter().flat_map(|section| items(&section["figures"]));
        let figures = section_figures
            .map(|figure| (text(&figure["name"]).to_owned(), figure["value"].clone()))
            .collect();
        let is_revised =
            items(&report["summary"]).iter().any(|sentence| text(sentence).contains("revised"));

        let mut signed = BTreeMap::new();
        for member in 0..system.agencies.len() {
            // A node in another federation does not know the member.
            if let Ok(month) = system.finished_month(node, member)
                && month["basis"] == "signed"
            {
                signed.insert(member, month);
            }
        }
        Ok(Some(Self { figures, is_revised, signed }))
    }

    /// No operation revises a summary, so only a late one may change a figure.
    fn compare(&self, earlier: &Self, node: &str) -> anyhow::Result<()> {
        for (member, month) in &earlier.signed {
            let now = self.signed.get(member);
            Invariant::LastingReports.require(now == Some(month), || {
                format!("{node} reported {month} for {}, and now {now:?}", NODES[*member])
            })?;
        }

        let is_explained = self.is_revised && earlier.signed.len() < NODES.len();
        let has_same_members = self.figures.get("members") == earlier.figures.get("members");
        let is_unchanged_or_explained =
            self.figures == earlier.figures || (is_explained && has_same_members);
        Invariant::LastingReports.require(is_unchanged_or_explained, || {
            format!("{node} reported {:?}, and now {:?}", earlier.figures, self.figures)
        })
    }
}
