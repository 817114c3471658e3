//! The layout of the admin pages, and the hidden fields that their forms carry.

use core::fmt::Display;

use axum::http::header::{CONTENT_TYPE, LOCATION};
use axum::http::{HeaderValue, Method, StatusCode};
use axum::response::{IntoResponse as _, Response};
use dela_catalogue::language::Words;
use dela_core::identity::tokens::{OPERATOR, TokenHolder};
use dela_http::paths::required_role;
use dela_http::session::Secret;
use dela_http::url;
use dela_protocol::api::Role;
use maud::{Html, ToHtml, html};

use super::{guide, places};
use crate::components::layout;
use crate::components::layout::Frame;
use crate::i18n::admin as msg;
use crate::i18n::errors::TO_OVERVIEW;
use crate::i18n::language::Language;
use crate::page::{PageResult, Rejection, respond};

/// The context for rendering an admin page: the layout, the user and the CSRF token.
pub(super) struct AdminUi<'a> {
    pub(super) frame: &'a Frame,
    pub(super) csrf_token: &'a Secret,
    pub(super) holder: &'a TokenHolder,
}

impl AdminUi<'_> {
    pub(super) fn language(&self) -> Language {
        self.frame.language
    }

    /// Returns a text in the language of the page.
    pub(super) fn text(&self, words: Words) -> &'static str {
        words.text(self.frame.language)
    }

    /// Returns a path of this site in the language of the page.
    pub(super) fn path(&self, path: &str) -> String {
        self.frame.path(path)
    }

    /// Returns a path with a query, in the language of the page.
    pub(super) fn path_with<'a>(
        &self,
        path: &str,
        pairs: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> String {
        let tag = [("lang", self.frame.language.tag())];
        url::with_query(path, pairs.into_iter().chain(tag))
    }

    /// Returns the hidden field with the session's CSRF token.
    pub(super) fn csrf_field(&self) -> Html {
        csrf_field(self.csrf_token)
    }

    /// Returns a POST form that begins with the CSRF token and the `hidden` fields.
    pub(super) fn form(&self, path: &str, hidden: &[(&str, &dyn Display)], content: &Html) -> Html {
        html! {
            form method="post" action=(self.path(path)) {
                (self.csrf_field())
                @for (name, value) in hidden { input type="hidden" name=(name) value=(value); }
                (content)
            }
        }
    }

    /// Puts a label and a hint above the control with this `id`. The hint's id is `{id}-hint`.
    pub(super) fn field(
        &self,
        id: &str,
        label: Words,
        hint: Option<Words>,
        control: &Html,
    ) -> Html {
        html! {
            div.field {
                label for=(id) { (self.text(label)) }
                @if let Some(hint) = hint { p.hint id={ (id) "-hint" } { (self.text(hint)) } }
                (control)
            }
        }
    }

    /// Returns a checkbox that submits `yes`.
    pub(super) fn checkbox(&self, id: &str, name: &str, label: Words, is_checked: bool) -> Html {
        html! {
            div.choice {
                input id=(id) type="checkbox" name=(name) value="yes" checked[is_checked];
                label for=(id) { (self.text(label)) }
            }
        }
    }

    /// Returns a secondary submit button. Screen readers also announce the `subject` it acts on.
    pub(super) fn button(&self, label: Words, subject: &impl ToHtml) -> Html {
        html! {
            button.button.second type="submit" { (self.text(label)) span.hidden { " " (subject) } }
        }
    }

    /// Like [`Self::button`], for deleting something for good.
    pub(super) fn delete_button(&self, label: Words, subject: &impl ToHtml) -> Html {
        html! {
            button.button.danger type="submit" { (self.text(label)) span.hidden { " " (subject) } }
        }
    }

    /// Like [`Self::button`], as a link.
    pub(super) fn link_button(&self, href: &str, label: Words, subject: &impl ToHtml) -> Html {
        html! { a.button.second href=(href) { (self.text(label)) span.hidden { " " (subject) } } }
    }

    /// Returns a form's submit button, and a link that cancels by returning to `back`.
    pub(super) fn submit_or_cancel(&self, label: Words, back: &str) -> Html {
        html! {
            p.buttons {
                button.button type="submit" { (self.text(label)) }
                " " a href=(self.path(back)) { (self.text(msg::CANCEL)) }
            }
        }
    }

    /// Confirms that an action succeeded.
    pub(super) fn success(&self, message: Words) -> Html {
        html! { p.done role="status" { "✓ " (self.text(message)) } }
    }

    /// Returns whether the user's role allows viewing the page at `path`.
    pub(super) fn may_open(&self, path: &str) -> bool {
        self.holder.role >= required_role(&Method::GET, path)
    }

    /// Wraps content in the admin menu and the site layout. `menu_path` is the path of the current
    /// menu item.
    pub(super) fn in_layout(&self, title: &str, menu_path: &str, main: &Html) -> Html {
        let content = html! {
            div.wide.share {
                div.tools {
                    (places::menu(self, menu_path))
                    form method="post" action=(self.path("/share/sign-out")) {
                        (self.csrf_field())
                        a href=(self.path(guide::PATH)) { (self.text(guide::NAME)) }
                        @if self.holder.name != OPERATOR { span.quiet { (self.holder.name) } " " }
                        button.plain type="submit" { (self.text(msg::SIGN_OUT)) }
                    }
                }
                (places::pages(self, menu_path))
                @if self.holder.role == Role::Read { p.warning role="note" { (self.text(msg::ONLY_READS)) } }
                (main)
            }
        };
        self.frame.in_layout(title, &html! {}, &content)
    }
}

/// Returns the hidden field with a CSRF token.
pub(super) fn csrf_field(secret: &Secret) -> Html {
    html! { input type="hidden" name="secret" value=(secret.reveal()); }
}

/// Returns a page that explains, in the user's language, why a request was rejected.
pub(super) fn reject_with(
    language: Language,
    status: StatusCode,
    title: Words,
    text: Words,
) -> Rejection {
    let main = html! {
        div.wide.narrow {
            h1 { (title.text(language)) }
            p { (text.text(language)) }
            p {
                a.button href=(url::with_query("/share", [("lang", language.tag())])) {
                    (TO_OVERVIEW.text(language))
                }
            }
        }
    };
    let page = layout::bare(language, title.text(language), &main);
    Rejection::with((status, respond(Ok(page), language)))
}

/// Redirects to a path of this site with 303, and keeps the language.
pub(super) fn redirect<'a>(
    language: Language,
    path: &str,
    pairs: impl IntoIterator<Item = (&'a str, &'a str)>,
) -> PageResult {
    redirect_to_fragment(language, path, pairs, "")
}

/// Like [`redirect`], to the element with the id `fragment`, unless that is empty.
pub(super) fn redirect_to_fragment<'a>(
    language: Language,
    path: &str,
    pairs: impl IntoIterator<Item = (&'a str, &'a str)>,
    fragment: &str,
) -> PageResult {
    let address = url::with_query(path, pairs.into_iter().chain([("lang", language.tag())]));
    let hash = if fragment.is_empty() { String::new() } else { format!("#{fragment}") };
    let location = HeaderValue::from_str(&format!("{address}{hash}"))
        .map_err(|_| Rejection::with(StatusCode::INTERNAL_SERVER_ERROR))?;
    Ok((StatusCode::SEE_OTHER, [(LOCATION, location)]).into_response())
}

/// Responds with an HTML fragment, for the script to insert.
pub(super) fn fragment(part: Html) -> Response {
    let headers = [(CONTENT_TYPE, "text/html; charset=utf-8")];
    (headers, part.into_string()).into_response()
}
