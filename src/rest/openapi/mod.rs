//! Parameters, errors and schemas that endpoints share, for their `#[utoipa::path]`.

mod parameters;
mod problems;
mod shapes;

pub(super) use self::{
    parameters::{
        Changes, Count, DryRun, EXPORTS, Expected, Export, Groups, IfAbsent, IfMatch, IfMatchRead,
        IfNoneMatch, Import, Items, Ledger, Location, NewGoods, Orders, Page, Papers, Period,
        Probe, Read, ReadStale, Replace, Reservations, Sheet, SheetLocation, Source, Transfer,
        WAIT_MS_MAX, WhichCount, Write,
    },
    problems::{
        BodyErrors, BuyErrors, ConfirmConflictErrors, ConflictErrors, CrossOriginErrors,
        FactConflictErrors, GoneErrors, ItemConflictErrors, NotFoundErrors, OrderConflictErrors,
        PatchConflictErrors, PreconditionErrors, ReadErrors, ReportConflictErrors,
        SaleConflictErrors, StatelessErrors, StockConflictErrors, WriteErrors, WrongStateErrors,
    },
    shapes::{Bought, Flags, Found, Health, Invalidated, Lookup, Restocked},
};
