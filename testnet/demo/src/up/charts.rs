//! Confirms the schemas of the sample files, with the sums and charts in `samples/charts.json`.

use std::fs;

use anyhow::{Context as _, ensure};
use serde_json::Value;

use super::specifications::agent;
use crate::cluster::Cluster;

/// Confirms the sample files of the members at these indices, which must have shared them.
pub fn confirm_schemas(cluster: &Cluster, indices: &[usize]) -> anyhow::Result<()> {
    let charts_by_file: Value = serde_json::from_str(include_str!("../../../samples/charts.json"))?;
    for member in indices.iter().filter_map(|index| cluster.members.get(*index)) {
        let token = fs::read_to_string(member.data.join("token"))?;
        for file in member.sample.files {
            let datasets = member.client.datasets_with_iri(file.dataset)?.value.datasets;
            let url = format!(
                "{}/api/v1/datasets/{}/schema?_file={}",
                member.http,
                datasets.first().context("a sample dataset is missing")?.id,
                file.name
            );
            let mut schema: Value =
                serde_json::from_str(&agent().get(&url).call()?.body_mut().read_to_string()?)?;

            let chart_settings = &charts_by_file[file.name];
            schema["dela:chart"] = chart_settings["chart"].clone();
            if let Some(title) = chart_settings.get("title") {
                schema["dela:chartTitle"] = title.clone();
            }
            for field in schema["fields"].as_array_mut().context("a sample file has no columns")? {
                if let Some(summing) =
                    field["name"].as_str().and_then(|name| chart_settings["summing"].get(name))
                {
                    field["dela:role"] = "measure".into();
                    field["dela:summing"] = summing.clone();
                }
            }

            let request =
                agent().put(&url).header("authorization", format!("Bearer {}", token.trim()));
            let mut response = request.content_type("application/json").send(schema.to_string())?;
            ensure!(
                response.status().is_success(),
                "could not confirm {}: {}",
                file.name,
                response.body_mut().read_to_string()?
            );
        }
    }
    Ok(())
}
