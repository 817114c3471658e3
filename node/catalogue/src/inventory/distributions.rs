//! Shows a dataset's distributions as lines in four cells, and applies those cells.
//!
//! Invariant: a line keeps its distribution, with all properties that have no column, as long as
//! one of its URLs or its position is unchanged.

use dela_protocol::dcat::term;
use dela_protocol::description::Node;

use super::cells::{NONE, is_none};
use super::columns::Field;
use super::edit::{Editor, TOO_LONG, first, key};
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
fn line(graph: &Graph, node: &Node, field: Field) -> String {
    let mut text = first(graph, node, field, Language::English);
    if text.is_empty() && field == Field::Licence {
        text = first(graph, &graph.dataset(), field, Language::English);
    }
    text.replace('\n', " ")
}

fn lines(graph: &Graph, field: Field) -> Vec<String> {
    graph.parts(term::DCAT_DISTRIBUTION).iter().map(|node| line(graph, node, field)).collect()
}

/// Returns one line for each distribution, or a single format or licence if all have the same.
pub(super) fn exported(graph: &Graph, field: Field) -> String {
    let lines = lines(graph, field);
    match lines.first() {
        None if field == Field::Licence => line(graph, &graph.dataset(), field),
        None => String::new(),
        Some(first)
            if lines.iter().all(|other| other == first)
                && (first.is_empty() || !ADDRESSES.contains(&field)) =>
        {
            first.clone()
        }
        Some(_) => {
            let lines = lines.iter().map(|line| if line.is_empty() { NONE } else { line });
            lines.collect::<Vec<_>>().join("\n")
        }
    }
}

/// A distribution as the row has it. A value is `None` if the row does not state it.
#[derive(Debug, Clone, Copy)]
struct Wanted<'a> {
    addresses: [Option<&'a str>; 2],
    format: Option<&'a str>,
}

/// Applies a row's edited URLs, formats and licences to the distributions.
pub(super) fn apply(editor: &mut Editor<'_>) {
    if FIELDS.iter().all(|field| editor.edited(*field).is_none()) {
        return;
    }

    let [access, download, formats, licences] = FIELDS.map(|field| {
        let text = editor.row.text(field).filter(|text| *text != TOO_LONG)?;
        let known = lines(editor.before, field);
        let known: Vec<&str> = known.iter().map(String::as_str).collect();
        Some(if is_none(text) { Vec::new() } else { editor.split(field, text, &known) })
    });

    let mut nodes = editor.graph.parts(term::DCAT_DISTRIBUTION);
    let has_new_addresses = ADDRESSES.iter().any(|field| editor.edited(*field).is_some());
    let is_one_address = [&access, &download].into_iter().flatten().map(Vec::len).max() == Some(1);
    let has_new_formats = is_one_address && editor.edited(Field::Format).is_some();
    if has_new_addresses || has_new_formats {
        let formats = formats.as_deref().unwrap_or_default();
        let Some(wanted) = wanted(editor, [access.as_deref(), download.as_deref()], formats) else {
            return;
        };
        nodes = set_addresses(editor, &nodes, &wanted);
    }

    for (field, values) in [(Field::Format, formats), (Field::Licence, licences)] {
        if let Some(values) = values
            && (has_new_addresses || editor.edited(field).is_some())
        {
            set_values(editor, &mut nodes, field, &values);
        }
    }
}

/// Pairs the lines of the two columns of URLs.
fn wanted<'a>(
    editor: &mut Editor<'_>,
    addresses: [Option<&[&'a str]>; 2],
    formats: &[&'a str],
) -> Option<Vec<Wanted<'a>>> {
    let [access, download] = addresses.map(|values| values.map_or(0, <[_]>::len));
    let mut count = access.max(download);
    // Several files may share one access URL, such as the page that lists them.
    let is_shared_page = access == 1 && editor.edited(Field::AccessUrl).is_some();
    if access != download && access > 0 && download > 0 && !is_shared_page {
        let message = CellFault::UnequalUrls.with(&[&download, &access, &NONE]);
        editor.problems.cell(editor.row, Field::DownloadUrl, message);
        return None;
    }

    // One URL may offer several formats. Formats that were left behind by removed URLs do not count.
    let is_one_page = ADDRESSES.iter().all(|field| {
        let old = lines(editor.before, *field);
        old.iter().all(|line| Some(line) == old.first())
    });
    if count == 1 && (is_one_page || editor.edited(Field::Format).is_some()) {
        count = formats.len().max(1);
    }

    let value_at = |values: &[&'a str], index: usize| match values {
        [only] => *only,
        _ => values.get(index).copied().unwrap_or_default(),
    };
    let line = |index| Wanted {
        addresses: addresses.map(|values| Some(value_at(values?, index))),
        format: (formats.len() == count).then(|| value_at(formats, index)),
    };
    Some((0..count).map(line).collect())
}

/// Finds the published distribution of each line.
fn pair(editor: &Editor<'_>, nodes: &[Node], wanted: &[Wanted<'_>]) -> Vec<Option<usize>> {
    let fields = [Field::AccessUrl, Field::DownloadUrl, Field::Format];
    let of_node = |node| fields.map(|field| key(field, &line(editor.before, node, field)));
    let old: Vec<_> = nodes.iter().map(of_node).collect();

    let mut candidates = Vec::new();
    for (new_index, line) in wanted.iter().enumerate() {
        let [access, download] = line.addresses;
        let texts = fields.into_iter().zip([access, download, line.format]);
        let new: Vec<_> = texts.map(|(field, text)| key(field, text?)).collect();
        for (old_index, old) in old.iter().enumerate() {
            let same = old.iter().zip(&new).map(|(old, new)| old.is_some() && old == new);
            let same: Vec<bool> = same.collect();
            let addresses = same.iter().take(2).filter(|same| **same).count();
            let is_same_position = old_index == new_index;
            if addresses > 0 || is_same_position {
                let likeness = (addresses, same.last().copied(), is_same_position);
                candidates.push((likeness, new_index, old_index));
            }
        }
    }

    // The best matches are paired first: by equal URLs, then by format, and then by position.
    candidates.sort_by_key(|(likeness, ..)| core::cmp::Reverse(*likeness));
    let mut pairs = vec![None; wanted.len()];
    let mut is_taken = vec![false; nodes.len()];
    for (_, new_index, old_index) in candidates {
        if let (Some(pair @ None), Some(taken @ false)) =
            (pairs.get_mut(new_index), is_taken.get_mut(old_index))
        {
            *pair = Some(old_index);
            *taken = true;
        }
    }
    pairs
}

fn has_address(graph: &Graph, node: &Node) -> bool {
    ADDRESSES.iter().any(|field| !line(graph, node, *field).is_empty())
}

/// Adds, changes and removes distributions. Returns that of each line.
fn set_addresses(editor: &mut Editor<'_>, nodes: &[Node], wanted: &[Wanted<'_>]) -> Vec<Node> {
    let dataset = editor.graph.dataset();
    let pairs = pair(editor, nodes, wanted);
    let emptied = ADDRESSES.map(|field| editor.row.text(field).map(|_| ""));
    let unpaired = (0..nodes.len()).filter(|at| !pairs.contains(&Some(*at)));
    let lines = pairs.iter().zip(wanted).map(|(at, line)| (*at, line.addresses));

    let mut result = Vec::new();
    for (at, [access, download]) in lines.chain(unpaired.map(|at| (Some(at), emptied))) {
        let old = at.and_then(|at| nodes.get(at));
        let mut node = old.cloned().unwrap_or_else(|| {
            let offered = [access, download, None].map(Option::unwrap_or_default);
            let node = editor.graph.unused_iri(&distribution_name(offered));
            let class = term::DCAT_CLASS_DISTRIBUTION;
            editor.graph.attach(&dataset, term::DCAT_DISTRIBUTION, &node, class);
            node
        });

        // DCAT-AP requires an access URL, and the download URL serves as one.
        let is_stand_in = line(&editor.graph, &node, Field::AccessUrl)
            == line(&editor.graph, &node, Field::DownloadUrl);
        let has_file = download.is_some_and(|text| !is_none(text));
        let stands_in = is_stand_in && access.is_none_or(is_none) && (has_file || access.is_none());
        if let Some(download) = download {
            set(editor, &mut node, Field::DownloadUrl, download);
        }
        let file = line(&editor.graph, &node, Field::DownloadUrl);
        let access = if stands_in { Some(file.as_str()) } else { access };
        if let Some(access) = access {
            set(editor, &mut node, Field::AccessUrl, access);
        }

        let never_had_one = old.is_some_and(|old| !has_address(editor.before, old));
        if !has_address(&editor.graph, &node) && !never_had_one {
            editor.graph.remove(&dataset, term::DCAT_DISTRIBUTION, &object_of(&node));
        }
        result.push(node);
    }

    if !wanted.is_empty() {
        result.truncate(wanted.len());
    }
    result
}

fn set(editor: &mut Editor<'_>, node: &mut Node, field: Field, text: &str) {
    if line(&editor.graph, node, field) != text && !editor.has(node, field, text) {
        *node = editor.own(term::DCAT_DISTRIBUTION, node, "distribution");
        editor.set(node, field, text);
    }
}

/// Sets the format or the licence of each distribution.
fn set_values(editor: &mut Editor<'_>, nodes: &mut [Node], field: Field, values: &[&str]) {
    let row = editor.row;
    let dataset = editor.graph.dataset();
    let attached = editor.graph.parts(term::DCAT_DISTRIBUTION);
    if attached.is_empty() && field == Field::Format {
        if !values.is_empty() && editor.edited(field).is_some() {
            let notice = Notice::new(&NO_ADDRESS, editor.graph.iri()).with(values.join(", "));
            editor.problems.notice(row, notice);
        }
        return;
    }

    if values.len() > 1 && values.len() != nodes.len() {
        let message = CellFault::UnequalValues.with(&[&values.len(), &nodes.len()]);
        return editor.problems.cell(row, field, message);
    }

    let only = values.first().copied().unwrap_or_default();
    if field == Field::Licence && values.len() <= 1 {
        let is_on_dataset = !first(editor.before, &dataset, field, Language::English).is_empty();
        if attached.is_empty() || (is_on_dataset && editor.edited(field).is_some()) {
            editor.set(&dataset, field, only);
        }
    }

    let old = editor.before.parts(term::DCAT_DISTRIBUTION);
    for (index, node) in nodes.iter_mut().enumerate().filter(|(_, node)| attached.contains(node)) {
        let text = values.get(index).copied().unwrap_or(only);
        if old.contains(node) {
            set(editor, node, field, text);
        } else {
            editor.set(node, field, text);
        }
    }
}
