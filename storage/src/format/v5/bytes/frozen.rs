//! Declares a stored type of format 5 together with its conversion into today's type.

use replication_ledger::{
    BindingState, ClientKey, LimitedClasses, MemberId, Octets, RequestedNames, Session, Timestamp,
    VpnAddress, VpnNumber,
};
use std::net::{Ipv4Addr, SocketAddr};

/// A value as format 5 stored it.
pub(in crate::format::v5) trait Frozen {
    /// The type that has the same meaning today.
    type Today;

    fn today(self) -> Self::Today;
}

/// Declares structs with the stored fields in their stored order. Each converts into the struct of
/// the same name in `replication_ledger`. `with` gives the fields that format 5 did not have.
macro_rules! frozen_structs {
    ($($name:ident { $($field:ident: $type:ty),* $(,)? } $(with { $($rest:tt)* })?;)*) => {$(
        #[derive(serde::Deserialize)]
        pub(in crate::format::v5) struct $name {
            $($field: $type),*
        }

        impl Frozen for $name {
            type Today = replication_ledger::$name;

            // A default for the remaining fields also covers those that are added later.
            #[allow(clippy::needless_update)]
            fn today(self) -> Self::Today {
                replication_ledger::$name { $($field: self.$field.today(),)* $($($rest)*)? }
            }
        }
    )*};
}

/// Does the same as [`frozen_structs`] for enums. The values of a variant need names.
macro_rules! frozen_enums {
    ($($name:ident { $($variant:ident $(($($value:ident: $type:ty),*))?),* $(,)? })*) => {$(
        #[derive(serde::Deserialize)]
        pub(in crate::format::v5) enum $name {
            $($variant $(($($type),*))?),*
        }

        impl Frozen for $name {
            type Today = replication_ledger::$name;

            fn today(self) -> Self::Today {
                match self {$(
                    $name::$variant $(($($value),*))? => {
                        replication_ledger::$name::$variant $(($($value.today()),*))?
                    }
                )*}
            }
        }
    )*};
}

pub(super) use {frozen_enums, frozen_structs};

macro_rules! unchanged {
    ($($type:ty),*) => {$(
        impl Frozen for $type {
            type Today = $type;

            fn today(self) -> $type {
                self
            }
        }
    )*};
}

unchanged!(bool, u8, u16, u32, u64, String, Ipv4Addr, SocketAddr);
unchanged!(BindingState, ClientKey, LimitedClasses, MemberId, Octets, RequestedNames, Session);
unchanged!(Timestamp, VpnAddress, VpnNumber);

impl<T: Frozen> Frozen for Option<T> {
    type Today = Option<T::Today>;

    fn today(self) -> Self::Today {
        self.map(T::today)
    }
}

impl<T: Frozen> Frozen for Vec<T> {
    type Today = Vec<T::Today>;

    fn today(self) -> Self::Today {
        self.into_iter().map(T::today).collect()
    }
}

impl<T: Frozen> Frozen for Box<T> {
    type Today = Box<T::Today>;

    fn today(self) -> Self::Today {
        Box::new((*self).today())
    }
}

impl<A: Frozen, B: Frozen> Frozen for (A, B) {
    type Today = (A::Today, B::Today);

    fn today(self) -> Self::Today {
        (self.0.today(), self.1.today())
    }
}
