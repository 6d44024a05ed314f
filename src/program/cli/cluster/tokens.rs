//! `pygmy token`: creates, lists and revokes access tokens.

use pygmy_http::access::SECRET_PREFIX;
use pygmy_raft::credentials::SecretProof;
use qrcode::{
    Color,
    render::{Renderer, unicode::Dense1x2},
};

use super::serve;
use crate::{
    api::{CreateToken, Scope},
    cli::{
        CommandError, CommandOutput, Exit, admin_error,
        args::{Admin, TokenCommand},
        text::show,
    },
    client::{
        Bearer, Client,
        request::{IssueToken, ListTokens, RevokeToken},
    },
    config::NodeConfig,
    private_output,
};

pub(in crate::cli) async fn run(command: TokenCommand) -> Result<CommandOutput, CommandError> {
    match command {
        TokenCommand::Create { name, scope, channel, location, link, expires_in, mut admin } => {
            let mut new = CreateToken::new(name, scope);
            (new.ttl_seconds, new.channel, new.location) = (expires_in, channel, location);
            new.sign_in_url = link;
            let client = client(&mut admin)?;
            let created = client.execute(IssueToken::new(&new)).await.map_err(admin_error)?;
            private_output::protect();
            if admin.reading.json {
                return Ok(CommandOutput::json(&created, Exit::Ok));
            }
            if let Some(link) = created.link {
                let (name, code) = (created.name, drawn(&created.qr_code));
                let note = format!(
                    "{code}\nCreated {name}. The link signs one device in, within 24 hours. That \
                     device stays signed in until `pygmy token revoke {name}`."
                );
                return Ok(CommandOutput { note: Some(note), ..CommandOutput::ok(link) });
            }
            let note = format!("Created {}. Its secret cannot be shown again.", created.name);
            Ok(CommandOutput { note: Some(note), ..CommandOutput::ok(created.secret) })
        }
        TokenCommand::List(mut admin) => {
            let all = client(&mut admin)?.execute(ListTokens::new()).await?;
            if admin.reading.json {
                return Ok(CommandOutput::json(&all, Exit::Ok));
            }
            let rows = all.tokens.into_iter().map(|token| {
                let scopes = token.scopes.iter().chain(&token.narrow_scopes);
                let scopes = scopes.chain(token.channel_only.then_some(&Scope::Channel));
                let scopes = scopes.chain(token.clerk.then_some(&Scope::Clerk));
                let scopes = scopes.chain(token.shop.then_some(&Scope::Shop));
                let scopes = scopes.chain(token.branch.then_some(&Scope::Branch));
                let scopes: Vec<_> = scopes.map(|scope| scope.as_str()).collect();
                let expires = token.expires_at.unwrap_or_else(|| "never".to_owned());
                vec![
                    token.name,
                    scopes.join(", "),
                    token.created_at,
                    expires,
                    show::cell(token.channel),
                    show::cell(token.location),
                    show::cell(token.link_expires_at),
                ]
            });
            let headings = ["token", "scopes", "created", "expires"];
            let optional = ["channel", "location", "unused link expires"];
            Ok(CommandOutput::ok(show::sparse_table(&headings, &optional, rows)))
        }
        TokenCommand::Revoke { name, mut admin } => {
            client(&mut admin)?.execute(RevokeToken::new(&name)).await.map_err(admin_error)?;
            Ok(match admin.reading.json {
                true => CommandOutput::json(&serde_json::json!({ "revoked": name }), Exit::Ok),
                false => CommandOutput::ok(format!("Revoked {name}.")),
            })
        }
    }
}

/// A QR code for a terminal with light text. Cameras also read the reverse.
fn drawn(rows: &[String]) -> String {
    const MARGIN: u32 = 4;
    let digits = rows.iter().flat_map(|row| row.bytes());
    let squares =
        Vec::from_iter(digits.map(|it| if it == b'1' { Color::Dark } else { Color::Light }));
    let mut code = Renderer::<Dense1x2>::new(&squares, rows.len(), MARGIN);
    code.dark_color(Dense1x2::Light).light_color(Dense1x2::Dark).build()
}

fn client(Admin { config, reading }: &mut Admin) -> Result<Client, CommandError> {
    let remote = &mut reading.remote;
    if config.is_none() {
        return remote.client();
    }
    let mut sources = serve::sources(&[]);
    sources.file = config.take();
    let config = NodeConfig::load(&sources)?;
    // PYGMY_URL may name another store, which must not get this secret.
    if !remote.given.url {
        let scheme = if config.api.tls.is_some() { "https" } else { "http" };
        remote.url = format!("{scheme}://{}", config.member().api);
        remote.given.is_url_set = true;
    }
    // The token file may be the one that this command is writing.
    remote.token = crate::cli::args::TokenSource::default();
    Ok(remote.client()?.with_token(proof_of_secret(&config)))
}

/// What a member accepts in place of a token from a client that can read its configuration.
pub(in crate::cli) fn proof_of_secret(config: &NodeConfig) -> Option<Bearer> {
    let proof = SecretProof::new(&config.cluster.name, config.cluster.secret.expose());
    Bearer::new(&format!("{SECRET_PREFIX}{}", proof.to_hex()))
}
