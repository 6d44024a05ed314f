//! Restores a backup into a cluster of `pygmy up`: one node gets the data, and the others join it.

use std::fs;

use super::{process::Process, profile::Directory};
use crate::cli::{
    CommandError, CommandOutput,
    args::{Local, Own, PROFILES, Restore},
    check,
    cluster::serve,
    no,
};

/// `pygmy restore`. The nodes of `pygmy up` run in the directory of their cluster, so their data
/// must go there, and not below the working directory of this command.
pub(in crate::cli) async fn restore(args: Restore) -> Result<CommandOutput, CommandError> {
    let Some(node) = local_node(&args).filter(|_| !args.dry_run) else {
        return check::restore::restore(args, false).await;
    };
    let (local, json) = (Local { dir: Some(node.root.clone()), make: false }, args.json);
    let _lock = local.directory().lock()?;
    let mut output = restore_node(&local, &node, args).await?;
    if !json {
        output.text += &format!("\nNext: {}", local.command("up", ""));
        if node.profile != PROFILES[0] {
            output.text += &format!(" --profile {}", node.profile);
        }
    }
    Ok(output)
}

/// The node that `--config` names, unless the user has chosen another data directory for it.
fn local_node(args: &Restore) -> Option<Process> {
    let file = args.own.config.as_ref().filter(|_| args.own.data.is_none())?.canonicalize().ok()?;
    let all = Directory(file.ancestors().nth(3)?.to_owned()).all().ok()?;
    let node = all.into_iter().find(|node| node.root.join(node.config()) == file)?;
    let own = Own { config: Some(file), ..Own::default() };
    let data = serve::node_config(own, serve::sources(&args.set)).ok()?.node.data_dir;
    (data.is_relative() && node.data_dir()? == data).then_some(node)
}

/// Gives a node the data, and makes the others join it at their next start.
pub(super) async fn restore_node(
    local: &Local,
    node: &Process,
    mut args: Restore,
) -> Result<CommandOutput, CommandError> {
    let data = |process: &Process| Some(process.root.join(process.data_dir()?));
    let has_data = |process| data(process).and_then(|path| fs::read_dir(path).ok()?.next());
    let directory = Directory(node.root.clone());
    let mut others = directory.processes(node.profile)?;
    others.retain(|other| !other.is_facade() && other.name != node.name);
    // They would go on as the old cluster, without the restored node.
    if directory.running()?.is_some() || others.iter().any(|other| has_data(other).is_some()) {
        // Without `--dir`, the command may mean the demo.
        let named = Local { dir: Some(node.root.clone()), make: false };
        let local = if local.directory().0 == node.root { local } else { &named };
        return Err(no(format!(
            "cannot restore into {}: it has a store, so nothing was changed. Use another directory \
             with `pygmy up --dir`, or delete this store: {} --delete",
            directory.shown(),
            local.command("down", "")
        )));
    }
    (args.own.config, args.own.data) = (Some(node.root.join(node.config())), data(node));
    let output = check::restore::restore(args, true).await?;
    for other in &others {
        other.mark_as_joining()?;
    }
    Ok(output)
}
