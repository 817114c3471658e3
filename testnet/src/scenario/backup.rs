//! The `backup` scenario: an old copy of the data folder is restored. The node must not publish
//! until it has fetched its newer head from its peers, and must then publish in a new epoch.

use std::thread::sleep;
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use dela_cli::{Client, ClientError, PublishOptions};

use super::ledger::Ledger;
use super::{HEALED_WITHIN, Options, Outcome, Report, publishing};
use crate::cluster::Cluster;
use crate::sample;

/// The default number of records published before the backup, and again after it.
const RECORDS: u32 = 50;

/// How long the restored node runs without peers while it gets publish requests.
const ALONE: Duration = Duration::from_secs(2);

pub(super) fn play(options: &Options, report: &mut Report) -> anyhow::Result<Outcome> {
    let records = options.records.unwrap_or(RECORDS);
    let folder = options.folder("backup");
    let mut cluster = Cluster::start(&options.program, sample::agencies(2), folder.as_deref())?;
    let owner = cluster.member(0)?.client.clone();
    let mut ledger = Ledger::default();
    ledger.remember(publishing::publish(&owner, records, HEALED_WITHIN)?);
    cluster.wait_for_agreement(u64::from(records))?;

    let copy = cluster.folder().join("copy");
    cluster.member(0)?.stop()?;
    cluster.member(0)?.back_up(&copy)?;
    report.say(format_args!(
        "published {records} datasets, stopped the node and copied its data folder"
    ));
    cluster.launch(0)?;
    let after_backup = publishing::publish(&owner, records, HEALED_WITHIN)?;
    let epoch_before = after_backup.first().context("nothing was published")?.position.epoch;
    ledger.remember(after_backup);
    cluster.wait_for_agreement(u64::from(records) * 2)?;
    for member in &cluster.members {
        ledger.survey(&member.client)?;
    }

    report
        .say(format_args!("published {records} more; stopping both nodes and restoring the copy"));
    for index in [0, 1] {
        cluster.member(index)?.stop()?;
    }
    cluster.member(0)?.restore(&copy)?;
    cluster.launch(0)?;
    cluster.wait_for(0, "the restored node to respond", |_| true)?;
    let refusals = count_refusals_without_peers(&owner)?;
    report.measure("refused_while_alone", refusals);

    report.say("the restored node refuses to publish without peers; starting its peer");
    let begun = Instant::now();
    cluster.launch(1)?;
    let acknowledged = publishing::publish(&owner, 5, HEALED_WITHIN)?;
    report.measure_time("published_again", begun.elapsed());
    let first_after_restore = acknowledged.first().context("nothing was published")?.position;
    ledger.remember(acknowledged);
    cluster.agree_within(HEALED_WITHIN, u64::from(records) * 2 + 5)?;
    report.measure_time("equal", begun.elapsed());
    let datasets = ledger.audit(&cluster)?;
    ensure!(
        first_after_restore.epoch > epoch_before,
        "the restored node stayed in epoch {epoch_before}, where it may reuse signed positions"
    );
    report.measure("acknowledged", ledger.promises());
    report.measure("lost", 0);
    report.measure("datasets", datasets);
    report.measure("epoch_before", epoch_before);
    report.measure("epoch_after", first_after_restore.epoch);
    report.measure("positions_used_twice", 0);
    Ok(Outcome::Passed)
}

/// Sends publish requests to a node without peers, and returns the number of refusals. Fails if the
/// node accepts a single one.
fn count_refusals_without_peers(client: &Client) -> anyhow::Result<u32> {
    let begun = Instant::now();
    let mut refusals = 0;
    while begun.elapsed() < ALONE {
        match client.publish(&publishing::dataset(""), PublishOptions::default()) {
            Ok(answer) => bail!(
                "the restored node published at {:?} without its newer head, which causes a fork",
                answer.value.position
            ),
            Err(ClientError::Refused { problem, .. }) => {
                ensure!(
                    problem.status == 503,
                    "the node refused with status {}, not 503",
                    problem.status
                );
                ensure!(problem.hint.is_some(), "the node refused without a hint");
                refusals += 1;
            }
            Err(error) => {
                return Err(error).context("the publish request to the restored node failed");
            }
        }
        sleep(Duration::from_millis(100));
    }
    Ok(refusals)
}
