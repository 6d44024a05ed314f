//! Declares query parameters. One declaration both parses a parameter and describes it in the
//! OpenAPI document.
//!
//! [`query_parameters!`] declares a set of parameters. A route names the set in its `params(...)`,
//! and its handler passes the constants of the set to `Params::get`.

use std::ops::RangeInclusive;

use utoipa::openapi::{
    Required,
    path::{self, ParameterBuilder, ParameterIn},
    schema::ObjectBuilder,
};

/// Declares sets of query parameters. Each set is a type for `params(...)`, with a constant for
/// each [`Parameter`]. The comment of a constant is its description in the OpenAPI document.
macro_rules! query_parameters {
    ($(
        $(#[$about:meta])*
        $visibility:vis $set:ident {
            $($(#[doc = $line:literal])+ $name:ident: $kind:ty = $parameter:expr;)+
        }
    )+) => {$(
        $(#[$about])*
        $visibility enum $set {}

        impl $set {
            $($(#[doc = $line])+ $visibility const $name: $crate::query::Parameter<$kind> =
                $parameter;)+

            // Not generic, so that its code is not repeated for each operation.
            #[inline(never)]
            fn described() -> Vec<utoipa::openapi::path::Parameter> {
                vec![$(Self::$name.describe(concat!($($line),+).trim_start())),+]
            }
        }

        impl utoipa::IntoParams for $set {
            fn into_params(
                _: impl Fn() -> Option<utoipa::openapi::path::ParameterIn>,
            ) -> Vec<utoipa::openapi::path::Parameter> {
                Self::described()
            }
        }
    )+};
}
pub(crate) use query_parameters;

/// A query parameter.
pub(crate) struct Parameter<K> {
    pub(crate) name: &'static str,
    pub(crate) kind: K,
    is_form_field: bool,
    is_required: bool,
}

impl<K: Kind> Parameter<K> {
    const fn new(name: &'static str, kind: K) -> Self {
        Self { name, kind, is_form_field: false, is_required: false }
    }

    /// Makes a blank value count as not given, because a search form also sends its empty fields.
    /// Not for a parameter whose empty value is probably a mistake of a program: without
    /// `customer`, a listing shows the orders of all customers.
    pub(crate) const fn form_field(mut self) -> Self {
        self.is_form_field = true;
        self
    }

    /// Describes a parameter without which the handler refuses the request.
    pub(crate) const fn required(mut self) -> Self {
        self.is_required = true;
        self
    }

    /// Whether this text counts as a value of the parameter.
    pub(crate) fn is_given(&self, text: &str) -> bool {
        !self.is_form_field || !text.trim().is_empty()
    }

    /// The parameter as the OpenAPI document has it.
    pub(crate) fn describe(&self, description: &str) -> path::Parameter {
        let mut described =
            describe(ParameterIn::Query, self.name, description, self.kind.schema());
        if self.is_required {
            described.required = Required::True;
        }
        described
    }
}

/// An optional query parameter or header as the OpenAPI document has it.
pub(crate) fn describe(
    place: ParameterIn,
    name: &str,
    description: &str,
    schema: ObjectBuilder,
) -> path::Parameter {
    ParameterBuilder::new()
        .name(name)
        .parameter_in(place)
        .required(Required::False)
        .description(Some(description))
        .schema(Some(schema.build()))
        .build()
}

/// The values that a parameter can have.
pub(crate) trait Kind {
    type Value;

    /// Parses a value. The error continues the sentence "The parameter NAME".
    fn parse(&self, text: &str) -> Result<Self::Value, String>;

    /// The values as the OpenAPI document has them.
    fn schema(&self) -> ObjectBuilder;

    /// The value of a parameter that is not given.
    fn default(&self) -> Option<Self::Value> {
        None
    }
}

/// Values with a parser and a schema of their own.
pub(crate) struct Custom<T> {
    parse: fn(&str) -> Result<T, String>,
    schema: fn() -> ObjectBuilder,
}

pub(crate) type Text = Custom<String>;
pub(crate) type Flag = Custom<bool>;

impl<T> Kind for Custom<T> {
    type Value = T;

    fn parse(&self, text: &str) -> Result<T, String> {
        (self.parse)(text)
    }

    fn schema(&self) -> ObjectBuilder {
        (self.schema)()
    }
}

/// A parameter with a parser and a schema of its own.
pub(crate) const fn custom<T>(
    name: &'static str,
    parse: fn(&str) -> Result<T, String>,
    schema: fn() -> ObjectBuilder,
) -> Parameter<Custom<T>> {
    Parameter::new(name, Custom { parse, schema })
}

/// A parameter with any text.
pub(crate) const fn text(name: &'static str) -> Parameter<Text> {
    custom(name, |text| Ok(text.to_owned()), schema::text)
}

/// A form field with a time. It stays a text, because a date needs a zone: see `Params::time_in`.
pub(crate) const fn time(name: &'static str) -> Parameter<Text> {
    text(name).with_schema(schema::time).form_field()
}

/// A form field that is `true` or `false`.
pub(crate) const fn flag(name: &'static str) -> Parameter<Flag> {
    let parse = |text: &str| text.parse().map_err(|_| format!("{text:?} is not true or false"));
    custom(name, parse, schema::flag).form_field()
}

impl Parameter<Text> {
    /// Describes a text whose form the handler checks.
    pub(crate) const fn with_schema(mut self, schema: fn() -> ObjectBuilder) -> Self {
        self.kind.schema = schema;
        self
    }
}

/// `true` or `false`, with a default.
pub(crate) struct Switch {
    default: bool,
}

impl Kind for Switch {
    type Value = bool;

    fn parse(&self, text: &str) -> Result<bool, String> {
        text.parse()
            .map_err(|_| format!("{text:?} is not one of {}, {}", self.default, !self.default))
    }

    fn schema(&self) -> ObjectBuilder {
        schema::flag()
    }

    fn default(&self) -> Option<bool> {
        Some(self.default)
    }
}

/// A parameter that is `true` or `false`. Unlike a [`flag`], it refuses a blank value, so that
/// `dry_run=` stores nothing.
pub(crate) const fn switch(name: &'static str, default: bool) -> Parameter<Switch> {
    Parameter::new(name, Switch { default })
}

/// The numbers of a range.
pub(crate) struct Number {
    range: RangeInclusive<u64>,
    default: Option<u64>,
}

impl Kind for Number {
    type Value = u64;

    fn parse(&self, text: &str) -> Result<u64, String> {
        let number = text.parse().ok().filter(|number| self.range.contains(number));
        number.ok_or_else(|| {
            format!("{text:?} is not a number from {} to {}", self.range.start(), self.range.end())
        })
    }

    fn schema(&self) -> ObjectBuilder {
        schema::number(&self.range).default(self.default.map(Into::into))
    }

    fn default(&self) -> Option<u64> {
        self.default
    }
}

/// A parameter with a number of this range.
pub(crate) const fn number(name: &'static str, range: RangeInclusive<u64>) -> Parameter<Number> {
    Parameter::new(name, Number { range, default: None })
}

impl Parameter<Number> {
    pub(crate) const fn or(mut self, default: u64) -> Self {
        self.kind.default = Some(default);
        self
    }
}

/// A fixed set of names.
pub(crate) struct Choice {
    names: &'static [&'static str],
    default: Option<&'static str>,
}

impl Kind for Choice {
    type Value = &'static str;

    fn parse(&self, text: &str) -> Result<&'static str, String> {
        let name = self.names.iter().copied().find(|name| *name == text);
        name.ok_or_else(|| format!("{text:?} is not one of {}", self.names.join(", ")))
    }

    fn schema(&self) -> ObjectBuilder {
        let names = self.names.iter().copied();
        schema::text().enum_values(Some(names)).default(self.default.map(Into::into))
    }

    fn default(&self) -> Option<&'static str> {
        self.default
    }
}

/// A parameter with one of these names.
pub(crate) const fn choice(
    name: &'static str,
    names: &'static [&'static str],
) -> Parameter<Choice> {
    Parameter::new(name, Choice { names, default: None })
}

impl Parameter<Choice> {
    pub(crate) const fn or(mut self, default: &'static str) -> Self {
        self.kind.default = Some(default);
        self
    }
}

/// The schemas of parameters and headers.
pub(crate) mod schema {
    use std::ops::RangeInclusive;

    use utoipa::openapi::schema::{KnownFormat, ObjectBuilder, SchemaFormat, Type};

    pub(crate) fn text() -> ObjectBuilder {
        ObjectBuilder::new().schema_type(Type::String)
    }

    pub(crate) fn time() -> ObjectBuilder {
        text().format(Some(SchemaFormat::KnownFormat(KnownFormat::DateTime)))
    }

    /// One or more of these names, separated by commas.
    pub(crate) fn list_of(names: &[&str]) -> ObjectBuilder {
        let name = names.join("|");
        text().pattern(Some(format!("^({name})(,({name}))*$")))
    }

    pub(crate) fn flag() -> ObjectBuilder {
        ObjectBuilder::new().schema_type(Type::Boolean)
    }

    /// An unsigned 64-bit integer. If the range has no limit, `document::finish` adds one.
    pub(crate) fn number(range: &RangeInclusive<u64>) -> ObjectBuilder {
        let max = Some(*range.end()).filter(|max| *max < u64::MAX);
        ObjectBuilder::new()
            .schema_type(Type::Integer)
            .format(Some(SchemaFormat::KnownFormat(KnownFormat::Int64)))
            .minimum(Some(*range.start()))
            .maximum(max)
    }

    pub(crate) fn any_number() -> ObjectBuilder {
        number(&(0..=u64::MAX))
    }
}
