//! Classification of request paths: admin pages and the roles they require, CKAN actions and file
//! uploads. The middleware uses it before any handler runs.

use axum::http::Method;
use dela_protocol::api::Role;

/// The path of SQL queries.
pub const SQL: &str = "/api/v1/sql";

/// The path of the MCP endpoint, which only reads although it takes POST.
pub const MCP: &str = "/mcp";

/// Returns whether a path belongs to the admin pages, which need a session.
pub fn is_admin_path(path: &str) -> bool {
    path == "/share" || path.starts_with("/share/")
}

/// Returns whether a path needs no token, but is for the operator and for monitoring.
pub(crate) fn is_for_operator(path: &str) -> bool {
    matches!(path, "/metrics" | "/api/v1/peers" | "/api/v1/nodes")
}

/// Returns whether a path is that of an embedded chart, which other sites may show in a frame.
pub(crate) fn is_embed_path(path: &str) -> bool {
    path.ends_with("/embed")
        && matches!(
            *path.split('/').collect::<Vec<_>>(),
            ["", "dataset" | "specification", _, _] | ["", "specification", _, "compare", _]
        )
}

/// Returns whether an admin form changes more than the session's own drafts.
pub(crate) fn is_audited_form(path: &str) -> bool {
    const DRAFT_FORMS: [&str; 12] = [
        "/share/files/update",
        "/share/held/review",
        "/share/sign-in",
        "/share/federation/invitation",
        "/share/dataset",
        "/share/dataset/check",
        "/share/import/file",
        "/share/import/address",
        "/share/files/send",
        "/share/files/review",
        "/share/files/specification",
        "/share/specifications/draft",
    ];
    is_admin_path(path) && !DRAFT_FORMS.contains(&path)
}

/// Returns the role that is needed to view an admin page or submit its form. An unlisted path needs
/// the highest role.
pub fn required_role(method: &Method, path: &str) -> Role {
    const READABLE: [&str; 12] = [
        "/share/organisations",
        "/share/suggestions",
        "/share/jobs",
        "/share",
        "/share/datasets",
        "/share/sources",
        "/share/links",
        "/share/notes",
        "/share/health",
        "/share/replicas",
        "/share/replicas/copies",
        "/share/specifications",
    ];
    const PUBLISHING: [&str; 18] = [
        "/share/organisations",
        "/share/campaigns",
        "/share/suggestions",
        "/share/jobs",
        "/share/health/mail",
        "/share/held",
        "/share/trash",
        "/share/dataset",
        "/share/withdraw",
        "/share/undo",
        "/share/resume",
        "/share/files",
        "/share/import",
        "/share/sources",
        "/share/links",
        "/share/notes",
        "/share/note",
        "/share/specifications",
    ];

    let is_within = |prefix: &&str| {
        path.strip_prefix(*prefix).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
    };
    let is_session = path == "/share/sign-out" || is_within(&"/share/sign-in");
    let only_reads = method.is_safe() && READABLE.contains(&path);
    if is_session || only_reads {
        Role::Read
    } else if PUBLISHING.iter().any(is_within) {
        Role::Publish
    } else {
        Role::Govern
    }
}

/// Returns whether a path is SQL or a CKAN action. These change nothing, so other sites may call them
/// with POST.
pub(crate) fn only_reads(path: &str) -> bool {
    path == SQL || path.starts_with("/api/3/action/") || path.starts_with("/api/action/")
}

/// Returns whether a path receives file uploads, which are streamed to the disk.
pub(crate) fn takes_files(path: &str) -> bool {
    path.starts_with("/api/v1/datasets/") && path.ends_with("/files")
        || path.starts_with("/api/v1/uploads/")
        || path == "/api/v1/previews"
        || path == "/share/files/send"
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_staff_page_needs_the_role_for_its_work() {
        for (method, path, role) in [
            (Method::GET, "/share", Role::Read),
            (Method::GET, "/share/sources", Role::Read),
            (Method::POST, "/share/sign-out", Role::Read),
            (Method::GET, "/share/sign-in/link", Role::Read),
            (Method::GET, "/share/specifications", Role::Read),
            (Method::GET, "/share/replicas", Role::Read),
            (Method::POST, "/share/sources", Role::Publish),
            (Method::POST, "/share/import/do", Role::Publish),
            (Method::GET, "/share/dataset", Role::Publish),
            (Method::GET, "/share/specifications/draft", Role::Publish),
            (Method::POST, "/share/setup", Role::Govern),
            (Method::GET, "/share/federation", Role::Govern),
            (Method::POST, "/share/replicas/rule", Role::Govern),
            (Method::POST, "/share/access/add", Role::Govern),
        ] {
            assert_eq!(required_role(&method, path), role, "{method} {path}");
        }
    }

    #[test]
    fn an_unlisted_path_needs_the_highest_role() {
        assert_eq!(required_role(&Method::POST, "/share/datasets"), Role::Govern);
        assert_eq!(required_role(&Method::GET, "/share/linksandmore"), Role::Govern);
    }
}
