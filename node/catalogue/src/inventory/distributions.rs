//! Shows a dataset's distributions as lines in four cells, and applies those cells.
//!
//! Invariant: a line keeps its distribution, with all properties that have no column, as long as
//! one of its URLs or its position is unchanged.

use dela_protocol::dcat::term;
use dela_protocol::description::{Node, Object};

use super::cells::{NONE, is_empty_cell};
use super::columns::Field;
use super::edit::{Editor, TOO_LONG, comparable_value, first_shown};
use super::graph::Graph;
use super::problems::NO_ADDRESS;
use crate::cause::CellFault;
use crate::compose::distribution_name;
use crate::language::Language;
use crate::rdf::Notice;
use crate::triples::object_of;

pub(super) const FIELDS: [Field; 4] =
    [Field::AccessUrl, Field::DownloadUrl, Field::Format, Field::Licence];

const ADDRESSES: [Field; 2] = [Field::AccessUrl, Field::DownloadUrl];

/// Returns a distribution's value on one line. Its licence may be stated on the dataset.
fn value_line(graph: &Graph, node: &Node, field: Field) -> String {
    let mut text = first_shown(graph, node, field, Language::English);
    if text.is_empty() && field == Field::Licence {
        text = first_shown(graph, &graph.dataset(), field, Language::English);
    }
    text.replace('\n', " ")
}

fn value_lines(graph: &Graph, field: Field) -> Vec<String> {
    graph.parts(term::DCAT_DISTRIBUTION).iter().map(|node| value_line(graph, node, field)).collect()
}

/// Returns one line for each distribution, or a single format or licence if all have the same.
pub(super) fn exported(graph: &Graph, field: Field) -> String {
    let lines = value_lines(graph, field);
    let Some(first) = lines.first() else {
        let is_licence = field == Field::Licence;
        return if is_licence { value_line(graph, &graph.dataset(), field) } else { String::new() };
    };

    // Equal URLs are repeated, because their lines show how many distributions there are.
    let needs_every_line = ADDRESSES.contains(&field) && !first.is_empty();
    if !needs_every_line && lines.iter().all(|line| line == first) {
        return first.clone();
    }
    let lines = lines.iter().map(|line| if line.is_empty() { NONE } else { line });
    lines.collect::<Vec<_>>().join("\n")
}

/// A distribution as the row has it. A value is `None` if the row does not state it.
#[derive(Debug, Clone, Copy)]
struct WantedDistribution<'a> {
    addresses: [Option<&'a str>; 2],
    format: Option<&'a str>,
}

/// Applies a row's edited URLs, formats and licences to the distributions.
pub(super) fn apply(editor: &mut Editor<'_>) {
    if FIELDS.iter().all(|field| editor.edited_text(*field).is_none()) {
        return;
    }

    let [access_urls, download_urls, formats, licences] =
        FIELDS.map(|field| cell_values(editor, field));
    let addresses = [access_urls.as_deref(), download_urls.as_deref()];
    let address_count = addresses.into_iter().flatten().map(<[_]>::len).max();

    let mut distributions = editor.graph.parts(term::DCAT_DISTRIBUTION);
    let has_new_addresses = ADDRESSES.iter().any(|field| editor.edited_text(*field).is_some());
    // A single URL gets one distribution for each of its formats.
    let has_new_formats = address_count == Some(1) && editor.edited_text(Field::Format).is_some();
    if has_new_addresses || has_new_formats {
        let formats = formats.as_deref().unwrap_or_default();
        let Some(wanted) = wanted_distributions(editor, addresses, formats) else { return };
        distributions = set_addresses(editor, &distributions, &wanted);
    }

    for (field, values) in [(Field::Format, formats), (Field::Licence, licences)] {
        if let Some(values) = values
            && (has_new_addresses || editor.edited_text(field).is_some())
        {
            set_values(editor, &mut distributions, field, &values);
        }
    }
}

/// Returns the values in a cell, or `None` if the row does not state them.
fn cell_values<'a>(editor: &mut Editor<'a>, field: Field) -> Option<Vec<&'a str>> {
    let text = editor.row.text(field).filter(|text| *text != TOO_LONG)?;
    let published = value_lines(editor.before, field);
    let published: Vec<&str> = published.iter().map(String::as_str).collect();
    Some(if is_empty_cell(text) { Vec::new() } else { editor.split_cell(field, text, &published) })
}

/// Pairs the lines of the two columns of URLs.
fn wanted_distributions<'a>(
    editor: &mut Editor<'_>,
    addresses: [Option<&[&'a str]>; 2],
    formats: &[&'a str],
) -> Option<Vec<WantedDistribution<'a>>> {
    let [access_count, download_count] = addresses.map(|urls| urls.map_or(0, <[_]>::len));
    let counts_differ = access_count > 0 && download_count > 0 && access_count != download_count;
    // Several files may share one access URL, such as the page that lists them.
    let is_shared_page = access_count == 1 && editor.edited_text(Field::AccessUrl).is_some();
    if counts_differ && !is_shared_page {
        let message = CellFault::UnequalUrls.with(&[&download_count, &access_count, &NONE]);
        editor.problems.cell(editor.row, Field::DownloadUrl, message);
        return None;
    }

    // One URL may offer several formats. Formats that were left behind by removed URLs do not count.
    let mut count = access_count.max(download_count);
    let was_one_url = ADDRESSES.iter().all(|field| is_same_in_all(editor.before, *field));
    if count == 1 && (was_one_url || editor.edited_text(Field::Format).is_some()) {
        count = formats.len().max(1);
    }

    let distribution_at = |index| WantedDistribution {
        addresses: addresses.map(|urls| urls.map(|urls| value_for_line(urls, index))),
        format: (formats.len() == count).then(|| value_for_line(formats, index)),
    };
    Some((0..count).map(distribution_at).collect())
}

fn is_same_in_all(graph: &Graph, field: Field) -> bool {
    let lines = value_lines(graph, field);
    lines.iter().all(|line| Some(line) == lines.first())
}

/// A cell's only value applies to every line.
fn value_for_line<'a>(values: &[&'a str], index: usize) -> &'a str {
    match values {
        [only] => only,
        _ => values.get(index).copied().unwrap_or_default(),
    }
}

/// How well a line matches a published distribution. The fields are in order of importance.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Likeness {
    equal_urls: usize,
    is_same_format: bool,
    is_same_position: bool,
}

/// A line, and a published distribution that it may describe.
struct Candidate {
    likeness: Likeness,
    line_index: usize,
    published_index: usize,
}

/// Finds the published distribution of each line.
fn match_published(
    editor: &Editor<'_>,
    published: &[Node],
    wanted: &[WantedDistribution<'_>],
) -> Vec<Option<usize>> {
    let mut candidates = candidate_matches(editor.before, published, wanted);
    candidates.sort_by_key(|candidate| core::cmp::Reverse(candidate.likeness));

    let mut matches = vec![None; wanted.len()];
    let mut is_taken = vec![false; published.len()];
    for Candidate { line_index, published_index, .. } in candidates {
        if let Some(line_match) = matches.get_mut(line_index)
            && let Some(is_taken) = is_taken.get_mut(published_index)
            && line_match.is_none()
            && !*is_taken
        {
            *line_match = Some(published_index);
            *is_taken = true;
        }
    }
    matches
}

/// Pairs each line with every published distribution that has one of its URLs or its position.
fn candidate_matches(
    graph: &Graph,
    published: &[Node],
    wanted: &[WantedDistribution<'_>],
) -> Vec<Candidate> {
    let values_of = |node| {
        [Field::AccessUrl, Field::DownloadUrl, Field::Format]
            .map(|field| comparable_value(field, &value_line(graph, node, field)))
    };
    let published_values: Vec<_> = published.iter().map(values_of).collect();
    let is_same = |old: &Option<Object>, new: &Option<Object>| old.is_some() && old == new;

    let mut candidates = Vec::new();
    for (line_index, line) in wanted.iter().enumerate() {
        let [access, download] = line.addresses;
        let access = access.and_then(|text| comparable_value(Field::AccessUrl, text));
        let download = download.and_then(|text| comparable_value(Field::DownloadUrl, text));
        let format = line.format.and_then(|text| comparable_value(Field::Format, text));

        for (published_index, [old_access, old_download, old_format]) in
            published_values.iter().enumerate()
        {
            let likeness = Likeness {
                equal_urls: usize::from(is_same(old_access, &access))
                    + usize::from(is_same(old_download, &download)),
                is_same_format: is_same(old_format, &format),
                is_same_position: published_index == line_index,
            };
            if likeness.equal_urls > 0 || likeness.is_same_position {
                candidates.push(Candidate { likeness, line_index, published_index });
            }
        }
    }
    candidates
}

fn has_address(graph: &Graph, node: &Node) -> bool {
    ADDRESSES.iter().any(|field| !value_line(graph, node, *field).is_empty())
}

/// Adds, changes and removes distributions. Returns that of each line.
fn set_addresses(
    editor: &mut Editor<'_>,
    published: &[Node],
    wanted: &[WantedDistribution<'_>],
) -> Vec<Node> {
    let matches = match_published(editor, published, wanted);
    let mut distributions = Vec::new();
    for (published_index, line) in matches.iter().zip(wanted) {
        let matched = published_index.and_then(|index| published.get(index));
        distributions.push(update_distribution(editor, matched, line.addresses));
    }

    // A distribution without a line loses the URLs that the file has columns for.
    let emptied = ADDRESSES.map(|field| editor.row.text(field).map(|_| ""));
    for (index, distribution) in published.iter().enumerate() {
        if !matches.contains(&Some(index)) {
            distributions.push(update_distribution(editor, Some(distribution), emptied));
        }
    }

    if !wanted.is_empty() {
        distributions.truncate(wanted.len());
    }
    distributions
}

/// Gives a published or a new distribution its URLs, and removes one that is left without any.
fn update_distribution(
    editor: &mut Editor<'_>,
    published: Option<&Node>,
    [access, download]: [Option<&str>; 2],
) -> Node {
    let dataset = editor.graph.dataset();
    let mut node = published.cloned().unwrap_or_else(|| {
        let name = distribution_name([access, download, None].map(Option::unwrap_or_default));
        let node = editor.graph.unused_iri(&name);
        let class = term::DCAT_CLASS_DISTRIBUTION;
        editor.graph.attach(&dataset, term::DCAT_DISTRIBUTION, &node, class);
        node
    });
    set_urls(editor, &mut node, access, download);

    let never_had_address = published.is_some_and(|node| !has_address(editor.before, node));
    if !has_address(&editor.graph, &node) && !never_had_address {
        editor.graph.remove(&dataset, term::DCAT_DISTRIBUTION, &object_of(&node));
    }
    node
}

/// Sets the URLs that the row states. `None` stands for a column that the file does not have.
fn set_urls(
    editor: &mut Editor<'_>,
    node: &mut Node,
    access: Option<&str>,
    download: Option<&str>,
) {
    // DCAT-AP requires an access URL, and the download URL serves as one.
    let had_equal_urls = value_line(&editor.graph, node, Field::AccessUrl)
        == value_line(&editor.graph, node, Field::DownloadUrl);
    let has_download = download.is_some_and(|text| !is_empty_cell(text));
    let lacks_own_access = access.is_none_or(|text| is_empty_cell(text) && has_download);

    if let Some(download) = download {
        set_if_changed(editor, node, Field::DownloadUrl, download);
    }
    if had_equal_urls && lacks_own_access {
        let download = value_line(&editor.graph, node, Field::DownloadUrl);
        set_if_changed(editor, node, Field::AccessUrl, &download);
    } else if let Some(access) = access {
        set_if_changed(editor, node, Field::AccessUrl, access);
    }
}

fn set_if_changed(editor: &mut Editor<'_>, node: &mut Node, field: Field, text: &str) {
    if value_line(&editor.graph, node, field) != text && !editor.already_has(node, field, text) {
        *node = editor.make_unshared(term::DCAT_DISTRIBUTION, node, "distribution");
        editor.set(node, field, text);
    }
}

/// Sets the format or the licence of each distribution.
fn set_values(editor: &mut Editor<'_>, distributions: &mut [Node], field: Field, values: &[&str]) {
    let row = editor.row;
    let dataset = editor.graph.dataset();
    let attached = editor.graph.parts(term::DCAT_DISTRIBUTION);
    if attached.is_empty() && field == Field::Format {
        if !values.is_empty() && editor.edited_text(field).is_some() {
            let notice = Notice::new(&NO_ADDRESS, editor.graph.iri()).with(values.join(", "));
            editor.problems.notice(row, notice);
        }
        return;
    }

    if values.len() > 1 && values.len() != distributions.len() {
        let message = CellFault::UnequalValues.with(&[&values.len(), &distributions.len()]);
        return editor.problems.cell(row, field, message);
    }

    let common_value = values.first().copied().unwrap_or_default();
    if field == Field::Licence && values.len() <= 1 {
        let is_on_dataset =
            !first_shown(editor.before, &dataset, field, Language::English).is_empty();
        let changes_dataset_licence = is_on_dataset && editor.edited_text(field).is_some();
        if attached.is_empty() || changes_dataset_licence {
            editor.set(&dataset, field, common_value);
        }
    }

    let published = editor.before.parts(term::DCAT_DISTRIBUTION);
    for (index, node) in
        distributions.iter_mut().enumerate().filter(|(_, node)| attached.contains(node))
    {
        let text = values.get(index).copied().unwrap_or(common_value);
        if published.contains(node) {
            set_if_changed(editor, node, field, text);
        } else {
            editor.set(node, field, text);
        }
    }
}
