//! Metadata: small maps from strings to strings that a shop keeps with its items, orders and
//! reservations. The store does not interpret them.

use std::{
    collections::{BTreeMap, btree_map},
    fmt,
    marker::PhantomData,
    ops::Deref,
};

use serde::{
    Deserialize, Deserializer, Serialize,
    de::{Error, MapAccess, Visitor},
};

/// The most entries of a [`Metadata`].
pub const METADATA_ENTRIES_MAX: usize = 20;
/// The longest key of a [`Metadata`], in bytes of UTF-8. The shortest has one.
pub const METADATA_KEY_BYTES_MAX: usize = 40;
/// The longest value of a [`Metadata`], in bytes of UTF-8. The shortest is empty.
pub const METADATA_VALUE_BYTES_MAX: usize = 500;
/// The most bytes of a [`Metadata`], all keys and values together.
pub const METADATA_BYTES_MAX: usize = 4_096;

/// Metadata: strings by key.
///
/// ```
/// use pygmy_client::api::Metadata;
///
/// let metadata: Metadata = [("colour", "red"), ("size", "M")].into_iter().collect();
/// assert_eq!(metadata.get("size").map(String::as_str), Some("M"));
/// ```
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct Metadata(#[serde(deserialize_with = "distinct_keys")] BTreeMap<String, String>);

/// Changes of a [`Metadata`], as in a JSON merge patch (RFC 7396): null removes a key, and others
/// keep their values.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(transparent)]
pub struct MetadataPatch(
    #[serde(deserialize_with = "distinct_keys")] BTreeMap<String, Option<String>>,
);

impl Metadata {
    /// Whether there are no entries.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl Deref for Metadata {
    type Target = BTreeMap<String, String>;

    fn deref(&self) -> &BTreeMap<String, String> {
        &self.0
    }
}

impl Deref for MetadataPatch {
    type Target = BTreeMap<String, Option<String>>;

    fn deref(&self) -> &BTreeMap<String, Option<String>> {
        &self.0
    }
}

impl IntoIterator for Metadata {
    type Item = (String, String);
    type IntoIter = btree_map::IntoIter<String, String>;

    fn into_iter(self) -> Self::IntoIter {
        self.0.into_iter()
    }
}

impl<K: Into<String>, V: Into<String>> FromIterator<(K, V)> for Metadata {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(entries: I) -> Self {
        Self(entries.into_iter().map(|(key, value)| (key.into(), value.into())).collect())
    }
}

impl<K: Into<String>, V: Into<String>> FromIterator<(K, Option<V>)> for MetadataPatch {
    fn from_iter<I: IntoIterator<Item = (K, Option<V>)>>(entries: I) -> Self {
        Self(entries.into_iter().map(|(key, value)| (key.into(), value.map(V::into))).collect())
    }
}

impl From<Metadata> for BTreeMap<String, String> {
    fn from(metadata: Metadata) -> Self {
        metadata.0
    }
}

impl From<MetadataPatch> for BTreeMap<String, Option<String>> {
    fn from(patch: MetadataPatch) -> Self {
        patch.0
    }
}

/// Deserializes an object whose keys differ. Without this check, the last value of a repeated key
/// would replace the others.
fn distinct_keys<'de, D, V>(deserializer: D) -> Result<BTreeMap<String, V>, D::Error>
where
    D: Deserializer<'de>,
    V: Deserialize<'de>,
{
    deserializer.deserialize_map(DistinctKeys(PhantomData))
}

struct DistinctKeys<V>(PhantomData<V>);

impl<'de, V: Deserialize<'de>> Visitor<'de> for DistinctKeys<V> {
    type Value = BTreeMap<String, V>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object of strings")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut entries = BTreeMap::new();
        while let Some((key, value)) = map.next_entry::<String, V>()? {
            if entries.contains_key(&key) {
                return Err(A::Error::custom(format_args!("duplicate key {key:?}")));
            }
            entries.insert(key, value);
        }
        Ok(entries)
    }
}

#[cfg(feature = "openapi")]
mod schema {
    use utoipa::{
        PartialSchema, ToSchema,
        openapi::{ObjectBuilder, RefOr, Schema, Type, schema::SchemaType},
    };

    use super::{
        METADATA_BYTES_MAX, METADATA_ENTRIES_MAX, METADATA_KEY_BYTES_MAX, METADATA_VALUE_BYTES_MAX,
        Metadata, MetadataPatch,
    };

    /// An object of strings.
    fn object(
        values: impl Into<SchemaType>,
        entries_max: usize,
        description: String,
    ) -> RefOr<Schema> {
        let text = |kind: SchemaType, max| {
            let text = ObjectBuilder::new().schema_type(kind).max_length(Some(max));
            text.pattern(Some(r"^[^\x00-\x1f\x7f-\x9f]*$"))
        };
        let key = text(Type::String.into(), METADATA_KEY_BYTES_MAX).min_length(Some(1));
        ObjectBuilder::new()
            .description(Some(description))
            .property_names(Some(key))
            .additional_properties(Some(text(values.into(), METADATA_VALUE_BYTES_MAX)))
            .max_properties(Some(entries_max))
            .into()
    }

    impl PartialSchema for Metadata {
        fn schema() -> RefOr<Schema> {
            let description = format!(
                "The shop's own strings by key: {METADATA_BYTES_MAX} bytes at most, all keys and \
                 values together."
            );
            object(Type::String, METADATA_ENTRIES_MAX, description)
        }
    }

    impl ToSchema for Metadata {}

    impl PartialSchema for MetadataPatch {
        fn schema() -> RefOr<Schema> {
            let description = "Changes of the metadata: null removes a key, others keep their \
                               values.";
            let values = SchemaType::from_iter([Type::String, Type::Null]);
            object(values, 2 * METADATA_ENTRIES_MAX, description.to_owned())
        }
    }

    impl ToSchema for MetadataPatch {}
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metadata_is_an_object_of_strings() {
        let metadata: Metadata = serde_json::from_str(r#"{"size":"M","colour":"red"}"#).unwrap();
        assert_eq!(metadata, [("colour", "red"), ("size", "M")].into_iter().collect());
        assert_eq!(serde_json::to_string(&metadata).unwrap(), r#"{"colour":"red","size":"M"}"#);
        for wrong in [r#"[["a","b"]]"#, r#"{"a":1}"#, r#"{"a":null}"#, r#"{"a":"b","a":"c"}"#] {
            assert!(serde_json::from_str::<Metadata>(wrong).is_err(), "{wrong}");
        }
    }

    #[test]
    fn patch_tells_null_from_text() {
        let patch: MetadataPatch = serde_json::from_str(r#"{"size":null,"colour":"red"}"#).unwrap();
        assert_eq!(patch, [("size", None), ("colour", Some("red"))].into_iter().collect());
        assert!(serde_json::from_str::<MetadataPatch>(r#"{"a":null,"a":"c"}"#).is_err());
    }
}
