//! Fetches a whole table in blocks that its server accepts, and merges the responses.
//!
//! Invariant: every cell comes from exactly one response, and is placed by the codes in it.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::iter::repeat;

use super::description::Description;
use super::response::{Response, statements, variables};
use super::{Plan, ServerLimits, counting_queries};
use crate::read::collect::{Failure, PageRequest, Server, optional};
use crate::read::px::syntax::tokens;

/// The most cells of a table, all of which are in memory during the merge.
const CELLS_MAX: u64 = 10_000_000;

/// The cells of a request if a server publishes no limit, or a higher one than it may deliver.
const BLOCK_CELLS: u64 = 100_000;

fn mismatch() -> Failure {
    Failure::new("the responses are not parts of one PxWeb table; it may have been changing")
}

/// Returns the file and its number of cells.
pub(in crate::read) fn fetch(
    [table, metadata, numbers, config]: &[String; 4],
    requests_max: usize,
    server: Server<'_>,
) -> Result<(Vec<u8>, u64), Failure> {
    let mut request =
        PageRequest { url: config.clone(), accept: "*/*".to_owned(), ..PageRequest::default() };
    let limits =
        optional(server(&request))?.map_or_default(|response| ServerLimits::parse(&response.body));

    request.url.clone_from(metadata);
    request.pause = limits.interval();
    let described = server(&request)?.body;
    let mut description = Description::parse(&described)
        .ok_or_else(|| Failure::new("the URL does not return a PxWeb table"))?;

    let labels: Vec<_> = description
        .variables
        .iter()
        .map(|variable| (variable.code.clone(), variable.text.clone()))
        .collect();
    let wanted: Vec<(&str, &str)> = labels.iter().map(|(code, name)| (&**code, &**name)).collect();
    let names: Vec<&str> = wanted.iter().map(|(_, name)| *name).collect();
    request.url.clone_from(numbers);
    let mut post = |query, progress| {
        let body = server(&PageRequest { body: Some(query), progress, ..request.clone() })?.body;
        Response::parse(&body, &names, table).ok_or_else(mismatch)
    };

    let mut queries = counting_queries(&described).into_iter();
    let indexed = description.variables.iter_mut().enumerate();
    for (at, unlisted) in indexed.filter(|(_, variable)| variable.values.is_none()) {
        let returned = post(queries.next().ok_or_else(mismatch)?, (0, None))?.variables(&wanted);
        let returned = returned.into_iter().nth(at).flatten().ok_or_else(mismatch)?;
        // A table without codes is queried by the positions of its values.
        let positions = (0..returned.values.len()).map(|position| position.to_string());
        unlisted.values =
            Some(if returned.has_codes { returned.values } else { positions.collect() });
    }

    let plan = Plan::select(description, CELLS_MAX, &[]);
    let mut block_cells = limits.cells_max().unwrap_or(BLOCK_CELLS).min(BLOCK_CELLS);
    let parts = loop {
        let blocks = plan.blocks(block_cells, requests_max).ok_or_else(|| {
            Failure::new(format!(
                "the table has over {CELLS_MAX} cells, or takes over {requests_max} requests"
            ))
        })?;
        let mut done = 0;
        let parts = blocks.iter().map(|block| {
            post(block.question(), (done, Some(plan.cells()))).inspect(|_| done += block.cells())
        });
        match parts.collect::<Result<Vec<_>, _>>() {
            // These are the refusals of a query that selects too much.
            Err(Failure::Request(Some(400 | 403))) if done == 0 && block_cells > 100 => {
                block_cells = block_cells.min(plan.cells()) / 10;
            }
            parts => break parts?,
        }
    };

    let file = merge(&parts, plan.cells()).and_then(|merged| plan.file(merged.as_bytes(), table));
    Ok((file.ok_or_else(mismatch)?, plan.cells()))
}

impl Plan {
    /// Returns the number of cells in the whole table.
    #[doc(hidden)]
    pub fn table_cells(&self) -> u64 {
        self.chosen.iter().map(|selected| selected.extent.of as u64).fold(1, u64::saturating_mul)
    }

    fn cells(&self) -> u64 {
        self.chosen.iter().map(|selected| selected.extent.taken as u64).fold(1, u64::saturating_mul)
    }

    /// Splits the table along its longest variables. A server may omit a variable of which one value
    /// is selected, so the blocks are of even size.
    fn blocks(&self, cells_max: u64, blocks_max: usize) -> Option<Vec<Self>> {
        let mut splits: Vec<(usize, usize)> =
            self.chosen.iter().map(|variable| (variable.values.len(), 1)).collect();
        let width = |(values, parts): &(usize, usize)| values.div_ceil(*parts) as u64;
        while splits.iter().map(width).fold(1, u64::saturating_mul) > cells_max.max(1) {
            let (_, parts_of_widest) = splits.iter_mut().max_by_key(|split| width(split))?;
            *parts_of_widest += 1;
            if splits.iter().map(|(_, parts)| *parts).product::<usize>() > blocks_max {
                return None;
            }
        }

        let mut blocks = vec![Self { chosen: Vec::new(), version: self.version }];
        for (variable, (values, parts)) in self.chosen.iter().zip(splits) {
            let extend = |(block, part): (&Self, usize)| {
                let mut block = block.clone();
                let mut selected = variable.clone();
                let range = part * values / parts..(part + 1) * values / parts;
                selected.values = variable.values.get(range)?.to_vec();
                selected.extent.taken = selected.values.len();
                block.chosen.push(selected);
                Some(block)
            };
            blocks = blocks
                .iter()
                .flat_map(|block| (0..parts).map(move |part| (block, part)))
                .map(extend)
                .collect::<Option<_>>()?;
        }
        (!self.is_part()).then_some(blocks)
    }
}

/// Numbers the occurrences of each value. In a table without codes these are labels, which may repeat.
fn occurrences(values: &[String]) -> impl Iterator<Item = (&str, usize)> {
    let mut counts = HashMap::<&str, usize>::new();
    values.iter().map(move |value| {
        (&**value, *counts.entry(value).and_modify(|count| *count += 1).or_default())
    })
}

fn merge(parts: &[Response], cells: u64) -> Option<String> {
    let head = merge_keywords(parts)?;
    let mut offsets = HashMap::new();
    let mut size = 1_usize;
    let all = variables(&head);
    for variable in all.iter().rev() {
        let stride = size;
        size = size.checked_mul(variable.values.len())?;
        let values = occurrences(&variable.values).enumerate();
        offsets.extend(values.map(|(at, value)| ((&*variable.name, value), at * stride)));
    }

    if size as u64 != cells {
        return None;
    }
    let mut data = vec![None; size];
    for part in parts {
        let mut places = vec![0];
        for variable in variables(&part.head) {
            let value_offsets = occurrences(&variable.values)
                .map(|value| offsets.get(&(&*variable.name, value)).copied());
            let value_offsets: Vec<usize> = value_offsets.collect::<Option<_>>()?;
            if places.len().checked_mul(value_offsets.len())? > size {
                return None;
            }
            places = places
                .iter()
                .flat_map(|base| value_offsets.iter().map(move |offset| base + offset))
                .collect();
        }

        let mut numbers = tokens(part.data.strip_prefix("DATA=")?);
        for place in places {
            if data.get_mut(place)?.replace(numbers.next()?).is_some() {
                return None;
            }
        }
        if numbers.next().is_some() {
            return None;
        }
    }

    // The byte order mark outranks the code page of the responses.
    let mut file = format!("\u{feff}{head}DATA=\r\n");
    for line in data.chunks(all.last()?.values.len().max(1)) {
        for number in line {
            let quote = if (*number)?.parse::<f64>().is_ok() { "" } else { "\"" };
            file.extend([quote, (*number)?, quote, " "]);
        }
        file.push_str("\r\n");
    }
    Some(file + ";\r\n")
}

/// Returns the keywords of all parts, with the lists of values joined.
fn merge_keywords(parts: &[Response]) -> Option<String> {
    let mut order = Vec::new();
    let mut merged = BTreeMap::<_, Vec<&str>>::new();
    let mut seen = HashSet::new();
    for (part, statement) in parts.iter().flat_map(|part| repeat(part).zip(statements(&part.head)))
    {
        let end = if statement.rest.starts_with('(') { statement.rest.find("\")")? } else { 0 };
        let (subject, value) =
            statement.rest.split_at(end + statement.rest.get(end..)?.find('=')? + 1);
        let key = (statement.keyword, statement.language, subject);
        let value = value.trim().trim_end_matches(';');
        let values = merged.entry(key).or_insert_with(|| {
            order.push(key);
            Vec::new()
        });

        // Two blocks can have the same labels for different codes.
        let mut codes = None;
        if statement.keyword == "VALUES" {
            codes = statements(&part.head)
                .into_iter()
                .find(|other| other.keyword == "CODES" && other.rest.starts_with(subject));
        }
        if seen.insert((key, value, codes.map(|codes| codes.rest))) {
            values.push(value);
        }
    }

    let mut head = String::new();
    for key @ (keyword, language, subject) in order {
        let values = merged.get(&key)?;
        let value = match keyword {
            "VALUES" | "CODES" => values.join(",\r\n"),
            "TIMEVAL" if values.len() > 1 => {
                let scale = values.first()?.split([',', ')']).next()?;
                let lists = values.iter().filter_map(|value| value.split_once(')'));
                let periods: String = lists.map(|(_, periods)| periods).collect();
                format!("{scale}){periods}")
            }
            "LAST-UPDATED" if values.len() > 1 => return None,
            // Only the block that has a variable's total names it.
            "ELIMINATION" => {
                (*values.iter().min_by_key(|value| !value.starts_with('"'))?).to_owned()
            }
            _ if keyword.contains("NOTE") => values.join("\r\n\"#\"\r\n"),
            _ => (*values.first()?).to_owned(),
        };
        let language = language.map_or_default(|code| format!("[{code}]"));
        head.extend([keyword, &language, subject, &value, ";\r\n"]);
    }

    // A response may have fewer labels than codes.
    let text = format!("{head}DATA=");
    let (keywords, _) = crate::read::px::syntax::Keywords::parse(&text)?;
    let is_labelled = variables(&head)
        .iter()
        .all(|variable| keywords.values("VALUES", &variable.name).len() == variable.values.len());
    is_labelled.then_some(head)
}
