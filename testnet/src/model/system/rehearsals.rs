//! A rehearsal beside the running nodes. The model expects it to change nothing.

use std::path::Path;
use std::process::{Child, Command, Stdio};

use anyhow::ensure;
use serde_json::Value;

use super::{Api, Step, System, items, text};
use crate::cluster::free_ports;

/// A node's process, which is killed when this is dropped.
struct Process(Child);

impl Drop for Process {
    fn drop(&mut self) {
        // This fails only if it has already ended.
        if self.0.kill().is_ok() {
            self.0.wait().ok();
        }
    }
}

impl System {
    pub(super) fn rehearse(&self, step: Step<'_>) -> anyhow::Result<()> {
        let node = step.operation.node;
        let folder = tempfile::tempdir()?;
        let mut restore = self.delad_command(folder.path());
        restore.args(["restore", "--rehearsal"]).arg(self.path_outside_disk(node, "backup.tar"));
        self.require_restored(node, &restore.stdin(Stdio::null()).output()?)?;

        let address = format!("127.0.0.1:{}", free_ports(1)?[0]);
        let mut start = self.delad_command(folder.path());
        start.args(["--http", &address]).stdin(Stdio::piped()).stderr(Stdio::null());
        let _process = Process(start.spawn()?);

        let api = self.apis[node].of_copy(format!("http://{address}"), folder.path());
        self.wait(|| {
            let status = api.read("/api/v1/status")?;
            ensure!(status["state"] == "ready", "the rehearsal is not ready: {status}");
            Ok(())
        })?;
        erase_all_files(&api)
    }

    fn delad_command(&self, data: &Path) -> Command {
        let mut command = Command::new(&self.settings.program);
        if !self.settings.program.ends_with("delad") {
            command.args(["node", "--"]);
        }
        command.arg("--data").arg(data);
        command
    }
}

fn erase_all_files(api: &Api) -> anyhow::Result<()> {
    let found = api.read("/api/v1/datasets?limit=100")?;
    for dataset in items(&found["datasets"]) {
        let path = format!("/api/v1/datasets/{}", text(&dataset["id"]));
        // An erasure also takes the other files that have the same bytes.
        while let Some(file) = items(&api.read(&path)?["files"]).first() {
            let erase = format!("{path}/files?name={}&personal_data=true", text(&file["name"]));
            api.change("DELETE", &erase, &Value::Null)?;
        }
    }
    Ok(())
}
