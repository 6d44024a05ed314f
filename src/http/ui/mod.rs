//! `/ui/`: the web pages, served from the files in this directory, which are part of the program.
//!
//! The pages are ES modules without a build step, and use the public REST API only. `main.js` has
//! their route table. A facade serves them itself, so that they load while all nodes are down.

use std::{
    hash::{DefaultHasher, Hash, Hasher},
    sync::OnceLock,
};

use axum::{
    body::Bytes,
    response::{IntoResponse, Response},
};
use http::{
    HeaderMap, HeaderValue, StatusCode,
    header::{
        CACHE_CONTROL, CONTENT_ENCODING, CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG,
        IF_NONE_MATCH, REFERRER_POLICY, VARY, X_CONTENT_TYPE_OPTIONS,
    },
};

use crate::{
    event_stream::takes_gzip,
    gzip,
    problem::{ApiError, Code},
};

/// Allows files of this server only. With Trusted Types and no policy, the browser refuses to parse
/// any string as markup.
const CONTENT_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; \
                              img-src 'self'; connect-src 'self'; base-uri 'none'; \
                              form-action 'none'; frame-ancestors 'none'; \
                              require-trusted-types-for 'script'; trusted-types 'none'";

struct File {
    name: &'static str,
    text: &'static str,
    /// The `ETag` and the compressed text, computed for the first request.
    prepared: OnceLock<(String, Bytes)>,
}

macro_rules! files {
    ($($name:literal),* $(,)?) => {
        [$(File { name: $name, text: include_str!($name), prepared: OnceLock::new() }),*]
    };
}

static FILES: [File; 79] = files![
    "index.html",
    "icon.svg",
    "style.css",
    "main.js",
    "api.js",
    "chart.js",
    "dialog.js",
    "dom.js",
    "format.js",
    "live.js",
    "write.js",
    "refusal.js",
    "token.js",
    "sign-in.js",
    "doubled.js",
    "download.js",
    "calendar.js",
    "listing.js",
    "search.js",
    "scanner.js",
    "scan-keys.js",
    "catalog.js",
    "shop.js",
    "item.js",
    "availability.js",
    "item-actions.js",
    "item-locations.js",
    "locations.js",
    "pickup.js",
    "refill.js",
    "reservations.js",
    "reservation-list.js",
    "order-units.js",
    "orders.js",
    "order-search.js",
    "order.js",
    "order-timeline.js",
    "order-actions.js",
    "order-form.js",
    "order-swap.js",
    "new-order.js",
    "sales.js",
    "sales-report.js",
    "today.js",
    "source.js",
    "stock.js",
    "stock-actions.js",
    "sheet.js",
    "sheet-draft.js",
    "sheet-place.js",
    "sheet-questions.js",
    "sheet-report.js",
    "sheet-steps.js",
    "papers.js",
    "release.js",
    "codes.js",
    "channels.js",
    "file-choice.js",
    "files.js",
    "import.js",
    "export.js",
    "cluster.js",
    "cluster-map.js",
    "numbers.js",
    "devices.js",
    "losses.js",
    "order-effect.js",
    "order-name.js",
    "outage.js",
    "period.js",
    "pick-list.js",
    "plain-words.js",
    "reasons.js",
    "sheet-entry.js",
    "sheet-kinds.js",
    "sheet-requests.js",
    "sheet-start.js",
    "sheet-warnings.js",
    "write-off-undo.js",
];

/// The reply to a `GET` of `/ui` or a path below it.
pub fn answer(path: &str, headers: &HeaderMap) -> Response {
    let name = match path {
        "/ui" | "/ui/" => Some("index.html"),
        _ => path.strip_prefix("/ui/"),
    };
    let Some(file) = FILES.iter().find(|file| Some(file.name) == name) else {
        let detail = format!("The path {path} does not exist.");
        return ApiError::new(Code::NotFound, detail).into_response();
    };
    let (tag, packed) = file.prepared.get_or_init(|| {
        let mut hasher = DefaultHasher::new();
        file.text.hash(&mut hasher);
        (format!("W/\"{:x}\"", hasher.finish()), gzip::pack(file.text.as_bytes()))
    });
    let mut response = if headers.get(IF_NONE_MATCH).is_some_and(|known| known == tag) {
        StatusCode::NOT_MODIFIED.into_response()
    } else if takes_gzip(headers) {
        ([(CONTENT_ENCODING, "gzip")], packed.clone()).into_response()
    } else {
        file.text.into_response()
    };
    for (name, value) in [
        (CONTENT_TYPE, content_type(file.name)),
        (CONTENT_SECURITY_POLICY, CONTENT_POLICY),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
        (REFERRER_POLICY, "same-origin"),
        (VARY, "accept-encoding"),
        // Other versions of the program serve other files under the same names.
        (CACHE_CONTROL, "no-cache"),
    ] {
        response.headers_mut().insert(name, HeaderValue::from_static(value));
    }
    ([(ETAG, tag.as_str())], response).into_response()
}

fn content_type(name: &str) -> &'static str {
    match name.rsplit('.').next() {
        Some("html") => "text/html; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("svg") => "image/svg+xml",
        _ => "text/javascript; charset=utf-8",
    }
}

#[cfg(test)]
mod tests {
    use http::header::ACCEPT_ENCODING;

    use super::*;

    #[test]
    fn every_file_of_the_directory_is_served() {
        let directory = concat!(env!("CARGO_MANIFEST_DIR"), "/ui");
        for entry in std::fs::read_dir(directory).unwrap() {
            let name = entry.unwrap().file_name().into_string().unwrap();
            let status = answer(&format!("/ui/{name}"), &HeaderMap::new()).status();
            assert_eq!(status, if name == "mod.rs" { 404 } else { 200 }, "{name}");
        }
    }

    #[test]
    fn file_is_compressed_and_revalidated() {
        let plain = answer("/ui/", &HeaderMap::new());
        assert!(!plain.headers().contains_key(CONTENT_ENCODING));
        let gzip = HeaderMap::from_iter([(ACCEPT_ENCODING, HeaderValue::from_static("gzip"))]);
        assert_eq!(answer("/ui/", &gzip).headers()[CONTENT_ENCODING], "gzip");
        let known = HeaderMap::from_iter([(IF_NONE_MATCH, plain.headers()[ETAG].clone())]);
        assert_eq!(answer("/ui", &known).status(), 304);
        assert_eq!(answer("/ui/main.js", &known).status(), 200);
    }
}
