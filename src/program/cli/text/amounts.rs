//! Amounts that are typed or shown, in the decimals of the store's currency.

use pygmy_table::amount::{self, DECIMALS, DECIMALS_DEFAULT};

use crate::{
    api::MoneyPolicy,
    cli::CommandError,
    client::{Client, request::GetCurrency},
};

/// An amount in an argument. Its value depends on the decimals, which only the store knows.
#[derive(Debug, Clone)]
pub(in crate::cli) struct TypedAmount(String);

impl TypedAmount {
    /// Accepts a text that is an amount in some currency.
    pub(in crate::cli) fn parse(text: &str) -> Result<Self, String> {
        if !DECIMALS.iter().any(|decimals| amount::parse(text, *decimals).is_ok()) {
            amount::parse(text, DECIMALS_DEFAULT)?;
        }
        Ok(Self(text.to_owned()))
    }

    /// The amount in the minor unit.
    pub(in crate::cli) fn cents(&self, decimals: u8) -> Result<u64, CommandError> {
        amount::parse(&self.0, decimals).map_err(|remedy| {
            CommandError::usage(format!(
                "{} is not an amount in a currency with {decimals} decimals; {remedy}",
                self.0
            ))
        })
    }
}

/// An optional amount in the minor unit.
pub(in crate::cli) fn cents(
    typed: Option<&TypedAmount>,
    decimals: u8,
) -> Result<Option<u64>, CommandError> {
    typed.map(|typed| typed.cents(decimals)).transpose()
}

/// The currency of the store.
pub(in crate::cli) async fn currency(client: &Client) -> Result<MoneyPolicy, CommandError> {
    Ok(client.execute(GetCurrency::new()).await?)
}

/// The decimals of the store's prices.
pub(in crate::cli) async fn decimals(client: &Client) -> Result<u8, CommandError> {
    Ok(currency(client).await?.decimals.unwrap_or(DECIMALS_DEFAULT))
}

/// Like [`decimals`], without a request if the command neither reads nor shows an amount.
///
/// A command that writes calls it first, so that a failure cannot hide the outcome of the write.
pub(in crate::cli) async fn decimals_if(
    is_needed: bool,
    client: &Client,
) -> Result<u8, CommandError> {
    if is_needed { decimals(client).await } else { Ok(DECIMALS_DEFAULT) }
}
