//! The operations that the load sends.

use crate::history::Series;

/// An operation, for counts and messages.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Kind {
    /// `POST /v1/orders`.
    Buy,
    /// `POST /v1/orders/batch`.
    Batch,
    /// `POST /v1/reservations`.
    Reserve,
    /// `POST /v1/orders/{id}/cancel`.
    Cancel,
    /// `POST /v1/orders/{id}/ship`.
    Ship,
    /// `POST /v1/orders/{id}/return` without lines.
    Refund,
    /// `POST /v1/reservations/{id}/confirm`.
    Confirm,
    /// `DELETE /v1/reservations/{id}`.
    Release,
    /// `POST /v1/orders` or `/v1/reservations` with a used key and another body.
    KeyReuse,
    /// `POST /v1/items/{id}/stock`.
    StockChange,
    /// `GET /v1/items/{id}`, linearizable.
    ReadLinearizable,
    /// `GET /v1/items/{id}`, session.
    ReadSession,
    /// `GET /v1/items/{id}`, stale.
    ReadStale,
    /// `GET /v1/items`, linearizable or stale.
    List,
    /// `GET /v1/orders/{id}` of a confirmed order, linearizable.
    OrderRead,
    /// Any write of a scene.
    SceneWrite,
    /// Any read of a scene.
    SceneRead,
}

impl Kind {
    /// The name in reports.
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Buy => "order",
            Self::Batch => "batch",
            Self::Reserve => "reservation",
            Self::Cancel => "cancellation",
            Self::Ship => "shipment",
            Self::Refund => "refund",
            Self::Confirm => "confirmation",
            Self::Release => "release",
            Self::KeyReuse => "key reuse",
            Self::StockChange => "stock change",
            Self::ReadLinearizable => "linearizable read",
            Self::ReadSession => "session read",
            Self::ReadStale => "stale read",
            Self::List => "listing",
            Self::OrderRead => "order read",
            Self::SceneWrite => "write of a scene",
            Self::SceneRead => "read of a scene",
        }
    }

    pub(super) fn is_write(self) -> bool {
        match self {
            Self::Buy
            | Self::Batch
            | Self::Reserve
            | Self::Cancel
            | Self::Ship
            | Self::Refund
            | Self::Confirm
            | Self::Release
            | Self::KeyReuse
            | Self::SceneWrite
            | Self::StockChange => true,
            Self::ReadLinearizable
            | Self::ReadSession
            | Self::ReadStale
            | Self::List
            | Self::SceneRead
            | Self::OrderRead => false,
        }
    }
}

impl From<Series> for Kind {
    fn from(series: Series) -> Self {
        match series {
            Series::Buy => Self::Buy,
            Series::Reserve => Self::Reserve,
            Series::Cancel => Self::Cancel,
            Series::Ship => Self::Ship,
            Series::Refund => Self::Refund,
            Series::Confirm => Self::Confirm,
            Series::Release => Self::Release,
        }
    }
}
