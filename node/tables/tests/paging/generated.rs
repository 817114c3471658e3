//! Servers from every combination of paging style, cap, total, link and last page.

use std::collections::BTreeMap;

use dela_tables::collect::{Ending, PageHeaders};
use url::Url;

use super::*;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Style {
    NumberFromOne,
    NumberFromZero,
    Offset,
    Range,
    BodyToken,
    HeaderToken,
}

/// The query of the URL that a steward gives.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Start {
    Bare,
    FirstPage,
    /// It asks for more rows than the server allows.
    HighLimit,
    /// It asks for as many rows as the server allows.
    ExactLimit,
    /// It has `page=1`, whatever the server wants.
    PageOne,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum StatedTotal {
    Absent,
    InBody,
    InHeader,
    OnFirstPage,
    /// The server stops counting after two pages.
    Capped,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Link {
    Absent,
    InBody,
    InHeader,
    /// Every full page has one, even if it is the last.
    AfterFullPage,
    Always,
}

/// The response to a request beyond the last row.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Beyond {
    Empty,
    Status(u16),
    LastPage,
    FirstPage,
}

#[derive(Debug, Clone, Copy)]
struct Source {
    style: Style,
    start: Start,
    total: StatedTotal,
    link: Link,
    beyond: Beyond,
    cap: usize,
    rows: usize,
}

#[derive(Debug, PartialEq, Eq)]
enum Outcome {
    /// These rows, here sorted, go public without a question.
    Published(Vec<usize>),
    /// The end was not seen, so a person decides.
    Held,
    Failed(Failure),
}

impl Source {
    fn url(&self) -> String {
        let query = match self.start {
            Start::FirstPage if self.has_position_in_url() => format!("?{}", self.query_at(0)),
            Start::Bare | Start::FirstPage => String::new(),
            Start::HighLimit => "?limit=1000".to_owned(),
            Start::ExactLimit => format!("?limit={}", self.cap),
            Start::PageOne => "?page=1".to_owned(),
        };
        format!("{HOST}/bad{query}")
    }

    const fn has_position_in_url(&self) -> bool {
        matches!(self.style, Style::NumberFromOne | Style::NumberFromZero | Style::Offset)
    }

    fn query_at(&self, row: usize) -> String {
        match self.style {
            Style::NumberFromOne => format!("page={}", row / self.cap + 1),
            Style::NumberFromZero => format!("page={}", row / self.cap),
            Style::Offset | Style::Range => format!("offset={row}"),
            Style::BodyToken | Style::HeaderToken => format!("cursor=t{row}"),
        }
    }

    fn requested_row(&self, request: &PageRequest) -> usize {
        let url = Url::parse(&request.url).unwrap();
        let number = |name: &str| {
            let (_, value) = url.query_pairs().find(|(key, _)| key == name)?;
            value.trim_start_matches('t').parse::<usize>().ok()
        };
        let in_range = request.range.as_ref().and_then(|it| it.split('-').next()?.parse().ok());
        let row = match self.style {
            Style::NumberFromOne => number("page").map(|page| page.saturating_sub(1) * self.cap),
            Style::NumberFromZero => number("page").map(|page| page * self.cap),
            Style::Offset => number("offset"),
            Style::Range if self.link == Link::Absent => in_range,
            Style::Range => in_range.or_else(|| number("offset")),
            Style::BodyToken | Style::HeaderToken => number("cursor"),
        };
        row.unwrap_or(0)
    }

    fn respond(&self, request: &PageRequest) -> Result<PageResponse, Failure> {
        let requested = self.requested_row(request);
        let first = match self.beyond {
            _ if requested < self.rows => requested,
            Beyond::Empty => requested,
            Beyond::Status(status) => return Err(Failure::Request(Some(status))),
            Beyond::LastPage => (self.rows - 1) / self.cap * self.cap,
            Beyond::FirstPage => 0,
        };
        let end = (first + self.cap).min(self.rows).max(first);
        let rows: Vec<Value> = (first..end).map(|nr| json!({"nr": nr})).collect();
        let mut body = json!({"items": rows});
        let mut headers = BTreeMap::new();

        match self.total {
            StatedTotal::InBody => body["total"] = self.rows.into(),
            StatedTotal::OnFirstPage if first == 0 => body["total"] = self.rows.into(),
            StatedTotal::Capped => body["total"] = self.rows.min(2 * self.cap).into(),
            StatedTotal::InHeader => drop(headers.insert("x-total-count", self.rows.to_string())),
            StatedTotal::Absent | StatedTotal::OnFirstPage => {}
        }

        let has_more = end < self.rows;
        match self.style {
            Style::BodyToken if has_more => body["next_cursor"] = format!("t{end}").into(),
            Style::HeaderToken if has_more => {
                headers.insert("x-next-cursor", format!("t{end}"));
            }
            Style::Range if end > first => {
                headers.insert("content-range", format!("{first}-{}/*", end - 1));
            }
            _ => {}
        }

        let link = format!("/bad?{}", self.query_at(first + self.cap));
        let mut link_header = None;
        match self.link {
            Link::InBody if has_more => body["next"] = link.into(),
            Link::AfterFullPage if end - first == self.cap => body["next"] = link.into(),
            Link::Always => body["next"] = link.into(),
            Link::InHeader if has_more => link_header = Some(link),
            _ => {}
        }

        let mut response =
            PageResponse::new(request.url.clone(), link_header, body.to_string().into());
        response.headers = PageHeaders::read(|name| headers.get(name).map(String::as_str));
        response.total = response.headers.total;
        Ok(response)
    }

    /// Returns whether the URL or the first response shows that the source has pages.
    fn shows_paging(&self) -> bool {
        self.url().contains('?')
            || self.total != StatedTotal::Absent
            || self.link != Link::Absent
            || !self.has_position_in_url()
    }

    /// Returns whether the source and its URL are usual enough that a job must succeed.
    fn is_ordinary(&self) -> bool {
        let has_usual_end = matches!(self.beyond, Beyond::Empty | Beyond::Status(404));
        let has_usual_start = self.start == Start::FirstPage && self.shows_paging();
        // A link that leads to an error, or on for ever, may be a server's fault.
        let has_true_links = !matches!(self.link, Link::AfterFullPage | Link::Always);
        has_usual_end && has_usual_start && has_true_links
    }

    /// Runs a job, and returns the rows that it would publish.
    fn run(&self) -> Outcome {
        let mut requests = 0;
        let mut server = |request: &PageRequest| {
            requests += 1;
            assert!(requests < self.rows + 70, "{self:?} is requested without end");
            self.respond(request)
        };
        let task =
            Task::Download { url: self.url(), format: Some(FileFormat::Json), converts: true };
        let mut spool = Vec::new();
        let file = match collect(&task, &mut server, &mut spool) {
            Ok(table) if table.ending == Some(Ending::Unknown) => return Outcome::Held,
            Ok(table) if !table.is_download => {
                let mut file = Vec::new();
                table.assemble(&mut spool.as_slice(), &mut file).unwrap();
                serde_json::from_slice(&file).unwrap()
            }
            Ok(_) | Err(Failure::NotNeeded) => self.first_rows(),
            Err(failure) => return Outcome::Failed(failure),
        };
        let numbers = file.as_array().unwrap().iter().map(|row| row["nr"].to_string());
        let mut numbers: Vec<usize> = numbers.map(|nr| nr.parse().unwrap()).collect();
        numbers.sort_unstable();
        Outcome::Published(numbers)
    }

    fn first_rows(&self) -> Value {
        let mut request = PageRequest::default();
        request.url = self.url();
        let body = self.respond(&request).unwrap().body;
        serde_json::from_slice::<Value>(&body).unwrap()["items"].take()
    }
}

fn sources(style: Style) -> Vec<Source> {
    let starts =
        [Start::Bare, Start::FirstPage, Start::HighLimit, Start::ExactLimit, Start::PageOne];
    let totals = [
        StatedTotal::Absent,
        StatedTotal::InBody,
        StatedTotal::InHeader,
        StatedTotal::OnFirstPage,
        StatedTotal::Capped,
    ];
    let links = [Link::Absent, Link::InBody, Link::InHeader, Link::AfterFullPage, Link::Always];
    let ends = [
        Beyond::Empty,
        Beyond::Status(204),
        Beyond::Status(400),
        Beyond::Status(404),
        Beyond::Status(416),
        Beyond::LastPage,
        Beyond::FirstPage,
    ];
    // Each is a cap and a number of rows: a short or a full last page, after none, one or several.
    let sizes = [(1, 3), (3, 2), (3, 3), (3, 4), (3, 6), (3, 9), (3, 11)];

    let mut all = Vec::new();
    for (start, total) in starts.into_iter().flat_map(|start| totals.map(|total| (start, total))) {
        for (link, beyond) in links.into_iter().flat_map(|link| ends.map(|end| (link, end))) {
            all.extend(sizes.map(|(cap, rows)| Source {
                style,
                start,
                total,
                link,
                beyond,
                cap,
                rows,
            }));
        }
    }
    all
}

fn assert_whole_or_nothing(style: Style) {
    let mut wrong = Vec::new();
    let mut whole = 0;
    for source in sources(style).into_iter().filter(Source::shows_paging) {
        let outcome = source.run();
        let is_whole = outcome == Outcome::Published((0..source.rows).collect());
        whole += usize::from(is_whole);
        if !is_whole && (source.is_ordinary() || matches!(outcome, Outcome::Published(_))) {
            wrong.push(format!("{source:?}: {outcome:?}"));
        }
    }
    assert!(wrong.is_empty(), "{} sources:\n{}", wrong.len(), wrong.join("\n"));
    // A pager that refused nearly everything would otherwise pass.
    assert!(whole > 3000, "only {whole} sources were collected");
}

#[test]
fn pages_numbered_from_one_give_all_rows_once_or_none() {
    assert_whole_or_nothing(Style::NumberFromOne);
}

#[test]
fn pages_numbered_from_zero_give_all_rows_once_or_none() {
    assert_whole_or_nothing(Style::NumberFromZero);
}

#[test]
fn offsets_give_all_rows_once_or_none() {
    assert_whole_or_nothing(Style::Offset);
}

#[test]
fn ranges_give_all_rows_once_or_none() {
    assert_whole_or_nothing(Style::Range);
}

#[test]
fn tokens_give_all_rows_once_or_none() {
    assert_whole_or_nothing(Style::BodyToken);
    assert_whole_or_nothing(Style::HeaderToken);
}
