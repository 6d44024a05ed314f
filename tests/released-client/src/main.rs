//! A program written against the released Rust interfaces.
//!
//! It must compile and run, unchanged, with every later version. When it does not compile, a change
//! has broken the programs of users: revert that part of the library, and do not edit this program.
//! Only support for a later release may be added, in a module of its own.
//!
//! These modules are a program of version 0.1.0 (commit e829025):
//!
//! - `types` builds every struct of `pygmy::api` and `pygmy::client` from all its fields, without
//!   `..Default::default()`. So a new field in one of them is a compile error here. New fields
//!   belong to a new `#[non_exhaustive]` type, into which the old one converts with `From`.
//! - `errors` matches `ClientError` and `Failure` without a wildcard.
//! - `calls` uses every function of `pygmy::client::Client`, against a real node.
//! - `servers` embeds a node and a facade, `node` uses the methods of a node.
//! - `tools` uses the load generator, the shop and the command line, and implements their traits.
//! - `paths` imports every other public item.
//!
//! `v0_4_0` lists every public item of version 0.4.0 (commit cdaf86b) that is not `#[doc(hidden)]`:
//! paths, signatures, fields, variants and traits. `commit_993a832`, `v0_5_0` (commit 824ff40) and
//! the later modules list only what they add, so no module replaces an earlier one.
//! `scripts/released-api.sh` writes such a module, and `assertions` explains its entries. The types
//! of `pygmy-raft` and `pygmy-storage` may gain fields and variants, and items with a type of
//! openraft are listed only by name.

// A later version may deprecate a name and must keep it.
#![allow(deprecated)]

#[macro_use]
mod assertions;
mod calls;
#[rustfmt::skip]
#[allow(unused, clippy::all, reason = "an entry that compiles is the test")]
mod commit_993a832;
mod errors;
mod node;
mod paths;
mod servers;
mod tools;
mod types;
#[rustfmt::skip]
#[allow(unused, clippy::all, reason = "an entry that compiles is the test")]
mod v0_4_0;
#[rustfmt::skip]
#[allow(unused, clippy::all, reason = "an entry that compiles is the test")]
mod v0_5_0;
#[rustfmt::skip]
#[allow(unused, clippy::all, reason = "an entry that compiles is the test")]
mod v0_6_0;
#[rustfmt::skip]
#[allow(unused, clippy::all, reason = "an entry that compiles is the test")]
mod v0_7_0;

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
