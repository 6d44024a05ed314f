//! `pygmy cluster update`: replaces the addresses in a configuration file, and keeps its comments.

use std::{cmp::Reverse, fs};

use pygmy_storage::disk::DirVolume;
use toml::de::{DeTable, DeValue};

use super::{
    addresses,
    config_file::{listen_address, prepare},
    launch, sources, written,
};
use crate::{
    cli::{
        CommandError, CommandOutput,
        args::{StartMember, UpdateMember},
        cluster::{serve, service},
        no,
    },
    config::NodeConfig,
    machine::{Facts, places::Service},
    ownership::has_files_of_root,
    partial_file::cannot,
};

pub(super) async fn update(args: UpdateMember) -> Result<CommandOutput, CommandError> {
    // The old file is not checked: its certificate may already be that of the new address.
    let name = sources(&args.config).node_name()?;
    let unreadable = |error| cannot("read", &args.config, &error);
    let file = args.config.canonicalize().map_err(unreadable)?;
    let text = fs::read_to_string(&file).map_err(unreadable)?;
    let text = with_addresses(&text, &name, &args.start).ok_or_else(|| {
        CommandError::usage(format!(
            "cannot update {}: [[cluster.members]] has no addresses of the node {name:?}; name \
             the file of a member",
            file.display()
        ))
    })?;
    let credentials = sources(&file).credentials();
    if let Some(credentials) = &credentials {
        let new = [&args.start.api, &args.start.peer].into_iter().flatten();
        let certify = || {
            let mut facts = credentials.facts()?;
            facts.hosts = addresses::hosts(new, &facts.hosts);
            credentials.issue_own(&facts)?;
            credentials.set_facts(&facts)
        };
        certify().map_err(launch::failed)?;
    }
    let (partial, config) = prepare(&file, &text, NodeConfig::load)?;
    let data = &config.node.data_dir;
    if !DirVolume::has_data(data) {
        return Err(no(format!(
            "cannot update {name}: {} has no data; move its data directory there, or use `pygmy \
             cluster replace` if it is lost",
            data.display()
        )));
    }
    if !args.start.no_start && DirVolume::is_locked(data) {
        return Err(no(format!("cannot update {name}: it is running; stop it first")));
    }
    partial.keep_owner()?;
    let kept = fs::metadata(&file).and_then(|old| partial.out.set_permissions(old.permissions()));
    kept.map_err(|error| cannot("write", &file, &error))?;
    partial.commit()?;
    if let Some(credentials) = &credentials {
        let api = config.member().api.clone();
        let moved =
            credentials.facts().and_then(|old| credentials.set_facts(&Facts { api, ..old }));
        moved.map_err(launch::failed)?;
    }
    if args.start.no_start {
        return Ok(CommandOutput::ok(written(&args.config)));
    }
    // The service cannot take the place of a node that root has been running.
    if let Some(service) = Service::of_node(&file).filter(|_| !has_files_of_root(data)) {
        service::start(service).await?;
        let text = format!("wrote {}, and started the service {}", file.display(), service.unit);
        return Ok(CommandOutput::ok(text));
    }
    serve::log_to(&config.log)?;
    tracing::info!("{} again", written(&args.config));
    serve::run_file(config, &args.config).await
}

fn with_addresses(text: &str, name: &str, new: &StartMember) -> Option<String> {
    let root = DeValue::Table(DeTable::parse(text).ok()?.into_inner());
    let members = root.get("cluster")?.get_ref().get("members")?.get_ref().as_array()?;
    let is_own = |entry: &&DeValue<'_>| {
        entry.get("name").is_some_and(|found| found.get_ref().as_str() == Some(name))
    };
    let own = members.iter().map(|entry| entry.get_ref()).find(is_own)?;
    let mut edits = Vec::new();
    for (key, address) in [("api", &new.api), ("peer", &new.peer)] {
        let Some(address) = address else { continue };
        edits.push((own.get(key)?.span(), address.clone()));
        // It is missing if the environment sets it.
        if let Some(old) = root.get(key).and_then(|section| section.get_ref().get("listen")) {
            let listen = match old.get_ref().as_str()?.rsplit_once(':') {
                Some((any @ ("0.0.0.0" | "[::]"), _)) => {
                    format!("{any}:{}", address.rsplit_once(':')?.1)
                }
                Some(_) | None => listen_address(address),
            };
            edits.push((old.span(), listen));
        }
    }
    edits.sort_by_key(|(span, _)| Reverse(span.start));
    let mut text = text.to_owned();
    for (span, address) in edits {
        text.replace_range(span, &format!("\"{address}\""));
    }
    Some(text)
}
