//! Where a machine has its files: in a directory of the user, or with the services of the package.

use std::{
    env,
    path::{self, Path, PathBuf},
};

use super::{Credentials, Facts};
use crate::{api::MachineRole, ownership::Owner};

/// The variable that names another directory.
pub(crate) const VARIABLE: &str = "PYGMY_DIR";
/// It exists while systemd runs; see sd_booted(3).
const SYSTEMD: &str = "/run/systemd/system";

/// The files of the node or the facade of this machine.
#[derive(Debug, Clone)]
pub(crate) struct Place {
    pub(crate) config: PathBuf,
    pub(crate) credentials: Credentials,
    /// The data directory of a node.
    pub(crate) data: PathBuf,
    /// `None` unless the package runs the server.
    pub(crate) service: Option<Service>,
}

/// A service of the Debian package; see config/debian.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Service {
    pub(crate) unit: &'static str,
    /// The directory of its state. It belongs to the user of the service.
    pub(crate) home: &'static str,
    /// The package's example of its configuration.
    pub(crate) shipped: &'static str,
}

impl Service {
    /// The service that runs the node of a configuration file, which need not exist yet. A
    /// container may have the package and no systemd.
    pub(crate) fn of_node(file: &Path) -> Option<Self> {
        let resolved = |file: &Path| {
            let missing = || {
                let file = path::absolute(file).ok()?;
                Some(file.parent()?.canonicalize().ok()?.join(file.file_name()?))
            };
            file.canonicalize().ok().or_else(missing)
        };
        let place = Place::of_service(MachineRole::Member);
        let is_its_file = resolved(file)? == resolved(&place.config)?;
        place.service.filter(|service| {
            is_its_file && Path::new(service.shipped).exists() && Path::new(SYSTEMD).is_dir()
        })
    }

    /// Its user, if root must give files to that user.
    pub(crate) fn owner(self) -> Option<Owner> {
        Owner::foreign(Path::new(self.home))
    }

    pub(crate) fn start_command(self) -> String {
        format!("systemctl enable --now {}", self.unit)
    }
}

impl Place {
    /// The place for a new server. Root uses that of the package, if it is installed.
    pub(crate) fn choose(role: MachineRole, named: Option<&Path>) -> Option<Self> {
        let packaged = Self::of_service(role);
        let is_installed = packaged.service.is_some_and(|s| Path::new(s.shipped).exists());
        match named {
            Some(directory) => Some(Self::within(directory, role)),
            None if is_installed && rustix::process::geteuid().is_root() => Some(packaged),
            None => Some(Self::within(&user_directory()?, role)),
        }
    }

    /// The server of this machine whose credentials the user can read; a node before a facade.
    pub(crate) fn find() -> Option<(Credentials, Facts)> {
        let roles = [MachineRole::Member, MachineRole::Facade];
        let named = env::var_os(VARIABLE).filter(|directory| !directory.is_empty());
        let services = roles.iter().filter(|_| named.is_none()).map(|role| Self::of_service(*role));
        let directory = named.as_ref().map(PathBuf::from).or_else(user_directory);
        let own = directory.iter().flat_map(|dir| roles.map(|role| Self::within(dir, role)));
        own.chain(services).find_map(|place| {
            let facts = place.credentials.facts().ok()?;
            Some((place.credentials, facts))
        })
    }

    fn within(directory: &Path, role: MachineRole) -> Self {
        let stem = if role == MachineRole::Member { "node" } else { "facade" };
        Self {
            config: directory.join(format!("{stem}.toml")),
            credentials: Credentials::at(directory.join(format!("{stem}-credentials"))),
            data: directory.join("data"),
            service: None,
        }
    }

    pub(crate) fn of_service(role: MachineRole) -> Self {
        let (unit, home, config, shipped) = match role {
            MachineRole::Member => (
                "pygmy-node",
                "/var/lib/pygmy",
                "/etc/pygmy/node.toml",
                "/usr/share/pygmy/node.toml",
            ),
            _ => (
                "pygmy-facade",
                "/var/lib/pygmy-facade",
                "/etc/pygmy/facade.toml",
                "/usr/share/pygmy/facade.toml",
            ),
        };
        let service = Some(Service { unit, home, shipped });
        Self { config: config.into(), service, ..Self::within(Path::new(home), role) }
    }
}

/// By the XDG Base Directory Specification.
fn user_directory() -> Option<PathBuf> {
    let state = env::var_os("XDG_STATE_HOME").map(PathBuf::from).filter(|path| path.is_absolute());
    Some(state.or_else(|| Some(env::home_dir()?.join(".local/state")))?.join("pygmy"))
}
