//! Follows an API of no known kind until its end is seen.
//!
//! Invariants:
//! - After any sign of paging, the lack of a link or a total proves nothing, so the next page is requested.
//! - An empty page or an error is the end only if the way to request it has been seen to work.

use url::Url;

use super::{PAGES_MAX, Pager, too_many_pages};
use crate::read::collect::linked::{LinkedPage, PageForm};
use crate::read::collect::page::Page;
use crate::read::collect::ways::{Position, Way, is_token_parameter};
use crate::read::collect::{Ending, Failure, PageParameter};

/// Some servers link to a next number for ever, and others have empty pages where a filter has removed
/// the rows. This many empty pages in a row tell them apart.
const EMPTY_PAGES_MAX: u32 = 3;

/// The facts from the pages so far.
#[derive(Default)]
struct Walk {
    form: Option<PageForm>,
    pages: usize,
    stated_pages: Option<usize>,
    /// The most rows on one page.
    widest: u64,
    /// The way that has given new rows.
    way: Option<Way>,
    has_followed_link: bool,
    /// The hash of the table's first row.
    first_row: Option<u64>,
}

/// A server's response to the request for another page.
enum Reply {
    Page(Box<LinkedPage>),
    /// It has rows that the table already has.
    Repeated,
    /// It has this status, which may mean that there is no such page, or no such parameter.
    Refused(u16),
}

enum Step {
    Next(Box<LinkedPage>),
    End(Ending),
    /// The table may have more rows, but they cannot be requested.
    Stuck(Failure),
}

impl Walk {
    /// Returns whether a page has fewer rows than the server is known to allow.
    fn is_short(&self, page: &LinkedPage) -> bool {
        page.rows < self.widest.max(page.others.limit.unwrap_or(0))
    }
}

fn repeats_full_page() -> Failure {
    Failure::new(
        "the server repeats earlier rows in place of the next page, so the table may have more; check \
         the name of the URL's page parameter, or begin a job's source with `download:` to take \
         only these rows",
    )
}

impl Pager<'_, '_> {
    pub(super) fn follow_other_api(&mut self) -> Result<(), Failure> {
        let mut walk = Walk::default();
        let start = self.start.clone();
        let response = self.request(&start)?;
        let mut page = LinkedPage::read(&response, &start, &mut walk.form)?;
        walk.first_row = page.first_row;

        while walk.pages < PAGES_MAX {
            self.rows_min = self.rows_min.max(page.others.total);
            self.add(&Page::parse(self.api, &page.json)?)?;
            walk.pages += 1;
            walk.stated_pages = walk.stated_pages.max(page.others.pages);
            walk.widest = walk.widest.max(page.rows);

            let ending = match self.step(&mut walk, &page)? {
                Step::Next(next) => {
                    self.has_later_rows |= next.rows > 0;
                    self.has_unannounced_rows |= next.rows > 0 && !self.is_announced(&walk, &page);
                    page = *next;
                    continue;
                }
                Step::End(ending) => ending,
                Step::Stuck(_) if self.has_total() && !page.others.is_cut => Ending::Total,
                Step::Stuck(_) if self.options.may_keep_first && walk.pages == 1 => Ending::Unknown,
                Step::Stuck(failure) => return Err(failure),
            };
            self.ending = ending;
            if ending == Ending::Unknown && self.options.may_keep_first {
                // The file is held, and gets a warning with the total.
                self.rows_min = None;
            }
            return self.require_first_row(&mut walk);
        }
        Err(too_many_pages())
    }

    fn lacks_rows(&self) -> bool {
        self.rows_min > Some(self.writer.rows())
    }

    fn has_total(&self) -> bool {
        self.rows_min == Some(self.writer.rows())
    }

    /// Returns whether the server has said that there is another page.
    fn is_announced(&self, walk: &Walk, page: &LinkedPage) -> bool {
        page.others.next.is_some()
            || page.others.has_later
            || self.lacks_rows()
            || walk.stated_pages > Some(walk.pages)
    }

    fn step(&mut self, walk: &mut Walk, page: &LinkedPage) -> Result<Step, Failure> {
        if page.rows == 0 && self.is_empty_end(page) {
            return Ok(Step::End(Ending::EmptyPage));
        }
        if let Some(link) = &page.others.next {
            return self.follow_link(walk, page, link);
        }

        let is_announced = self.is_announced(walk, page);
        let seems_whole = !is_announced && (self.has_total() || walk.has_followed_link);
        let ending = if self.has_total() { Ending::Total } else { Ending::NoLink };
        let way = walk.way.clone().or_else(|| Way::of_url(&page.url));
        match way {
            // A full page may be the last that the server counts or links to, but not the last that it has.
            Some(way) if seems_whole && !walk.is_short(page) => {
                Ok(match self.follow_way(walk, page, &way) {
                    Ok(Step::Next(next)) if next.rows > 0 => Step::Next(next),
                    Ok(_) | Err(Failure::Request(Some(400..=428 | 500))) => Step::End(ending),
                    Err(failure) => return Err(failure),
                })
            }
            _ if seems_whole => Ok(Step::End(ending)),
            Some(way) => self.follow_way(walk, page, &way),
            None if walk.pages == 1 => self.find_way(walk, page),
            None => Ok(Step::Stuck(self.no_way(is_announced))),
        }
    }

    fn is_empty_end(&self, page: &LinkedPage) -> bool {
        let others = &page.others;
        if self.rows_min.is_some() {
            let is_dead_end = others.next.is_none() && others.token.is_none();
            return !self.lacks_rows() || is_dead_end;
        }

        let leads_on = others.next.is_some() || (others.token.is_some() && others.has_later);
        let is_numbered = Way::of_url(&page.url).is_some();
        !leads_on || (is_numbered && self.stalls >= EMPTY_PAGES_MAX)
    }

    fn follow_link(
        &mut self,
        walk: &mut Walk,
        page: &LinkedPage,
        link: &str,
    ) -> Result<Step, Failure> {
        let url = match self.resolve_next_link(&page.url, page.url.as_str(), link) {
            // RowStore and CKAN link to a next page even after the last row.
            Err(_) if self.has_total() => return Ok(Step::End(Ending::Total)),
            // A feed that is up to date links to itself.
            Err(_)
                if page.rows == 0 && page.url.join(link).is_ok_and(|target| target == page.url) =>
            {
                return Ok(Step::End(Ending::EmptyPage));
            }
            url => url?,
        };
        walk.has_followed_link = true;

        let may_be_last = self.has_total() || walk.is_short(page);
        match self.request_page(walk, page, url.into())? {
            // The server promised this page, so an empty response may be a failure.
            Reply::Page(next) if next.has_no_body && !may_be_last => {
                Err(crate::read::collect::page::no_rows())
            }
            Reply::Page(next) => Ok(Step::Next(next)),
            Reply::Repeated if may_be_last => Ok(Step::End(Ending::ShortPage)),
            Reply::Repeated => Err(super::repeated()),
            Reply::Refused(status @ (204 | 404 | 416)) if may_be_last || status == 204 => {
                Ok(Step::End(Ending::Status(status)))
            }
            Reply::Refused(status) => Err(Failure::Request(Some(status))),
        }
    }

    /// Requests the next page in a way that the URL has, that has worked, or that is on trial.
    fn follow_way(
        &mut self,
        walk: &mut Walk,
        page: &LinkedPage,
        way: &Way,
    ) -> Result<Step, Failure> {
        let is_announced = self.is_announced(walk, page);
        let Some(position) = way.after(page, self.writer.rows()) else {
            let stuck = Step::Stuck(self.no_way(true));
            return Ok(if is_announced { stuck } else { Step::End(Ending::NoLink) });
        };
        if page.rows == 0 && position.url == page.url {
            return Ok(Step::End(Ending::EmptyPage));
        }

        let mut reply = self.request_page(walk, page, position)?;
        let mut is_accepted = way.value_in(&page.url).is_some() || walk.way.is_some();
        // A server that numbers its pages from 1 gives the first for 0 too.
        let is_unnumbered = way.value_in(&page.url).is_none_or(|number| number == 0);
        if matches!((way, &reply), (Way::Number(_), Reply::Repeated)) && is_unnumbered {
            reply = self.request_page(walk, page, way.at(&page.url, 2))?;
            is_accepted = true;
        }

        let ending = match self.judge_reply(walk, page, way, reply)? {
            Step::End(ending @ (Ending::EmptyPage | Ending::Status(_))) => ending,
            step => return Ok(step),
        };

        // An empty page or an error is the end only if this way to request a page is known to work.
        let has_worked = match way {
            _ if walk.way.is_some() || self.has_total() => true,
            Way::Offset(_) | Way::Range(_) => self.counts_rows(walk, page, way)?,
            Way::Number(_) => is_accepted,
            Way::Token(name) => is_token_parameter(name),
        };
        let is_end = has_worked && !self.lacks_rows() && walk.stated_pages <= Some(walk.pages);
        Ok(if is_end { Step::End(ending) } else { Step::Stuck(self.no_way(is_announced)) })
    }

    /// Decides what the reply to the request for the page after `page` shows.
    fn judge_reply(
        &self,
        walk: &mut Walk,
        page: &LinkedPage,
        way: &Way,
        reply: Reply,
    ) -> Result<Step, Failure> {
        let next = match reply {
            Reply::Page(next) => next,
            Reply::Refused(204) => return Ok(Step::End(Ending::EmptyPage)),
            Reply::Refused(status) if !self.is_announced(walk, page) || walk.is_short(page) => {
                return Ok(Step::End(Ending::Status(status)));
            }
            Reply::Refused(status) => return Err(Failure::Request(Some(status))),
            Reply::Repeated if walk.is_short(page) => return Ok(Step::End(Ending::ShortPage)),
            Reply::Repeated => return Ok(Step::Stuck(repeats_full_page())),
        };

        // With the parameter, the server may start again with pages of another size.
        let starts_again = walk.pages == 1 && next.rows > 0 && next.first_row == walk.first_row;
        let follows_proven_token = matches!(way, Way::Token(_)) && walk.way.is_some();
        Ok(if starts_again {
            Step::Stuck(repeats_full_page())
        } else if next.rows > 0 || follows_proven_token {
            walk.way = Some(way.clone());
            Step::Next(next)
        } else if self.lacks_rows() && next.others.next.is_some() {
            Step::Next(next)
        } else {
            Step::End(Ending::EmptyPage)
        })
    }

    /// Tries the ways that the first page suggests, if anything shows that the source has pages.
    fn find_way(&mut self, walk: &mut Walk, page: &LinkedPage) -> Result<Step, Failure> {
        let page_size = PageParameter::Size.find(&page.url).map(|(_, rows)| rows);
        let is_announced = self.is_announced(walk, page);
        if page_size.is_none() && !is_announced && !page.others.is_paged {
            return Ok(Step::End(Ending::Unpaged));
        }
        // A limit without a page may be meant as the size of the table, so a person decides.
        if page_size.is_some_and(|rows| page.rows >= rows) && page.others.token.is_none() {
            return Ok(Step::End(Ending::Unknown));
        }

        for way in Way::guess(page) {
            match self.follow_way(walk, page, &way) {
                Ok(Step::Stuck(_) | Step::End(Ending::ShortPage))
                | Err(Failure::Request(Some(400..=428 | 500 | 501))) => {}
                step => return step,
            }
        }
        if walk.is_short(page) && !is_announced {
            return Ok(Step::End(Ending::ShortPage));
        }

        let is_full = page.rows > 0 && page.others.limit == Some(page.rows);
        let surely_has_more = is_announced || is_full;
        Ok(if surely_has_more {
            Step::Stuck(self.no_way(is_announced))
        } else {
            Step::End(Ending::Unknown)
        })
    }

    /// Checks that an offset counts rows, by requesting the last one. A server may also take it for a page
    /// number, or for a filter that nothing matches.
    fn counts_rows(
        &mut self,
        walk: &mut Walk,
        page: &LinkedPage,
        way: &Way,
    ) -> Result<bool, Failure> {
        let last = way.value_in(&page.url).unwrap_or(0).saturating_add(page.rows).saturating_sub(1);
        let probe = self.probe(walk, way.at(&page.url, last))?;
        Ok(probe.is_some_and(|probe| probe.rows == 1 && probe.last_row == page.last_row))
    }

    /// Fails if the URL starts at 1, and the server has earlier rows because it counts from 0.
    fn require_first_row(&mut self, walk: &mut Walk) -> Result<(), Failure> {
        let start = self.start.clone();
        let way = Way::of_url(&start).filter(|way| way.value_in(&start) == Some(1));
        let Some(way) = way else { return Ok(()) };
        // A total proves nothing here, since it may be capped.
        if self.lacks_rows() || self.ending == Ending::Unknown {
            return Ok(());
        }

        let Some(earlier) = self.probe(walk, way.at(&start, 0))? else { return Ok(()) };
        let is_known = earlier.first_row == walk.first_row || self.seen.contains(&earlier.hash);
        if earlier.rows == 0 || is_known {
            return Ok(());
        }
        Err(Failure::new(
            "the server counts from 0, so the URL skips its first rows; change the page number or the \
             offset in the URL from 1 to 0",
        ))
    }

    /// Requests a page that is not added to the table. Returns `None` if the server has no such page.
    fn probe(
        &mut self,
        walk: &mut Walk,
        position: Position,
    ) -> Result<Option<LinkedPage>, Failure> {
        match self.request_range(&position.url, position.range) {
            Ok(response) => Ok(LinkedPage::read(&response, &position.url, &mut walk.form).ok()),
            Err(Failure::Request(Some(204 | 400..=428 | 500 | 501))) => Ok(None),
            Err(failure) => Err(failure),
        }
    }

    fn request_page(
        &mut self,
        walk: &mut Walk,
        before: &LinkedPage,
        position: Position,
    ) -> Result<Reply, Failure> {
        let Position { url, range } = position;
        let response = match self.request_range(&url, range) {
            Err(Failure::Request(Some(status @ (204 | 404 | 416)))) => {
                return Ok(Reply::Refused(status));
            }
            response => response?,
        };
        let page = LinkedPage::read(&response, &url, &mut walk.form)?;

        // Some servers answer an offset beyond the end with their last rows.
        let ends_alike = walk.is_short(before) && page.last_row == before.last_row;
        let is_repeated = page.rows > 0 && (self.seen.contains(&page.hash) || ends_alike);
        Ok(if is_repeated { Reply::Repeated } else { Reply::Page(Box::new(page)) })
    }

    fn no_way(&self, is_announced: bool) -> Failure {
        let rows = self.writer.rows();
        let stated = match self.rows_min {
            Some(total) if total > rows => format!("states {total} rows"),
            _ if is_announced => "states that it has more rows".to_owned(),
            _ => "seems to have pages".to_owned(),
        };
        Failure::new(format!(
            "the server {stated}, but returned {rows} and no way to the others; give the URL of the \
             first page with its number or offset, such as `page=1`"
        ))
    }
}

/// Returns whether the URL or the first page shows any sign of paging.
pub(in crate::read::collect) fn has_sign_of_paging(page: &LinkedPage, url: &Url) -> bool {
    let others = &page.others;
    PageParameter::is_in(url.as_str())
        || others.is_paged
        || others.next.is_some()
        || others.has_later
        || others.total.is_some()
}
