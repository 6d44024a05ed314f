//! The keys for TLS in `[api]`, `[peer]` and `[facade]`.

use std::path::PathBuf;

use super::{
    TlsFiles,
    document::{Document, Value},
    reader::{Reader, Setting},
};

impl Reader<'_> {
    /// The path of a file. An empty string means none.
    pub(super) fn file_if_given(&mut self, key: &'static str) -> Option<Setting<PathBuf>> {
        let entry = self.take(key)?;
        let reason = match entry.value {
            Value::Text(text) | Value::Raw(text) if text.is_empty() => return None,
            // Messages show the path, so it must not be a private key.
            Value::Text(text) | Value::Raw(text) if text.contains("-----BEGIN") => {
                "must be the path of a file, not its content".to_owned()
            }
            Value::Text(text) | Value::Raw(text) => {
                return Some(Setting { value: text.into(), origin: entry.origin });
            }
            other => format!("must be a string in quotes, not {}", other.type_name()),
        };
        self.refuse(&entry.origin, key, reason);
        None
    }

    /// Files of which all or none must be given.
    fn files<const N: usize>(&mut self, keys: [&'static str; N]) -> Option<[PathBuf; N]> {
        let files = keys.map(|key| self.file_if_given(key));
        let origin = &files.iter().flatten().next()?.origin;
        for (key, _) in keys.iter().zip(&files).filter(|(_, file)| file.is_none()) {
            self.refuse(origin, key, format!("is missing; TLS needs {}", keys.join(" and ")));
        }
        files.into_iter().flatten().map(|file| file.value).collect::<Vec<_>>().try_into().ok()
    }

    pub(super) fn listener_tls(&mut self) -> Option<TlsFiles> {
        let files = self.files(["tls_cert_file", "tls_key_file"]);
        self.maybe_optional(
            files.map(|[cert, key]| TlsFiles::listener(self.section(), &cert, &key)),
        )
    }

    pub(super) fn member_tls(&mut self) -> Option<TlsFiles> {
        let files = self.files(["tls_cert_file", "tls_key_file", "tls_ca_file"]);
        self.maybe_optional(files.map(|[cert, key, ca]| TlsFiles::member(&cert, &key, &ca)))
    }

    fn maybe_optional(&mut self, files: Option<TlsFiles>) -> Option<TlsFiles> {
        let is_optional = self.switch("tls_optional", false).value;
        let mut files = files?;
        files.set_optional(is_optional);
        Some(files)
    }

    pub(super) fn nodes_tls(&mut self) -> Option<TlsFiles> {
        self.file_if_given("nodes_ca_file").map(|ca| TlsFiles::nodes(&ca.value))
    }
}

impl Document {
    /// Reports the problems with the content of the files.
    pub(super) fn check_tls(&mut self, all: [&Option<TlsFiles>; 2]) {
        for error in all.into_iter().flatten().filter_map(|files| files.load().err()) {
            self.problems.push((self.base.clone(), error.to_string()));
        }
    }
}
