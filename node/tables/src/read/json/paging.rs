//! Detects that a JSON file is one page of an API's response, from the members around its rows.
//!
//! Invariant: a stated total decides before any link, because RowStore and CKAN link to a next page
//! even when the response has all rows.

use std::collections::BTreeMap;

use serde_json::value::RawValue;

pub(in crate::read) mod page;

use super::raw::{self, Members};
use super::{ABOUT, List};
use crate::text::sentence::{is_listed, sentence};
use crate::text::warning::{Warning, WarningCode};

/// The names that APIs give to their list of rows. All names here are [normalised].
const ROWS: &str = "features records results result value values data items rows hits content \
    docs entries elements objects edges nodes member";

/// The members whose own members describe the response.
const ENVELOPES: &str = "meta metadata responsemetadata pagination paging pager page pageinfo \
    info context view links";

/// How deep envelopes are nested, as in `meta.pagination.links`.
const ENVELOPE_DEPTH_MAX: usize = 3;

/// The names of the number of rows on all pages.
const TOTALS: &str = "resultcount numbermatched totalfeatures odatacount totalcount totalrecords \
    totalrecordcount totalresults totalitems totalitemcount totalelements totalrows totalentries \
    totalhits totalsize recordstotal numfound nhits matched traffar filteredtablerowscount";

/// The names of the number of pages.
const PAGE_COUNTS: &str = "totalpages pagecount lastpage numpages";

/// The names of the most rows on a page.
const LIMITS: &str = "limit pagesize perpage itemsperpage maxresults";

/// The names of a link or token for another page.
const CURSORS: &str = "odatanextlink nextlink nexturl nextpage nextpageurl nextpagelink \
    nextpagetoken nexttoken nextcursor nextoffset nextrecordsurl continuationtoken nastasida";

/// Further names of tokens. They are too common to make a file partial, but the pager tries them.
const TOKENS: &str = "cursor endcursor after continuation nextmarker nextkey scrollid";

/// The names of flags that are true if rows are left out.
const FLAGS: &str = "exceededtransferlimit hasmore hasnext hasnextpage istruncated truncated";

/// The relations of links to other pages.
const RELATIONS: &str = "next prev previous";

/// Returns a name in lower case, without punctuation or a prefix such as `hydra:`.
fn normalised(name: &str) -> String {
    let local = name.rsplit(':').next().unwrap_or(name);
    local
        .chars()
        .filter(char::is_ascii_alphanumeric)
        .map(|letter| letter.to_ascii_lowercase())
        .collect()
}

/// Reads a count. It may be a string, or an object with a `value` as in Elasticsearch.
fn as_count(value: &RawValue) -> Option<usize> {
    raw::text(Members::of(value).map_or(Some(value), |object| object.find("value"))?).parse().ok()
}

/// Returns the URL or token in a member, unless it is a placeholder such as `false` or `0`.
fn target(value: &RawValue) -> Option<String> {
    let text = match Members::of(value) {
        Some(link) => link.first_text(&["href", "url", "link", "$ref"])?,
        None => raw::text(value),
    };
    (!["", "false", "0", "-1", "[]"].contains(&&*text)).then(|| text.into_owned())
}

/// The statements of a response about its other pages.
#[derive(Default)]
struct Paging {
    /// The number of rows on all pages.
    total: Option<usize>,
    /// A member called `total`, which may also be a sum of amounts.
    bare_total: Option<usize>,
    /// A member called `count`, which may also count only this page.
    bare_count: Option<usize>,
    limit: Option<usize>,
    offset: usize,
    /// The URL of the next page.
    next: Option<String>,
    /// The name and the value of a token for the next page.
    token: Option<(String, String)>,
    pages: Option<usize>,
    signs: Vec<Sign>,
}

/// A statement that has no number.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Sign {
    /// The response has members that only paged responses have.
    Paged,
    /// It states its first row.
    Offset,
    /// A member called `next` or `previous` has a value that is not a URL.
    Token,
    /// It links to another page.
    Link,
    /// It states that rows are left out.
    More,
    /// It has a link, a token or a number for the next page.
    Next,
    /// It states that there is an earlier page.
    Previous,
    /// It is from a node that lacks some of the table's rows.
    Incomplete,
    /// Its total is an estimate.
    Estimate,
}

impl Paging {
    fn has(&self, sign: Sign) -> bool {
        self.signs.contains(&sign)
    }

    fn mark_if(&mut self, sign: Sign, is_given: bool) {
        if is_given && !self.has(sign) {
            self.signs.push(sign);
        }
    }

    fn mark(&mut self, sign: Sign) {
        self.mark_if(sign, true);
    }

    /// Reads the members of an object that contains the rows, or of an envelope at some `depth`.
    fn read(&mut self, object: &Members<'_>, depth: usize) {
        for (name, value) in &object.entries {
            // Without its punctuation, this name of OData's would be an ordinary word.
            let is_odata = ["__count", "@count"].contains(&&**name);
            let key = normalised(if is_odata { "@odata.count" } else { name });
            self.read_member(&key, value);
            self.read_token(name, &key, value);

            if key == "properties" {
                // ArcGIS has its flag here in GeoJSON. The other properties are the publisher's.
                let properties = Members::of(value).unwrap_or_default();
                self.mark_if(Sign::More, properties.text("exceededTransferLimit") == "true");
            } else if is_listed(&key, ENVELOPES) && depth < ENVELOPE_DEPTH_MAX {
                self.read(&Members::of(value).unwrap_or_default(), depth + 1);
            }
        }
    }

    fn read_member(&mut self, name: &str, value: &RawValue) {
        let is_true = value.get() == "true";
        match name {
            "total" => self.bare_total = self.bare_total.max(as_count(value)),
            "count" => self.bare_count = self.bare_count.max(as_count(value)),
            "offset" | "skip" => {
                self.offset = as_count(value).unwrap_or(0);
                self.mark_if(Sign::Offset, as_count(value).is_some());
            }
            "page" | "currentpage" | "pagenumber" => {
                self.mark_if(Sign::Paged, as_count(value).is_some());
            }
            "pagination" | "paging" => self.mark(Sign::Paged),
            "totalwasestimated" => self.mark_if(Sign::Estimate, is_true),
            "haspreviouspage" => {
                self.mark_if(Sign::Previous, is_true);
                self.mark_if(Sign::Link, is_true);
            }
            "partial" => self.mark_if(Sign::Incomplete, is_true),
            "links" => self.read_links(value),
            _ if is_listed(name, RELATIONS) => {
                let Some(target) = target(value) else { return };
                self.read_relation(name, target);
            }
            _ if is_listed(name, TOTALS) => self.total = self.total.max(as_count(value)),
            _ if is_listed(name, LIMITS) => self.limit = as_count(value),
            _ if is_listed(name, PAGE_COUNTS) => {
                self.pages = as_count(value);
                self.mark_if(Sign::Link, self.pages > Some(1));
            }
            _ if is_listed(name, CURSORS) => {
                let Some(target) = target(value) else { return };
                self.mark(Sign::Link);
                self.read_relation("next", target);
            }
            _ if is_listed(name, FLAGS) => self.mark_if(Sign::More, is_true),
            _ => {}
        }
    }

    /// Reads a list of links, each with its relation.
    fn read_links(&mut self, list: &RawValue) {
        let links = raw::items(list).into_iter().flatten().filter_map(Members::of);
        let mut links: Vec<_> =
            links.filter(|link| is_listed(&link.text("rel"), RELATIONS)).collect();

        // Links to JSON are read first, because the first link to a next page is the one that is
        // kept.
        links.sort_by_key(|link| !link.text("type").contains("json"));
        for link in links.iter().filter(|link| !link.text("href").is_empty()) {
            self.mark(Sign::Link);
            self.read_relation(&link.text("rel"), link.text("href").into_owned());
        }
    }

    fn read_token(&mut self, member: &str, name: &str, value: &RawValue) {
        let is_certain = name == "next" || is_listed(name, CURSORS);
        let is_text = raw::is_string(value) || value.get().parse::<u64>().is_ok();
        if is_text
            && (is_certain || is_listed(name, TOKENS) && self.token.is_none())
            && let Some(token) = target(value)
        {
            self.token = Some((member.to_owned(), token));
        }
    }

    fn read_relation(&mut self, relation: &str, target: String) {
        let is_url = target.starts_with('/') || target.contains('?') || target.contains("://");
        self.mark(if is_url || target.contains('=') { Sign::Link } else { Sign::Token });
        self.mark(if relation == "next" { Sign::Next } else { Sign::Previous });
        if relation == "next" && is_url {
            self.next.get_or_insert(target);
        }
    }

    /// Reads the objects that contain a list.
    fn around(root: &Members<'_>, list: &List<'_>) -> Self {
        let mut paging = Self::default();
        let Some((_, parents)) = list.path.split_last() else { return paging };
        paging.read(root, 0);
        let mut parent: Option<Members<'_>> = None;
        for name in parents {
            let object = parent.as_ref().unwrap_or(root).object(name);
            paging.read(&object, 0);
            parent = Some(object);
        }
        paging
    }

    fn is_paged(&self) -> bool {
        self.limit.is_some()
            || [Sign::Paged, Sign::Link, Sign::More].iter().any(|sign| self.has(*sign))
    }

    /// Returns the number of rows on all pages, if the response states it.
    fn stated_total(&self, list: &List<'_>) -> Option<usize> {
        // Members called `count` and `total` may be about something else than the rows of all
        // pages.
        let count = self.bare_count.filter(|count| *count > list.items.len());
        let is_of_rows = |total: &usize| {
            *total == list.items.len()
                || self.is_paged()
                || (has_usual_name(list) && !is_sum_of_column(*total, list))
        };
        let total = self.total.or_else(|| self.bare_total.or(count).filter(is_of_rows));
        // A smaller number counts something else.
        total.filter(|total| *total >= list.items.len() && !self.has(Sign::Estimate))
    }

    /// Returns whether there are other pages, in a response without a total.
    fn has_other_pages(&self, list: &List<'_>) -> bool {
        let is_later_page = self.offset > 0 && self.limit.is_some();
        // CKAN always has a link, so a page that is not full is its last.
        let is_last = list.path == ["result", "records"] && self.limit > Some(list.items.len());
        let has_token = self.has(Sign::Token) && self.is_paged();
        is_later_page || (!is_last && (self.has(Sign::Link) || has_token))
    }
}

fn has_usual_name(list: &List<'_>) -> bool {
    list.path.last().is_some_and(|name| is_listed(&normalised(name), ROWS))
}

/// Returns whether the numbers in some column add up to `total`, after rounding.
fn is_sum_of_column(total: usize, list: &List<'_>) -> bool {
    let mut sums: BTreeMap<String, f64> = BTreeMap::new();
    for item in &list.items {
        let row = Members::of(item).unwrap_or_default();
        let properties = row.object("properties");
        // A column is known by its name in an object, and by its position in an array.
        let named = row
            .entries
            .iter()
            .chain(&properties.entries)
            .map(|(name, cell)| (name.to_string(), *cell));
        let items = raw::items(item).into_iter().flatten().enumerate();
        let positional = items.map(|(position, cell)| (position.to_string(), cell));
        for (column, cell) in named.chain(positional) {
            if let Ok(number) = raw::text(cell).parse::<f64>() {
                *sums.entry(column).or_default() += number;
            }
        }
    }
    #[expect(clippy::cast_precision_loss, reason = "the comparison is approximate")]
    let total = total as f64;
    sums.values().any(|sum| (sum - total).abs() < 1.0)
}

/// Returns the index of the list that is only a page, with its warning. `root` is the whole file.
pub(super) fn partial_list(root: &Members<'_>, lists: &[List<'_>]) -> Option<(usize, Warning)> {
    let is_data = |list: &List<'_>| list.path.last().is_some_and(|name| !ABOUT.contains(&&**name));
    let index = lists.iter().position(has_usual_name).or_else(|| lists.iter().position(is_data))?;
    let list = lists.get(index)?;
    let paging = Paging::around(root, list);
    let rows = list.items.len();
    let total = paging.stated_total(list);
    // The total may count the rows of several lists.
    let all_rows: usize =
        lists.iter().filter(|list| is_data(list)).map(|list| list.items.len()).sum();
    let is_partial = match total {
        Some(total) => total > rows && (total != all_rows || paging.is_paged()),
        None => paging.has_other_pages(list),
    };
    (is_partial || paging.has(Sign::More))
        .then(|| (index, warning(rows, total.filter(|total| *total > rows))))
}

fn warning(rows: usize, total: Option<usize>) -> Warning {
    let (swedish, english) = match (rows, total) {
        (_, Some(total)) => (format!("{rows} av {total} rader"), format!("{rows} of {total} rows")),
        (1, None) => (
            "1 rad och anger att det finns fler".to_owned(),
            "1 row, and states that there are more".to_owned(),
        ),
        (_, None) => (
            format!("{rows} rader och anger att det finns fler"),
            format!("{rows} rows, and states that there are more"),
        ),
    };
    let message = sentence!(
        "Tabellen är ofullständig: filen har {swedish}. Den ser ut att vara en enda sida av ett \
         svar från ett API, så antal och summor gäller bara en del av uppgifterna.",
        "The table is partial: the file has {english}. It seems to be one page of a response from \
         an API, so counts and sums cover only a part of the data."
    );
    Warning::from_code(WarningCode::PartialTable, message)
}
