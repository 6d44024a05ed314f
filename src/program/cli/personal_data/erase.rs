//! Subcommands that erase personal data.

use crate::{
    api,
    cli::{
        CommandError, CommandOutput, Exit,
        args::{EraseCustomer, EraseOrder},
    },
    client::request,
};

pub(in crate::cli) async fn customer(args: EraseCustomer) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    let mut erase = api::EraseCustomer::new(args.customer);
    erase.reference = args.erased.reference && !args.name_only;
    erase.metadata = args.erased.metadata && !args.name_only;
    erase.reasons = args.erased.reasons && !args.name_only;
    erase.unshipped = args.erased.unshipped;
    let erased = client.erase_customer(&erase).await?;
    let mut output = report(&erased, args.reading.json);
    if erased.orders + erased.reservations == 0 {
        let note = "No order and no reservation has this customer. The name must match exactly, \
                    also in its case. For an order without a name, use `pygmy erase-order`.";
        (output.note, output.exit) = (Some(note.into()), Exit::No);
    } else if args.name_only && !args.reading.json {
        output.text += " Their references and metadata were kept.";
    }
    Ok(output)
}

pub(in crate::cli) async fn order(args: EraseOrder) -> Result<CommandOutput, CommandError> {
    let client = args.reading.remote.client()?;
    let mut erase = api::EraseOrder::default();
    erase.reference = args.erased.reference;
    erase.metadata = args.erased.metadata;
    erase.reasons = args.erased.reasons;
    erase.unshipped = args.erased.unshipped;
    let erased = client.execute(request::EraseOrder::new(args.number, &erase)).await?;
    Ok(report(&erased, args.reading.json))
}

fn report(erased: &api::ErasedCustomer, json: bool) -> CommandOutput {
    let api::ErasedCustomer { orders, reservations, .. } = erased;
    match json {
        true => CommandOutput::json(erased, Exit::Ok),
        false => CommandOutput::ok(format!(
            "Erased from {orders} orders and {reservations} reservations."
        )),
    }
}
