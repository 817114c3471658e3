//! Fetches a whole table in blocks that its server accepts, and merges the responses.
//!
//! Invariant: every cell comes from exactly one response, and is placed by the codes in it.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::iter::repeat;

use super::description::Description;
use super::response::{Response, ReturnedVariable, statements, variables};
use super::{Plan, SelectedValues, ServerLimits, counting_queries};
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
    [table_url, metadata_url, data_url, config_url]: &[String; 4],
    requests_max: usize,
    server: Server<'_>,
) -> Result<(Vec<u8>, u64), Failure> {
    let mut request =
        PageRequest { url: config_url.clone(), accept: "*/*".to_owned(), ..PageRequest::default() };
    let limits =
        optional(server(&request))?.map_or_default(|response| ServerLimits::parse(&response.body));

    request.url.clone_from(metadata_url);
    request.pause = limits.interval();
    let metadata = server(&request)?.body;
    let mut description = Description::parse(&metadata)
        .ok_or_else(|| Failure::new("the URL does not return a PxWeb table"))?;

    let labels: Vec<_> = description
        .variables
        .iter()
        .map(|variable| (variable.code.clone(), variable.text.clone()))
        .collect();
    let codes_and_names: Vec<(&str, &str)> =
        labels.iter().map(|(code, name)| (&**code, &**name)).collect();
    let names: Vec<&str> = codes_and_names.iter().map(|(_, name)| *name).collect();
    request.url.clone_from(data_url);
    let mut post = |query, progress| {
        let body = server(&PageRequest { body: Some(query), progress, ..request.clone() })?.body;
        Response::parse(&body, &names, table_url).ok_or_else(mismatch)
    };

    // The values that the description omits are listed by a query for each such variable.
    let mut queries = counting_queries(&metadata).into_iter();
    let indexed = description.variables.iter_mut().enumerate();
    for (index, unlisted) in indexed.filter(|(_, variable)| variable.values.is_none()) {
        let response = post(queries.next().ok_or_else(mismatch)?, (0, None))?;
        let returned = response.variables(&codes_and_names).into_iter().nth(index).flatten();
        unlisted.values = Some(query_codes(returned.ok_or_else(mismatch)?));
    }

    let plan = Plan::select(description, CELLS_MAX, &[]);
    let block_cells = limits.cells_max().unwrap_or(BLOCK_CELLS).min(BLOCK_CELLS);
    let parts = fetch_blocks(&plan, block_cells, requests_max, |block, cells_done| {
        post(block.question(), (cells_done, Some(plan.cells())))
    })?;
    let file =
        merge(&parts, plan.cells()).and_then(|merged| plan.file(merged.as_bytes(), table_url));
    Ok((file.ok_or_else(mismatch)?, plan.cells()))
}

/// Returns the codes that select a variable's values. Without codes, these are their positions.
fn query_codes(variable: ReturnedVariable) -> Vec<String> {
    if variable.has_codes {
        variable.values
    } else {
        (0..variable.values.len()).map(|position| position.to_string()).collect()
    }
}

/// Fetches each block of a table, in smaller blocks if the server refuses the first.
fn fetch_blocks(
    plan: &Plan,
    mut block_cells: u64,
    requests_max: usize,
    mut fetch_block: impl FnMut(&Plan, u64) -> Result<Response, Failure>,
) -> Result<Vec<Response>, Failure> {
    loop {
        let blocks = plan.blocks(block_cells, requests_max).ok_or_else(|| {
            Failure::new(format!(
                "the table has over {CELLS_MAX} cells, or takes over {requests_max} requests"
            ))
        })?;
        let mut cells_done = 0;
        let responses = blocks.iter().map(|block| {
            let response = fetch_block(block, cells_done)?;
            cells_done += block.cells();
            Ok(response)
        });
        match responses.collect() {
            // These are the refusals of a query that selects too much.
            Err(Failure::Request(Some(400 | 403))) if cells_done == 0 && block_cells > 100 => {
                block_cells = block_cells.min(plan.cells()) / 10;
            }
            outcome => return outcome,
        }
    }
}

/// How many values a variable has, and into how many parts they are divided.
struct Split {
    values: usize,
    parts: usize,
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
        let splits = self.splits(cells_max, blocks_max)?;

        // There is a block for each combination of the variables' parts.
        let mut blocks = vec![Self { chosen: Vec::new(), version: self.version }];
        for (variable, Split { values, parts }) in self.chosen.iter().zip(splits) {
            let mut extended_blocks = Vec::new();
            for block in &blocks {
                for part in 0..parts {
                    let range = part * values / parts..(part + 1) * values / parts;
                    let mut selected = variable.clone();
                    selected.values = variable.values.get(range)?.to_vec();
                    selected.extent.taken = selected.values.len();
                    let mut extended = block.clone();
                    extended.chosen.push(selected);
                    extended_blocks.push(extended);
                }
            }
            blocks = extended_blocks;
        }
        (!self.is_part()).then_some(blocks)
    }

    /// Adds parts to the variable with the widest ones until a block is small enough.
    fn splits(&self, cells_max: u64, blocks_max: usize) -> Option<Vec<Split>> {
        let unsplit = |variable: &SelectedValues| Split { values: variable.values.len(), parts: 1 };
        let mut splits: Vec<Split> = self.chosen.iter().map(unsplit).collect();
        let part_width = |split: &Split| split.values.div_ceil(split.parts) as u64;
        while splits.iter().map(part_width).fold(1, u64::saturating_mul) > cells_max.max(1) {
            let widest = splits.iter_mut().max_by_key(|split| part_width(split))?;
            widest.parts += 1;
            if splits.iter().map(|split| split.parts).product::<usize>() > blocks_max {
                return None;
            }
        }
        Some(splits)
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
    let all_variables = variables(&head);
    let layout = CubeLayout::of(&all_variables)?;
    if layout.size as u64 != cells {
        return None;
    }

    let mut data = vec![None; layout.size];
    for part in parts {
        let mut numbers = tokens(part.data.strip_prefix("DATA=")?);
        for place in layout.places_of(&variables(&part.head))? {
            let earlier_number = data.get_mut(place)?.replace(numbers.next()?);
            if earlier_number.is_some() {
                return None;
            }
        }
        if numbers.next().is_some() {
            return None;
        }
    }
    write_file(&head, &data, all_variables.last()?.values.len().max(1))
}

/// The places of a table's cells in its data, where the last variable changes fastest.
struct CubeLayout<'a> {
    /// What a value adds to the place of a cell, by its variable and its [`occurrences`].
    offsets: HashMap<(&'a str, (&'a str, usize)), usize>,
    size: usize,
}

impl<'a> CubeLayout<'a> {
    fn of(variables: &'a [ReturnedVariable]) -> Option<Self> {
        let mut offsets = HashMap::new();
        let mut size = 1_usize;
        for variable in variables.iter().rev() {
            let stride = size;
            size = size.checked_mul(variable.values.len())?;
            for (position, value) in occurrences(&variable.values).enumerate() {
                offsets.insert((&*variable.name, value), position * stride);
            }
        }
        Some(Self { offsets, size })
    }

    /// Returns the place of each cell in a part of the table, in the order of that part's data.
    fn places_of(&self, part: &[ReturnedVariable]) -> Option<Vec<usize>> {
        let mut places = vec![0];
        for variable in part {
            let offset_of = |value| self.offsets.get(&(&*variable.name, value)).copied();
            let offsets: Vec<usize> =
                occurrences(&variable.values).map(offset_of).collect::<Option<_>>()?;
            if places.len().checked_mul(offsets.len())? > self.size {
                return None;
            }
            places = places
                .iter()
                .flat_map(|base| offsets.iter().map(move |offset| base + offset))
                .collect();
        }
        Some(places)
    }
}

/// Returns `None` if a cell has no number.
fn write_file(head: &str, data: &[Option<&str>], line_length: usize) -> Option<String> {
    // The byte order mark outranks the code page of the responses.
    let mut file = format!("\u{feff}{head}DATA=\r\n");
    for line in data.chunks(line_length) {
        for cell in line {
            let number = (*cell)?;
            let quote = if number.parse::<f64>().is_ok() { "" } else { "\"" };
            file.extend([quote, number, quote, " "]);
        }
        file.push_str("\r\n");
    }
    Some(file + ";\r\n")
}

/// Returns the keywords of all parts, with the lists of values joined.
fn merge_keywords(parts: &[Response]) -> Option<String> {
    let mut keys_in_order = Vec::new();
    let mut values_by_key = BTreeMap::<_, Vec<&str>>::new();
    let mut seen = HashSet::new();
    for (part, statement) in parts.iter().flat_map(|part| repeat(part).zip(statements(&part.head)))
    {
        let (subject, value) = subject_and_value(statement.rest)?;
        let key = (statement.keyword, statement.language, subject);
        let values = values_by_key.entry(key).or_insert_with(|| {
            keys_in_order.push(key);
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
    for key @ (keyword, language, subject) in keys_in_order {
        let value = merge_values(keyword, values_by_key.get(&key)?)?;
        let language = language.map_or_default(|code| format!("[{code}]"));
        head.extend([keyword, &language, subject, &value, ";\r\n"]);
    }

    has_label_for_each_code(&head).then_some(head)
}

/// Splits `("year")="2024";` into `("year")=` and `"2024"`.
fn subject_and_value(rest: &str) -> Option<(&str, &str)> {
    // A name may contain an equals sign.
    let names_end = if rest.starts_with('(') { rest.find("\")")? } else { 0 };
    let equals_sign = names_end + rest.get(names_end..)?.find('=')?;
    let (subject, value) = rest.split_at(equals_sign + 1);
    Some((subject, value.trim().trim_end_matches(';')))
}

/// Joins the distinct values that the parts give one statement. Returns `None` if they conflict.
fn merge_values(keyword: &str, values: &[&str]) -> Option<String> {
    Some(match keyword {
        "VALUES" | "CODES" => values.join(",\r\n"),
        "TIMEVAL" if values.len() > 1 => {
            // Each value is like `TLIST(A1),"2023","2024"`.
            let scale = values.first()?.split([',', ')']).next()?;
            let lists = values.iter().filter_map(|value| value.split_once(')'));
            let periods: String = lists.map(|(_, periods)| periods).collect();
            format!("{scale}){periods}")
        }
        // The table was changed between two requests.
        "LAST-UPDATED" if values.len() > 1 => return None,
        // Only the block that has a variable's total names it.
        "ELIMINATION" => {
            let named_total = values.iter().find(|value| value.starts_with('"'));
            (*named_total.or(values.first())?).to_owned()
        }
        _ if keyword.contains("NOTE") => values.join("\r\n\"#\"\r\n"),
        _ => (*values.first()?).to_owned(),
    })
}

/// A response may have fewer labels than codes.
fn has_label_for_each_code(head: &str) -> bool {
    let text = format!("{head}DATA=");
    let Some((keywords, _)) = crate::read::px::syntax::Keywords::parse(&text) else { return false };
    variables(head)
        .iter()
        .all(|variable| keywords.values("VALUES", &variable.name).len() == variable.values.len())
}
