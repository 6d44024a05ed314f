//! Writes the configuration of a machine with credentials, and starts its server: as a service of
//! the package, or in the foreground.

use std::{
    fs,
    os::unix::fs::PermissionsExt,
    path::{Path, PathBuf},
    time::Duration,
};

use pygmy_storage::disk::DirVolume;

use super::{
    config_file::{self, Draft},
    sources,
};
use crate::{
    api::MachineRole,
    cli::{
        CommandError, CommandOutput,
        args::MachineFlags,
        cluster::{serve, service},
        no, print,
    },
    client::{Bearer, Client, Timeouts, Trust},
    config::{FacadeConfig, NodeConfig},
    machine::{self, places::Place},
    partial_file::cannot,
};

const HEADER: &str = "\
# The server takes its certificates, its secrets and the addresses of the members from the
# directory in [credentials], and keeps them current.";
/// For one request while the server starts.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// A server that is being set up.
pub(super) struct Launch {
    role: MachineRole,
    pub(super) place: Place,
}

pub(super) fn failed(error: anyhow::Error) -> CommandError {
    no(format!("{error:#}"))
}

impl Launch {
    pub(super) fn new(
        role: MachineRole,
        flags: &MachineFlags,
        config: Option<PathBuf>,
        data: Option<PathBuf>,
    ) -> Result<Self, CommandError> {
        let directory = flags.dir.as_deref().filter(|directory| !directory.is_empty());
        let place = Place::choose(role, directory.map(Path::new));
        let mut place =
            place.ok_or_else(|| CommandError::usage("HOME is not set; name a --dir"))?;
        if place.service.is_some() && (config.is_some() || data.is_some()) {
            let mistake =
                "the service has fixed places; leave out --config and --data, or add --dir";
            return Err(CommandError::usage(mistake));
        }
        (place.config, place.data) = (config.unwrap_or(place.config), data.unwrap_or(place.data));
        Ok(Self { role, place })
    }

    /// Whether a configuration exists, other than the example of the package.
    pub(super) fn is_set_up(&self) -> bool {
        let shipped = self.place.service.and_then(|service| fs::read(service.shipped).ok());
        self.place.config.exists()
            && (shipped.is_none() || fs::read(&self.place.config).ok() != shipped)
    }

    pub(super) fn already_set_up(&self) -> CommandError {
        let Place { config, credentials, data, .. } = &self.place;
        let mut files = format!("{} and {}", config.display(), credentials.directory().display());
        if self.role == MachineRole::Member {
            files = format!("{}, {files}", data.display());
        }
        no(format!(
            "this machine is set up already; `{}` starts it. To begin again, stop it and move \
             {files} away",
            self.start_command()
        ))
    }

    pub(super) fn check_data(&self) -> Result<(), CommandError> {
        match self.role == MachineRole::Member && DirVolume::has_data(&self.place.data) {
            false => Ok(()),
            true => Err(no(format!(
                "cannot use {}: it has the data of a node; move it away",
                self.place.data.display()
            ))),
        }
    }

    pub(super) fn create_credentials(&self) -> Result<(), CommandError> {
        let home = self.place.service.map(|service| Path::new(service.home));
        self.place.credentials.create(home).map_err(failed)
    }

    pub(super) fn write_config(&self, draft: &Draft) -> Result<(), CommandError> {
        let (file, text) = (&self.place.config, draft.text(HEADER));
        let partial = match self.role {
            MachineRole::Member => config_file::prepare(file, &text, NodeConfig::load)?.0,
            _ => config_file::prepare(file, &text, FacadeConfig::load)?.0,
        };
        // It has no secret, and a service reads it as another user.
        let mode = fs::Permissions::from_mode(0o644);
        let readable = partial.out.set_permissions(mode.clone());
        readable.map_err(|error| cannot("write", file, &error))?;
        let authority = self.authority();
        if self.place.service.is_some() {
            let pem = self.place.credentials.read(machine::AUTHORITY).map_err(failed)?;
            let written = fs::write(&authority, pem + "\n")
                .and_then(|()| fs::set_permissions(&authority, mode));
            written.map_err(|error| cannot("write", &authority, &error))?;
        }
        Ok(partial.commit()?)
    }

    /// The certificate of the authority, for clients. Only a service can read its own credentials.
    pub(super) fn authority(&self) -> PathBuf {
        match self.place.service {
            Some(_) => self.place.config.with_file_name("cluster-ca.pem"),
            None => self.place.credentials.path(machine::AUTHORITY),
        }
    }

    pub(super) fn stays_learner(&self) -> bool {
        let config = NodeConfig::load(&sources(&self.place.config));
        config.is_ok_and(|config| config.cluster.learner)
    }

    /// A client of this machine's server.
    pub(super) fn client(&self) -> Result<Client, CommandError> {
        let credentials = &self.place.credentials;
        let read = || {
            let trust = Trust::from_pem(credentials.read(machine::AUTHORITY)?.as_bytes())?;
            Ok((credentials.facts()?.api, trust, Bearer::new(&credentials.read(machine::TOKEN)?)))
        };
        let (api, trust, token) = read().map_err(failed)?;
        let timeouts = Timeouts::within(REQUEST_TIMEOUT);
        Ok(Client::with_trust(&format!("https://{api}"), timeouts, trust)?.with_token(token))
    }

    fn start_command(&self) -> String {
        let verb = if self.role == MachineRole::Member { "serve" } else { "facade" };
        match self.place.service {
            Some(service) => service.start_command(),
            None => format!("pygmy {verb} --config {}", self.place.config.display()),
        }
    }

    /// Stops the service, if the package runs the server.
    pub(super) async fn stop_service(&self) -> Result<(), CommandError> {
        let Some(service) = self.place.service else { return Ok(()) };
        service::systemctl(&["stop", service.unit]).await.map_err(no)
    }

    /// Starts the server, unless it runs. `ready` waits until it works, and returns the text for
    /// the operator.
    pub(super) async fn start(
        &self,
        no_start: bool,
        ready: impl Future<Output = Result<String, CommandError>>,
    ) -> Result<CommandOutput, CommandError> {
        let written =
            format!("wrote {}; `{}` starts it", self.place.config.display(), self.start_command());
        if no_start {
            return Ok(CommandOutput::ok(written));
        }
        if let Some(service) = self.place.service {
            return service::start_until(service, ready).await.map(CommandOutput::ok);
        }
        if self.role == MachineRole::Member && DirVolume::is_locked(&self.place.data) {
            return ready.await.map(CommandOutput::ok);
        }
        let announce = async {
            match ready.await {
                Ok(text) => drop(print(&format!("\n{text}\n({written} again)\n"))),
                Err(error) => tracing::error!("{}", error.message),
            }
            std::future::pending().await
        };
        tokio::select! {
            ended = serve::run_machine(self.role, &self.place.config) => ended,
            never = announce => never,
        }
    }
}
