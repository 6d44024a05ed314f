//! The site of a member in the configuration of Debian's Caddy, beside any other sites.

use std::{
    collections::BTreeSet,
    fs::{self, Permissions},
    io::{self, Write},
    os::unix::fs::PermissionsExt,
    path::Path,
};

use crate::{
    cli::{CommandError, cluster::service::systemctl, no},
    partial_file::{Partial, cannot},
};

const CADDYFILE: &str = "/etc/caddy/Caddyfile";
const SITE_FILE: &str = "/etc/caddy/pygmy.caddy";
/// A copy, because Caddy cannot read the credentials of the member.
const AUTHORITY_FILE: &str = "/etc/caddy/pygmy-ca.pem";

/// The names in the site, which are on the line after its header.
pub(super) fn names() -> BTreeSet<String> {
    let site = fs::read_to_string(SITE_FILE).unwrap_or_default();
    let line = site.lines().nth(1).unwrap_or_default().trim_end_matches('{');
    line.split([',', ' ']).filter(|name| !name.is_empty()).map(str::to_owned).collect()
}

/// Makes Caddy pass the requests for these names to the member at `api`. If Caddy refuses the site,
/// its file is put back, because Caddy would not start again with it.
pub(super) async fn serve(
    names: &BTreeSet<String>,
    api: &str,
    authority: &str,
) -> Result<(), CommandError> {
    let caddyfile = fs::read_to_string(CADDYFILE).map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => no(format!(
            "{CADDYFILE} is missing; run `apt-get install caddy`, and repeat this command"
        )),
        _ => cannot("read", Path::new(CADDYFILE), &error).into(),
    })?;
    let old_site = fs::read_to_string(SITE_FILE).unwrap_or_default();
    write(AUTHORITY_FILE, &format!("{authority}\n"))?;
    write(SITE_FILE, &site(names, api))?;
    let import = format!("import {SITE_FILE}");
    if !caddyfile.lines().any(|line| line.trim() == import) {
        // In place, so that a link, the owner and the mode of the operator's file stay.
        let opened = fs::File::options().append(true).open(CADDYFILE);
        let appended = opened.and_then(|mut file| write!(file, "\n{import}\n"));
        appended.map_err(|error| cannot("write", Path::new(CADDYFILE), &error))?;
    }
    if let Err(error) = systemctl(&["reload-or-restart", "caddy"]).await {
        write(SITE_FILE, if old_site.is_empty() { HEADER } else { &old_site })?;
        return Err(no(format!(
            "Caddy has refused the site, and keeps its former ones: {error}\n`journalctl -u caddy` \
             says why; another program may use port 443, or {CADDYFILE} may have the name already"
        )));
    }
    Ok(())
}

const HEADER: &str = "# `pygmy cluster publish` replaces this file.\n";

fn site(names: &BTreeSet<String>, api: &str) -> String {
    if names.is_empty() {
        return HEADER.to_owned();
    }
    let names = Vec::from_iter(names.iter().map(String::as_str)).join(", ");
    format!(
        "{HEADER}{names} {{
	reverse_proxy https://{api} {{
		transport http {{
			tls_trusted_ca_certs {AUTHORITY_FILE}
			# Shorter than the 60 s after which Pygmy closes an idle connection.
			keepalive 30s
		}}
	}}
}}
"
    )
}

/// Replaces a file that the user of Caddy reads.
fn write(file: &str, text: &str) -> Result<(), CommandError> {
    let file = Path::new(file);
    let mut partial = Partial::create(file, "site")?;
    let written = partial.out.write_all(text.as_bytes());
    let written = written.and_then(|()| partial.out.set_permissions(Permissions::from_mode(0o644)));
    written.map_err(|error| cannot("write", file, &error))?;
    Ok(partial.commit()?)
}
