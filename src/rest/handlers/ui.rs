//! The routes of the [web pages](pygmy_http::ui) on a node.

use axum::response::Response;
use http::{HeaderMap, Uri};
use pygmy_http::{endpoints::paths, ui};

use crate::openapi::NotFoundErrors;

/// Returns the web pages for the shop's office and the operator.
#[utoipa::path(
    get,
    path = paths::UI,
    operation_id = "ui",
    tag = "pages",
    responses((status = 200, description = "The page", body = String, content_type = "text/html")),
)]
pub(super) async fn page(headers: HeaderMap) -> Response {
    ui::answer("/ui/", &headers)
}

/// Returns a file of the web pages.
#[utoipa::path(
    get,
    path = paths::UI_FILE,
    operation_id = "ui_file",
    tag = "pages",
    params(("file" = String, Path, description = "The file name")),
    responses(
        (status = 200, description = "The file", content(
            (String = "text/css"), (String = "text/javascript"), (String = "text/html"),
            (String = "image/svg+xml"))),
        NotFoundErrors,
    ),
)]
pub(super) async fn file(uri: Uri, headers: HeaderMap) -> Response {
    ui::answer(uri.path(), &headers)
}
