//! Declares the request types whose constructor takes all that they send.

/// Each entry is `Name(arguments) -> Reply { its parts }`, and becomes a type with `new`.
macro_rules! requests {
    ($(
        $(#[$doc:meta])*
        $name:ident $(<$life:lifetime>)? ($($field:ident: $type:ty),*) -> $reply:ty $parts:block
    )*) => {$(
        requests!(@type $(#[$doc])* $name $(<$life>)? { $($field: $type),* });

        impl $(<$life>)? $name $(<$life>)? {
            /// The request.
            pub fn new($($field: $type),*) -> Self {
                Self { $($field),* }
            }
        }

        impl $(<$life>)? Request for $name $(<$life>)? {
            type Reply = $reply;

            fn into_parts(self) -> Parts<$reply> {
                let Self { $($field),* } = self;
                $parts
            }
        }
    )*};
    (@type $(#[$doc:meta])* $name:ident {}) => {
        requests!(@type $(#[$doc])* #[derive(Default)] $name;);
    };
    (@type $(#[$doc:meta])* $name:ident $($fields:tt)*) => {
        $(#[$doc])*
        #[derive(Debug, Clone, Copy)]
        #[non_exhaustive]
        pub struct $name $($fields)*
    };
}
