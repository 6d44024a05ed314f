//! Codes, expected deliveries, corrections and the parts of counts, as random commands.

use pygmy_storage::model::{
    BookStock, Booking, Command, CountPart, NewCodes, PutItem, StockChange, StockFact, StockReason,
};

use super::{Machine, put};

/// Few references and codes, so that the commands meet.
pub(super) fn random(m: &Machine, item: u64, units: u64, other: u64) -> Command {
    let (kind, reference) = (m.view().index() % 7, format!("paper {}", other % 2));
    if kind == 0 {
        let Command::PutItem(put) = put(item, other, 20) else { unreachable!() };
        let codes = Some(NewCodes::Only(vec![format!("code {}", other % 3)]));
        return Command::PutItem(PutItem { codes, ..put });
    }
    if kind == 1 {
        let lines = Vec::from_iter((units > 2).then_some((item, other, 0)));
        let (location, name) = ("main".to_owned(), format!("part {}", item % 2));
        return Command::SetCountPart(CountPart { reference, location, name, lines });
    }
    let mut sheet =
        BookStock::new(StockReason::Received, Some(reference), StockFact::new(None, true));
    sheet.booking = if kind < 4 { Booking::Expected(()) } else { Booking::Units };
    sheet.replaces = kind % 3 == 0;
    let line = ((item, None), StockChange::Delta(units.cast_signed()));
    sheet.lines.extend((!sheet.replaces || !other.is_multiple_of(3)).then_some(line));
    let mut command = Command::BookStock(sheet);
    m.view().search_reference(&mut command).unwrap();
    command
}
