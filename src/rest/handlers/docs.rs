//! `/docs`: Swagger UI, served from files inside the program. The page loads nothing from other
//! servers, and its content security policy makes the browser enforce that.

use std::sync::Arc;

use axum::{
    extract::Path,
    response::{IntoResponse, Response},
};
use http::{
    HeaderName, HeaderValue, StatusCode,
    header::{
        CACHE_CONTROL, CONTENT_ENCODING, CONTENT_SECURITY_POLICY, CONTENT_TYPE, REFERRER_POLICY,
        X_CONTENT_TYPE_OPTIONS,
    },
};
use pygmy_http::{
    endpoints::paths,
    problem::{ApiError, Code},
};
use utoipa_swagger_ui::Config;

use crate::openapi::NotFoundErrors;

/// Allows scripts and styles from this server only, and none inside the page. Icons in the style
/// sheet are `data:` URLs.
const CONTENT_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; \
                              img-src 'self' data:; connect-src 'self'; base-uri 'none'; \
                              form-action 'none'; frame-ancestors 'none'";

/// Replaces the page of Swagger UI, whose relative links work below `/docs/` only, not at `/docs`.
const PAGE: &str = r##"<!DOCTYPE html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Pygmy</title>
<link rel="stylesheet" href="/docs/swagger-ui.css">
<link rel="icon" type="image/png" href="/docs/favicon-32x32.png" sizes="32x32">
</head>
<body>
<div id="swagger-ui"></div>
<script src="/docs/swagger-ui-bundle.js"></script>
<script src="/docs/start.js"></script>
</body>
</html>
"##;

/// `validatorUrl: null` disables the validator, which is an external service.
const START: &str = r##"window.onload = () => {
  SwaggerUIBundle({
    url: "/openapi.json",
    dom_id: "#swagger-ui",
    deepLinking: true,
    validatorUrl: null,
  });
};
"##;

/// For coding assistants, after <https://llmstxt.org>.
const LLMS: &str = "\
# Pygmy

> One stock for web shops, tills and marketplaces. A shop keeps its own orders. It reads what it
> can sell, asks for a hold before each payment, and reports the order after each change.

## Connect a shop

- [Connect your web shop](/docs/web-shop.md): the recipe, with the outbox, outages and restores
- [The calls of a shop](/openapi.json?for=shop): a short OpenAPI document

## Optional

- [The whole API](/openapi.json): also orders with prices, deliveries, counts and the cluster
";

/// A link to the page in `docs/recipes`, so that the packed crate has it, too.
const RECIPE: &str = include_str!("docs/web-shop.txt");

/// The files of Swagger UI that the page uses.
const FILES: [&str; 3] = ["swagger-ui.css", "swagger-ui-bundle.js", "favicon-32x32.png"];

/// Returns the documentation as a web page.
#[utoipa::path(
    get,
    path = paths::DOCS,
    tag = "documentation",
    responses((status = 200, description = "The page", body = String, content_type = "text/html")),
)]
pub(super) async fn docs() -> Response {
    page_part(PAGE.into(), "text/html; charset=utf-8")
}

/// Returns a file of the documentation page.
#[utoipa::path(
    get,
    path = paths::DOCS_FILE,
    tag = "documentation",
    params(("file" = String, Path, description = "The file name")),
    responses(
        (status = 200, description = "The file. Scripts and style sheets are compressed \
            with gzip", content(
            (String = "text/css"), (String = "text/javascript"), (String = "image/png"),
            (String = "text/plain"))),
        NotFoundErrors,
    ),
)]
pub(super) async fn docs_file(
    file: Result<Path<String>, axum::extract::rejection::PathRejection>,
) -> Result<Response, ApiError> {
    let name = file.map(|Path(name)| name).unwrap_or_default();
    if name == "start.js" {
        return Ok(page_part(START.into(), "text/javascript; charset=utf-8"));
    }
    if name == "web-shop.md" {
        return Ok(page_part(RECIPE.into(), "text/plain; charset=utf-8"));
    }
    let served = match FILES.contains(&name.as_str()) {
        true => utoipa_swagger_ui::serve(&name, Arc::new(Config::from("/openapi.json"))),
        false => Ok(None),
    };
    let Ok(Some(file)) = served else {
        let detail = format!("The documentation has no file {name:?}.");
        return Err(ApiError::new(Code::NotFound, detail));
    };
    let mut response = page_part(file.bytes.into_owned(), &file.content_type);
    if file.gzpipped {
        response.headers_mut().insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
    }
    Ok(response)
}

/// Tells a coding assistant where to begin.
#[utoipa::path(
    get,
    path = paths::LLMS,
    tag = "documentation",
    responses((status = 200, description = "Markdown", body = String, content_type = "text/plain")),
)]
pub(super) async fn llms() -> Response {
    page_part(LLMS.into(), "text/plain; charset=utf-8")
}

fn page_part(bytes: Vec<u8>, content_type: &str) -> Response {
    let mut response = (StatusCode::OK, bytes).into_response();
    let headers = response.headers_mut();
    let fixed: [(HeaderName, &'static str); 4] = [
        (CONTENT_SECURITY_POLICY, CONTENT_POLICY),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (REFERRER_POLICY, "same-origin"),
        // Other versions of the program serve other files under the same names.
        (CACHE_CONTROL, "no-cache"),
    ];
    for (name, value) in fixed {
        headers.insert(name, HeaderValue::from_static(value));
    }
    if let Ok(content_type) = HeaderValue::from_str(content_type) {
        headers.insert(CONTENT_TYPE, content_type);
    }
    response
}
