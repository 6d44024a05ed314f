//! Parameters, errors and schemas that endpoints share, for their `#[utoipa::path]`.

mod parameters;
mod problems;
mod shapes;

pub(super) use self::{
    parameters::{
        CONSISTENCY, DryRun, IfAbsent, IfMatch, IfMatchRead, IfNoneMatch, Location,
        MAX_STALENESS_MS, MIN_INDEX, PICKUP_LOCATION, Page, Period, Read, ReadStale, Source, Write,
    },
    problems::{
        BodyErrors, BuyErrors, ConfirmConflictErrors, ConflictErrors, CrossOriginErrors,
        FactConflictErrors, GoneErrors, HoldConflictErrors, ItemConflictErrors, NotFoundErrors,
        OrderConflictErrors, PatchConflictErrors, PreconditionErrors, ReadErrors,
        ReportConflictErrors, SaleConflictErrors, StatelessErrors, StockConflictErrors,
        WriteErrors, WrongStateErrors,
    },
    shapes::{Bought, Flags, Found, Health, Invalidated, Lookup, Restocked},
};
