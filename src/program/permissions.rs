//! Explains why the system has denied the access to a file.

use std::{fs, io, os::unix::fs::MetadataExt, path::Path};

use rustix::process::geteuid;

/// The text of an error at `path`. After a denial, it names the owner of what is in the way, with
/// numeric ids, because NFS compares those and not the names of users.
pub(crate) fn explain(path: &Path, error: &io::Error) -> String {
    let obstacle = || path.ancestors().find_map(|at| Some((at, fs::metadata(at).ok()?)));
    let is_denial = error.kind() == io::ErrorKind::PermissionDenied;
    let Some((at, found)) = is_denial.then(obstacle).flatten() else { return error.to_string() };
    let (owner, mode, user) = (found.uid(), found.mode() & 0o7777, geteuid());
    let mut text = format!(
        "{error}; {} belongs to user id {owner} and has the mode {mode:04o}, and this process has \
         user id {}",
        at.display(),
        user.as_raw()
    );
    if user.is_root() {
        text += ". NFS takes root for an anonymous user, so run the command as the owner, or \
                 export the directory with no_root_squash";
    }
    text
}
