//! A program written against the Rust interface of version 0.1.0 (commit e829025).
//!
//! It must compile and run, unchanged, with every later version of the crate `pygmy`. When it does
//! not compile, a change has broken the programs of users: revert that part of the library, and do
//! not edit this program. Only support for a later release may be added, in a module of its own.
//!
//! - `types` builds every struct of `pygmy::api` and `pygmy::client` from all its fields, without
//!   `..Default::default()`. So a new field in one of them is a compile error here. New fields
//!   belong to a new `#[non_exhaustive]` type, into which the old one converts with `From`.
//! - `errors` matches `ClientError` and `Failure` without a wildcard.
//! - `calls` uses every function of `pygmy::client::Client`, against a real node.
//! - `servers` embeds a node and a facade.
//! - `tools` uses the load generator, the shop and the command line.
//! - `paths` imports every other public item.
//!
//! The sections of the configuration, `Code`, and the settings types that implement `Default` may
//! get new fields and variants, so this program does not list all of theirs.

// A later version may deprecate a name and must keep it.
#![allow(deprecated)]

mod calls;
mod errors;
mod paths;
mod servers;
mod tools;
mod types;

use anyhow::Context;
use pygmy::config::{LogFormat, LogSection};

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let log = LogSection { format: LogFormat::Text, filter: "error".to_owned() };
    pygmy::logging::init(&log).map_err(anyhow::Error::msg)?;
    types::check();

    let node = servers::Node::start().await?;
    let checked = check(&node).await;
    node.stop().await?;
    checked
}

async fn check(node: &servers::Node) -> anyhow::Result<()> {
    // `spawn` proves that every future of the client is `Send`.
    tokio::spawn(calls::check(node.client()?)).await?.context("calls of the client")?;
    tokio::spawn(errors::check()).await?.context("errors of the client")?;
    servers::check_facade(node).await.context("an embedded facade")?;
    tools::check(node).await.context("tools")
}

#[cfg(test)]
mod tests {
    #[test]
    fn released_program_runs() {
        super::main().unwrap_or_else(|error| panic!("{error:#}"));
    }
}
