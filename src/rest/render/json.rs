//! Writes the same JSON as serde_json, without searching field names for characters to escape.
//!
//! Field names are most of the text in a reply, and they are constants of this program. So structs
//! and lists are written here. serde_json writes all else: texts, numbers, maps and enums.

// The value is left to serde_json, which also reports its errors.
use std::fmt::Error as Declined;

use serde::{
    Serialize, Serializer,
    ser::{Impossible, SerializeSeq, SerializeStruct},
};

/// Appends a value.
pub(super) fn write<T: Serialize + ?Sized>(out: &mut Vec<u8>, value: &T) -> serde_json::Result<()> {
    let start = out.len();
    value.serialize(Writer(out)).or_else(|Declined| {
        out.truncate(start);
        serde_json::to_writer(out, value)
    })
}

struct Writer<'a>(&'a mut Vec<u8>);

/// The members of a struct or a list, each followed by a comma.
struct Members<'a>(&'a mut Vec<u8>);

type Other = Impossible<(), Declined>;

macro_rules! declined {
    ($($method:ident($($argument:ty),*) -> $result:ty;)+) => {$(
        fn $method(self, $(_: $argument),*) -> Result<$result, Declined> {
            Err(Declined)
        }
    )+};
}

impl<'a> Serializer for Writer<'a> {
    type Ok = ();
    type Error = Declined;
    type SerializeStruct = Members<'a>;
    type SerializeSeq = Members<'a>;
    type SerializeMap = Other;
    type SerializeTuple = Other;
    type SerializeTupleStruct = Other;
    type SerializeTupleVariant = Other;
    type SerializeStructVariant = Other;

    fn serialize_struct(self, name: &'static str, _: usize) -> Result<Members<'a>, Declined> {
        // serde_json marks its own special types like this.
        if name.starts_with('$') {
            return Err(Declined);
        }
        self.0.push(b'{');
        Ok(Members(self.0))
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Members<'a>, Declined> {
        self.0.push(b'[');
        Ok(Members(self.0))
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Result<(), Declined> {
        value.serialize(self)
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        value: &T,
    ) -> Result<(), Declined> {
        value.serialize(self)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        _: &'static str,
        _: &T,
    ) -> Result<(), Declined> {
        Err(Declined)
    }

    declined! {
        serialize_bool(bool) -> ();
        serialize_i8(i8) -> ();
        serialize_i16(i16) -> ();
        serialize_i32(i32) -> ();
        serialize_i64(i64) -> ();
        serialize_u8(u8) -> ();
        serialize_u16(u16) -> ();
        serialize_u32(u32) -> ();
        serialize_u64(u64) -> ();
        serialize_f32(f32) -> ();
        serialize_f64(f64) -> ();
        serialize_char(char) -> ();
        serialize_str(&str) -> ();
        serialize_bytes(&[u8]) -> ();
        serialize_none() -> ();
        serialize_unit() -> ();
        serialize_unit_struct(&'static str) -> ();
        serialize_unit_variant(&'static str, u32, &'static str) -> ();
        serialize_map(Option<usize>) -> Other;
        serialize_tuple(usize) -> Other;
        serialize_tuple_struct(&'static str, usize) -> Other;
        serialize_tuple_variant(&'static str, u32, &'static str, usize) -> Other;
        serialize_struct_variant(&'static str, u32, &'static str, usize) -> Other;
    }
}

impl Members<'_> {
    fn add<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Declined> {
        write(self.0, value).map_err(|_| Declined)?;
        self.0.push(b',');
        Ok(())
    }

    fn close(self, bracket: u8) -> Result<(), Declined> {
        self.0.pop_if(|last| *last == b',');
        self.0.push(bracket);
        Ok(())
    }
}

impl SerializeStruct for Members<'_> {
    type Ok = ();
    type Error = Declined;

    fn serialize_field<T: Serialize + ?Sized>(
        &mut self,
        name: &'static str,
        value: &T,
    ) -> Result<(), Declined> {
        debug_assert!(name.bytes().all(|byte| byte >= b' ' && !b"\"\\".contains(&byte)), "{name}");
        self.0.push(b'"');
        self.0.extend_from_slice(name.as_bytes());
        self.0.extend_from_slice(b"\":");
        self.add(value)
    }

    fn end(self) -> Result<(), Declined> {
        self.close(b'}')
    }
}

impl SerializeSeq for Members<'_> {
    type Ok = ();
    type Error = Declined;

    fn serialize_element<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), Declined> {
        self.add(value)
    }

    fn end(self) -> Result<(), Declined> {
        self.close(b']')
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use serde_json::json;

    use super::*;

    #[derive(Serialize)]
    struct Fields<A, B> {
        first: A,
        #[serde(skip_serializing_if = "Option::is_none")]
        second: Option<B>,
    }

    #[derive(Serialize)]
    struct Empty {}

    #[derive(Serialize)]
    enum Variant {
        Unit,
        Struct { text: &'static str },
    }

    fn fields<A, B>(first: A, second: B) -> Fields<A, B> {
        Fields { first, second: Some(second) }
    }

    #[test]
    fn bytes_equal_those_of_serde_json() {
        let lists = fields(vec![vec![], vec![Empty {}, Empty {}]], vec![None, Some(-1.5)]);
        let variants = vec![Variant::Unit, Variant::Struct { text: "\"a\\\n\u{1}ü," }];
        let others = fields(json!({ "a\"": [1, null, {}] }), (u128::MAX, BTreeMap::from([(1, 2)])));
        let skipped = Fields { first: ",", second: None::<u8> };
        let value = fields(fields(lists, variants), fields(others, skipped));
        let mut bytes = Vec::new();
        write(&mut bytes, &value).unwrap();
        assert_eq!(String::from_utf8(bytes).unwrap(), serde_json::to_string(&value).unwrap());
    }

    #[test]
    fn error_of_a_field_is_reported() {
        let value = fields(1, vec![BTreeMap::from([((1, 2), 3)])]);
        let error = write(&mut Vec::new(), &value).unwrap_err();
        assert_eq!(error.to_string(), "key must be a string");
    }
}
