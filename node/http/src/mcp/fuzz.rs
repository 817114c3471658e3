//! The fuzz target for the arguments of tool calls.

use rmcp::model::{JsonObject, Tool};
use serde::de::DeserializeOwned;

use super::arguments::parse;
use super::{comparison, dataset, overview, rows, search, specification, sql};

/// Parses arbitrary bytes as the arguments of each MCP tool.
pub fn mcp(data: &[u8]) {
    let Ok(arguments) = serde_json::from_slice::<JsonObject>(data) else { return };
    for tool in super::server::TOOLS.iter() {
        match &*tool.name {
            overview::NAME => check::<overview::Arguments>(tool, &arguments),
            search::NAME => check::<search::Arguments>(tool, &arguments),
            dataset::NAME => check::<dataset::Arguments>(tool, &arguments),
            specification::SEARCH => check::<specification::SearchArguments>(tool, &arguments),
            specification::GET => check::<specification::GetArguments>(tool, &arguments),
            specification::QUERY => check::<specification::QueryArguments>(tool, &arguments),
            comparison::NAME => check::<comparison::Arguments>(tool, &arguments),
            sql::NAME => check::<sql::Arguments>(tool, &arguments),
            _ => check::<rows::Arguments>(tool, &arguments),
        }
    }
}

/// Checks that arguments which pass the tool's schema also fit its type, and stay the same if they
/// are parsed again.
fn check<T: DeserializeOwned>(tool: &Tool, arguments: &JsonObject) {
    let Ok(valid) = parse::<JsonObject>(tool, arguments.clone()) else { return };
    assert!(parse::<T>(tool, arguments.clone()).is_ok(), "{} cannot read {valid:?}", tool.name);
    assert_eq!(parse::<JsonObject>(tool, valid.clone()).ok().as_ref(), Some(&valid));
    if let Ok(query) = parse::<rows::TableQuery>(tool, valid) {
        drop(query.parameters());
    }
}
