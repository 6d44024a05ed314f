//! The macros of a generated listing. Each entry expands to code that is never run, and that
//! compiles only while the entry is true.

/// A value of any type.
pub(crate) fn any<T>() -> T {
    unreachable!("the code of a listing is only compiled")
}

/// `[modules] {names}`: each of the modules exports each of the names.
macro_rules! paths {
    ($([$($($module:ident)::+),+] $names:tt)*) => {
        $($(const _: () = { use ::$($module)::+::$names; };)+)*
    };
}

/// `Alias = Type;`
macro_rules! aliases {
    ($($alias:ty = $type:ty;)*) => {
        $(const _: std::marker::PhantomData<$alias> = std::marker::PhantomData::<$type>;)*
    };
}

/// `Type = path;`
macro_rules! constants {
    ($($type:ty = $constant:expr;)*) => {
        const _: fn() = || { $(let _: $type = const { $constant };)* };
    };
}

/// `mode Type {field: Type}`. A `closed` struct has only these fields; an `open` one may have more.
macro_rules! structs {
    (@closed {$($field:tt: $type:ty),*}) => {
        This { $($field: $crate::assertions::any::<$type>()),* }
    };
    (@open {$($field:tt: $type:ty),*}) => {
        |value: &This| { $(let _: *const $type = &raw const value.$field;)* }
    };
    ($($mode:ident $name:ty { $($fields:tt)* })*) => {
        $(const _: () = {
            type This = $name;
            fn check() {
                let _ = structs!(@$mode { $($fields)* });
            }
        };)*
    };
}

/// `mode Type {variants}`. A `closed` enum has only these variants; an `open` one may have more.
/// The variants of a `growing` one may also gain fields.
macro_rules! enums {
    (@closed $($variant:ident $(($($item:ty),*))? $({$($fields:tt)*})?),*) => {
        enums!(@open $($variant $(($($item),*))? $({$($fields)*})?),*);
        match $crate::assertions::any::<This>() {
            $(This::$variant { .. } => {})*
        }
    };
    (@open $($variant:ident $(($($item:ty),*))? $({$($field:ident: $type:ty),*})?),*) => {
        $(let _ = This::$variant
            $(($($crate::assertions::any::<$item>()),*))?
            $({$($field: $crate::assertions::any::<$type>()),*})?;)*
    };
    (@growing $($variant:ident $({$($field:tt: $type:ty),*})?),*) => {
        let value: &This = $crate::assertions::any();
        $(
            let _ = matches!(value, This::$variant { .. });
            $($(if let This::$variant { $field: field, .. } = value {
                let _: *const $type = &raw const *field;
            })*)?
        )*
    };
    ($($mode:ident $name:ty { $($variants:tt)* })*) => {
        $(const _: () = {
            type This = $name;
            fn check() {
                enums!(@$mode $($variants)*);
            }
        };)*
    };
}

/// `[bounds] for Types;`: each of the types implements all of the traits.
macro_rules! traits {
    ($([$($bounds:tt)*] for $($type:ty),+;)*) => {
        $(const _: () = {
            const fn implements<T: ?Sized + $($bounds)*>() {}
            $(implements::<$type>();)+
        };)*
    };
}

/// `(owner) { fn name[generics](arguments) -> Result; }`, where the owner is a module or a type in
/// angle brackets. Type parameters that a call cannot infer follow the generics, as `::<T>`. The
/// future of an `async fn` is `Send`, unless it is `local`.
macro_rules! functions {
    (@one ($($owner:tt)*) [$($qualifier:ident)?] $name:ident [$($generics:tt)*] [$($named:ident)*]
        ($($argument:ident: $type:ty),*) $result:ty; $($awaited:tt)*) => {
        $($qualifier)? fn check<$($generics)*>($($argument: $type),*) -> $result {
            $($owner)*::$name::<$($named),*>($($argument),*) $($awaited)*
        }
    };
    (@kind $owner:tt [fn $name:ident] $($rest:tt)*) => {
        functions!(@one $owner [] $name $($rest)*;);
    };
    (@kind $owner:tt [const fn $name:ident] $($rest:tt)*) => {
        functions!(@one $owner [const] $name $($rest)*;);
    };
    (@kind $owner:tt [async fn $name:ident] $generics:tt $named:tt $arguments:tt $result:ty) => {
        functions!(@one $owner [] $name $generics $named $arguments
            impl Future<Output = $result> + Send;);
    };
    (@kind $owner:tt [local async fn $name:ident] $($rest:tt)*) => {
        functions!(@one $owner [async] $name $($rest)*; .await);
    };
    ($($owner:tt {
        $($($word:ident)+ $([$($generics:tt)*])? $(::<$($named:ident),+>)? ($($arguments:tt)*)
            -> $result:ty;)*
    })*) => {
        $($(const _: () = {
            functions!(@kind $owner [$($word)+] [$($($generics)*)?] [$($($named)+)?]
                ($($arguments)*) $result);
        };)*)*
    };
}
