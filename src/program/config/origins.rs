//! `allowed_origins` and `allowed_hosts`, keys of `[api]` and `[facade]`.

use super::reader::Reader;

/// Maximum number of allowed origins.
const ORIGINS_MAX: usize = 64;

/// Maximum number of allowed host names.
const HOSTS_MAX: usize = 64;

impl Reader<'_> {
    /// Reads `allowed_origins`; the default is none.
    pub(super) fn allowed_origins(&mut self) -> Vec<String> {
        const KEY: &str = "allowed_origins";
        let Some(texts) = self.texts_if_given(KEY) else { return Vec::new() };
        for text in &texts.value {
            if let Err(reason) = check(&text.value) {
                self.refuse(&text.origin, KEY, format!("{:?} {reason}", text.value));
            }
        }
        if texts.value.len() > ORIGINS_MAX {
            let what = format!("must be at most {ORIGINS_MAX}, not {}", texts.value.len());
            self.refuse(&texts.origin, KEY, what);
        }
        texts.value.into_iter().map(|text| text.value).collect()
    }

    /// Reads `allowed_hosts`; the default is none.
    pub(super) fn allowed_hosts(&mut self) -> Vec<String> {
        const KEY: &str = "allowed_hosts";
        let Some(texts) = self.texts_if_given(KEY) else { return Vec::new() };
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-._".contains(&byte);
        for text in &texts.value {
            if text.value.is_empty() || !text.value.bytes().all(is_plain) {
                let what = format!(
                    "{:?} is not a host name such as \"pygmy.internal\"; write each name in full, \
                     without scheme and port",
                    text.value
                );
                self.refuse(&text.origin, KEY, what);
            }
        }
        if texts.value.len() > HOSTS_MAX {
            let what = format!("must be at most {HOSTS_MAX}, not {}", texts.value.len());
            self.refuse(&texts.origin, KEY, what);
        }
        texts.value.into_iter().map(|text| text.value).collect()
    }
}

/// Refuses a value that no browser sends in an `Origin` header, because it would never match.
fn check(origin: &str) -> Result<(), String> {
    let example = "is not an origin such as \"https://shop.example\" or \"http://10.0.0.7:3000\"";
    let wrong = || Err(example.to_owned());
    let Some((scheme, host)) = origin.split_once("://") else { return wrong() };
    let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"+-.".contains(&byte);
    let is_host = |byte: u8| byte.is_ascii_alphanumeric() || b"-._:[]".contains(&byte);
    if scheme.is_empty() || !scheme.bytes().all(plain) || host.is_empty() {
        return wrong();
    }
    let bare = origin.trim_end_matches('/');
    if bare != origin && check(bare).is_ok() {
        return Err(format!("is not an origin; write \"{bare}\""));
    }
    if !host.bytes().all(is_host) {
        return wrong();
    }
    let usual = [("http", ":80"), ("https", ":443")].into_iter().find(|(name, _)| *name == scheme);
    let bare = usual.and_then(|(_, port)| origin.strip_suffix(port)).unwrap_or(origin);
    let written = bare.to_ascii_lowercase();
    match written == origin {
        true => Ok(()),
        false => Err(format!("is not how browsers write it; write \"{written}\"")),
    }
}
