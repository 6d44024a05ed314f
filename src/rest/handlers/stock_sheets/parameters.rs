//! The query parameters that give a file the fields which a sheet in JSON has in its body.

use encoding_rs::Encoding;
use pygmy_table::stock::StockColumnMap;

use crate::{
    handlers::import::{ImportQuery, map_schema, parse_map},
    query::{Choice, Custom, Flag, Text, custom, flag, query_parameters, text, time},
};

query_parameters! {
    /// The parameters of every file.
    pub(super) File {
        /// For a file: the field `reference`.
        REFERENCE: Text = text("reference").form_field();
        /// For a file: the field `happened_at`.
        HAPPENED_AT: Text = time("happened_at");
        /// The columns of a file, as in `Code=sku,Found=quantity`.
        MAP: Custom<StockColumnMap> =
            custom("map", |text| parse_map(text, StockColumnMap::parse), map_schema).form_field();
        /// The encoding of a file, such as `windows-1252`.
        ENCODING: Custom<&'static Encoding> = ImportQuery::ENCODING;
        /// The mark before decimals.
        DECIMAL: Choice = ImportQuery::DECIMAL;
    }

    /// The location of a file's rows.
    pub(super) Place {
        /// For a file: the field `location`.
        LOCATION: Text = text("location").form_field();
    }

    /// The route of a transfer in a file.
    pub(super) Route {
        /// For a file: the field `from`.
        FROM: Text = text("from").form_field();
        /// For a file: the field `to`.
        TO: Text = text("to").form_field();
        /// For a file: the field `already_moved`.
        ALREADY_MOVED: Flag = flag("already_moved");
    }

    /// A correction in a file.
    pub(super) Correction {
        /// For a file: the field `replace`.
        REPLACE: Flag = flag("replace");
    }

    /// An expected delivery in a file, or one that fulfils an order.
    pub(super) Delivery {
        /// For a file: the field `expected`.
        EXPECTED: Flag = flag("expected");
        /// For a file: the field `order`.
        ORDER: Text = text("order").form_field();
    }

    /// A part of a count in a file, or a full count.
    pub(super) Count {
        /// For a file: the field `saved_at`.
        SAVED_AT: Text = text("saved_at").form_field();
        /// For a file: the field `part`.
        PART: Text = text("part").form_field();
        /// For a file: the field `full`.
        FULL: Flag = flag("full");
        /// For a file: the field `cursor`.
        CURSOR: Text = text("cursor").form_field();
    }

    /// Whether the further units in a file are new.
    pub(super) Goods {
        /// For a file: the field `new_goods`.
        NEW_GOODS: Flag = flag("new_goods");
    }
}
