//! Leaves the servers of a packaged machine to systemd: advises and starts their services, and
//! keeps root from serving in their place.

use std::{
    path::{self, Path},
    time::Duration,
};

use pygmy_storage::disk::DirVolume;
use tokio::process::Command;

use crate::{
    api::MachineRole,
    cli::{CommandError, no},
    machine::places::{Place, Service},
    ownership::{Owner, has_files_of_root},
};

/// Between two checks that a service still runs.
const POLL_INTERVAL: Duration = Duration::from_millis(250);

/// The command that starts the node of a configuration file.
pub(in crate::cli) fn start_command(file: &Path) -> String {
    match Service::of_node(file) {
        Some(service) => service.start_command(),
        None => format!("pygmy serve --config {}", file.display()),
    }
}

/// Refuses to let root serve in the data directory of the service, which could not open root's new
/// files there and in the archive.
///
/// Any other directory only gets a warning, because root in a container often has a volume of
/// another owner. So does a directory in which root has been serving.
pub(super) fn check_user(file: Option<&Path>, data: &Path) -> Result<(), CommandError> {
    let data = data.canonicalize().or_else(|_| path::absolute(data));
    let Some((owner, data)) = data.ok().and_then(|data| Some((Owner::foreign(&data)?, data)))
    else {
        return Ok(());
    };
    let place = Place::of_service(MachineRole::Member);
    let is_default = data == place.data.canonicalize().unwrap_or(place.data);
    let service = if is_default { Some(&*place.config) } else { file }.and_then(Service::of_node);
    let service = service.filter(|service| service.owner().is_some_and(|o| o.user == owner.user));
    if let Some(service) = service.filter(|_| !has_files_of_root(&data)) {
        return Err(CommandError::usage(format!(
            "cannot serve as root in {}: it belongs to the service {}, which could not open the \
             new files; run `{}`",
            data.display(),
            service.unit,
            service.start_command()
        )));
    }
    tracing::warn!(
        data = %data.display(),
        user_id = owner.user,
        "serving as root in a directory of another user, who cannot open the new files"
    );
    Ok(())
}

/// What a service needs instead, if a message advises the flag `--join`.
pub(super) fn join_advice(message: &str, file: &str) -> Option<String> {
    message.contains("`--join`").then(|| {
        format!(
            "A service needs `join = true` in [cluster] of {file} in place of the flag, unless the \
             cluster is from `pygmy cluster init`."
        )
    })
}

/// Adds to the error of a node what the operator of its service must do differently.
pub(super) fn advise(file: Option<&Path>, data: &Path, mut error: CommandError) -> CommandError {
    let Some(file) = file.filter(|file| Service::of_node(file).is_some()) else { return error };
    if let Some(advice) = join_advice(&error.message, &file.to_string_lossy()) {
        error.message += &format!(". {advice}");
    } else if error.message.contains("Permission denied") && has_files_of_root(data) {
        error.message += &format!(
            ". Root has files there; run `chown -R pygmy: {}`, and the same for the archive",
            data.display()
        );
    }
    error
}

/// Separates the cause of a failed start from the advice.
pub(super) const FILES_WRITTEN: &str = "\nThe files are written.";

/// Enables a service, and waits for its start.
pub(super) async fn start(Service { unit, .. }: Service) -> Result<(), CommandError> {
    systemctl(&["enable", "--now", unit]).await.map_err(|error| {
        no(format!(
            "{error}{FILES_WRITTEN} Read `journalctl -u {unit}`, and start the service yourself"
        ))
    })
}

/// Starts a service, and then waits for `ready` while the service runs.
pub(super) async fn start_until<T>(
    service: Service,
    ready: impl Future<Output = Result<T, CommandError>>,
) -> Result<T, CommandError> {
    start(service).await?;
    let unit = service.unit;
    let stopped = async {
        while systemctl(&["is-active", "--quiet", unit]).await.is_ok() {
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        no(format!("the service {unit} has stopped; `journalctl -u {unit}` shows why"))
    };
    tokio::select! {
        biased;
        error = stopped => Err(error),
        result = ready => result,
    }
}

/// Disables a service that has stored nothing, and removes its file, which would only refuse the
/// corrected command. Returns whether it has.
pub(super) async fn withdraw(service: Service, file: &Path, data: &Path) -> bool {
    !DirVolume::has_data(data)
        && systemctl(&["disable", "--now", service.unit]).await.is_ok()
        && std::fs::remove_file(file).is_ok()
}

pub(super) async fn systemctl(arguments: &[&str]) -> Result<(), String> {
    let output = Command::new("systemctl").args(arguments).output().await;
    let output = output.map_err(|error| format!("cannot run systemctl: {error}"))?;
    let error = String::from_utf8_lossy(&output.stderr).trim().to_owned();
    output.status.success().then_some(()).ok_or(error)
}
