//! The form in which the readers list the names of columns.
//!
//! A list is one text, with spaces between its names. They are written as
//! [`folded`](crate::folded) returns them, and one that ends with `*` is the beginning of a name.

/// The names of a field in tables of any program.
pub(crate) struct Names {
    /// They mean nothing else.
    pub(crate) certain: &'static str,
    /// They mean the field unless a column has a certain name, or one of an earlier list.
    pub(crate) usual: &'static [&'static str],
    /// They mean the field if no other column may.
    pub(crate) doubtful: &'static str,
    /// Parts of the names of columns that a question offers, the likeliest first.
    pub(crate) parts: &'static str,
}

impl Names {
    pub(crate) const NONE: Self = Self { certain: "", usual: &[], doubtful: "", parts: "" };

    /// The certain names, and then the usual ones.
    pub(crate) fn lists(&self) -> impl Iterator<Item = &'static str> + use<> {
        [self.certain].into_iter().chain(self.usual.iter().copied())
    }

    /// 0 for a certain name, and more for a usual one.
    pub(crate) fn rank(&self, name: &str) -> Option<usize> {
        self.lists().position(|list| is_in(list, name))
    }
}

/// Whether a list has this word.
pub(crate) fn is_in(list: &str, word: &str) -> bool {
    list.split_ascii_whitespace().any(|listed| {
        listed.strip_suffix('*').map_or(listed == word, |start| word.starts_with(start))
    })
}

/// Declares the enum `Field` of a reader. Each entry has a variant, its name in a `map`, and the
/// members of its [`Names`].
macro_rules! fields {
    ($(
        $(#[$doc:meta])* $field:ident = $name:literal { $($member:ident: $list:expr),* $(,)? }
    )*) => {
        /// What a column holds.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub(super) enum Field {
            $($(#[$doc])* $field),*
        }

        impl Field {
            pub(super) const ALL: [Self; [$($name),*].len()] = [$(Self::$field),*];

            pub(super) fn name(self) -> &'static str {
                [$($name),*][self as usize]
            }

            pub(super) fn names(self) -> $crate::names::Names {
                use $crate::names::Names;
                match self {
                    $(Self::$field => Names { $($member: $list,)* ..Names::NONE }),*
                }
            }
        }
    };
}
pub(crate) use fields;
