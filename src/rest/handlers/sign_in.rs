//! `POST /v1/sign-in`, and the links that lead a device there.
//!
//! A link has the first secret of a token after its `#`, which no browser sends to a server. That
//! secret allows only this request, which replaces it. So a link in a chat, a photo or a browser's
//! history is worthless once a device has used it.

use axum::{extract::State, response::Response};
use http::{HeaderMap, HeaderValue, StatusCode, header::CACHE_CONTROL};
use pygmy_client::api::CreatedToken;
use pygmy_http::{
    endpoints::paths,
    problem::{ApiError, Code},
};
use pygmy_raft::proposal::Reply;
use pygmy_storage::model::{Command, Outcome, TokenChange, TokenHash, TokenRefusal};
use qrcode::{Color, EcLevel, QrCode};

use crate::{
    authentication::new_secret,
    errors,
    extract::{Params, parse_write},
    node_api::{Api, clients::find},
    openapi,
    render::{json_reply, with_write_headers},
    validation::Validator,
};

const HOST_BYTES_MAX: usize = 200;

/// Checks the `sign_in_url` of a new token. The pages are always at the root of their server.
pub(super) fn check_url(url: Option<&str>, validator: &mut Validator) {
    let is_valid = |url: &str| {
        let host = url.strip_prefix("https://").or(url.strip_prefix("http://")).unwrap_or_default();
        let host = host.strip_suffix('/').unwrap_or(host);
        (1..=HOST_BYTES_MAX).contains(&host.len())
            && host.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"._:[]-".contains(&byte))
    };
    let detail = "must be an address without a path, like https://stock.example";
    validator.check(url.is_none_or(is_valid), "/sign_in_url", detail);
}

/// Adds the link to the pages at a checked address, also as a QR code.
pub(super) fn add_link(token: &mut CreatedToken, url: &str) {
    let link = format!("{}/ui/#/sign-in?code={}", url.trim_end_matches('/'), token.secret);
    let code = QrCode::with_error_correction_level(&link, EcLevel::L);
    let code = code.expect("a QR code has room for ten such links");
    let digit = |color: &Color| color.select('1', '0');
    let squares = code.to_colors();
    token.qr_code =
        squares.chunks(code.width()).map(|row| row.iter().map(digit).collect()).collect();
    token.link = Some(link);
}

/// The reply with a secret, which nothing may store.
pub(super) fn secret_reply(reply: &Reply, status: StatusCode, token: &CreatedToken) -> Response {
    let mut response = json_reply(status, token);
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
    with_write_headers(reply, response)
}

/// `POST /v1/sign-in`
#[utoipa::path(
    post,
    path = paths::SIGN_IN,
    operation_id = "sign_in",
    tag = "tokens",
    summary = "Exchanges the secret of a link for the lasting secret of its token",
    description = "Send the secret of the link as the bearer token. It works once, so if this \
        reply is lost, revoke the token and create it again.",
    params(openapi::Write),
    responses(
        (status = 200, description = "The token with its secret", body = CreatedToken),
        openapi::WrongStateErrors,
        openapi::WriteErrors,
    ),
)]
pub(super) async fn sign_in(
    State(api): State<Api>,
    headers: HeaderMap,
    params: Params,
) -> Result<Response, ApiError> {
    let (name, link, timeout) = parse_write(|| {
        params.finish()?;
        let found = find(&api, &headers).filter(|(client, _)| client.sign_in);
        let found = found.and_then(|(client, hash)| client.name.clone().zip(hash));
        let no_link = || ApiError::new(Code::WrongState, TokenRefusal::NoLink(()).to_string());
        let (name, link) = found.ok_or_else(no_link)?;
        Ok((name, link, api.timeout(&headers)?))
    })?;
    let secret = new_secret();
    let change = TokenChange::SignIn { link, hash: TokenHash::of(&secret) };
    // Without a claim, because the replay of an earlier attempt would not have this secret.
    let reply = api.write_within(&headers, None, Command::ChangeToken(change), timeout).await?;
    Ok(match reply.applied.outcome {
        Outcome::TokenChanged(()) => {
            secret_reply(&reply, StatusCode::OK, &CreatedToken::new(name, secret))
        }
        _ => errors::refused(&reply),
    })
}
