//! The stored form of the records that both families share.
//!
//! IPv4 records have the bytes of format 6, in which nothing names a family. The client key does,
//! and comes early in each record. So it decides how the rest is read.

use crate::types::short_octets::InlineOctets;
use crate::{Bind, Binding, ClientDnsNames, ClientKey, Conflict, Details, Holding, JournalRecord};
use serde::de::{self, SeqAccess, Visitor};
use serde::ser::{self, SerializeTuple};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::fmt;

/// The longest DHCPv4 option that is read without an allocation of its own.
const USUAL_OPTION_LEN_MAX: usize = 94;

/// Borrowed octets with the stored form of [`crate::Octets`].
struct ByteString<'a>(&'a [u8]);

impl Serialize for ByteString<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(self.0)
    }
}

fn next<'de, T: Deserialize<'de>, A: SeqAccess<'de>>(fields: &mut A) -> Result<T, A::Error> {
    fields.next_element()?.ok_or_else(|| de::Error::custom("a field is missing"))
}

/// Refuses a record that could not be read again.
fn check_family<E: ser::Error>(client: &ClientKey, is_ipv6: bool) -> Result<(), E> {
    match client.is_ipv6() == is_ipv6 {
        true => Ok(()),
        false => Err(E::custom(
            "the client identifier is for DHCPv4 but the lease is for DHCPv6, or vice versa",
        )),
    }
}

fn write_details<S: SerializeTuple>(details: &Details, fields: &mut S) -> Result<(), S::Error> {
    match details {
        Details::V4(lease) => fields.serialize_element(&lease.options().map(ByteString)),
        Details::V6(lease) => fields.serialize_element(lease),
    }
}

fn read_details<'de, A: SeqAccess<'de>>(
    client: &ClientKey,
    fields: &mut A,
) -> Result<Details, A::Error> {
    if client.is_ipv6() {
        return next(fields).map(Details::V6);
    }
    let mut option = || next::<InlineOctets<USUAL_OPTION_LEN_MAX>, A>(fields);
    Ok(Details::ipv4(&option()?, &option()?, &option()?))
}

/// Implements `Deserialize` by a block that reads the fields. The names are those of format 6.
macro_rules! read_by {
    ($record:ident [$($name:ident)*] |$fields:ident| $read:block) => {
        impl<'de> Deserialize<'de> for $record {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<$record, D::Error> {
                struct Fields;

                impl<'de> Visitor<'de> for Fields {
                    type Value = $record;

                    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                        f.write_str(stringify!($record))
                    }

                    #[inline]
                    fn visit_seq<A>(self, mut $fields: A) -> Result<$record, A::Error>
                    where
                        A: SeqAccess<'de>,
                    $read
                }

                let names = &[$(stringify!($name)),*];
                deserializer.deserialize_struct(stringify!($record), names, Fields)
            }
        }
    };
}

/// A record with `details` between two lists of fields. Fields after `without` are not stored.
macro_rules! with_details {
    ($record:ident by $client:ident: $($before:ident)*; $($after:ident)*
        $(; without $($skipped:ident)+)?) => {
        impl Serialize for $record {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                check_family(&self.$client, self.details.v6().is_some())?;
                let mut fields = serializer.serialize_tuple(3)?;
                fields.serialize_element(&($(&self.$before,)*))?;
                write_details(&self.details, &mut fields)?;
                fields.serialize_element(&($(&self.$after,)*))?;
                fields.end()
            }
        }

        read_by!($record
            [$($before)* relay_agent_information host_name vendor_class_identifier $($after)*]
            |fields| {
                $(let $before = next(&mut fields)?;)*
                let details = read_details(&$client, &mut fields)?;
                $(let $after = next(&mut fields)?;)*
                Ok($record { $($before,)* details, $($after,)* $($($skipped: Default::default(),)+)? })
            }
        );
    };
}

/// A record whose last field is followed by `ipv6` if the client key is one of IPv6. Fields after
/// `without` are not stored.
macro_rules! with_tail {
    ($record:ident by $client:ident: $($field:ident)*; $last:ident
        $(; without $skipped:ident)?) => {
        impl Serialize for $record {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                check_family(&self.$client, self.ipv6.is_some())?;
                let fields = ($(&self.$field,)* &self.$last);
                match &self.ipv6 {
                    Some(lease) => (fields, lease).serialize(serializer),
                    None => fields.serialize(serializer),
                }
            }
        }

        read_by!($record [$($field)* $last] |fields| {
            $(let $field = next(&mut fields)?;)*
            let ($last, ipv6) = match ClientKey::is_ipv6(&$client) {
                true => next(&mut fields).map(|(last, lease)| (last, Some(lease)))?,
                false => (next(&mut fields)?, None),
            };
            Ok($record { $($field,)* $last, ipv6, $($skipped: Default::default())? })
        });
    };
}

with_details! {
    Bind by client: address client hardware lease_seconds reservation giaddr; classes names;
        without is_renewal
}
with_details! {
    Binding by client: address state client hardware state_since held_since until cltt end_index
        changed_index promised_by giaddr; classes
}
with_details! {
    JournalRecord by client: member session sequence kind address client hardware until cltt since
        off_millis base_index reservation giaddr; classes names; without first later_off_millis
}
with_tail! {
    ClientDnsNames by client: client; records
}
with_tail! {
    Holding by client: address begin end client hardware giaddr relay_agent_information host_name;
        member; without assigned_name
}
with_tail! {
    Conflict by client: at index address member session sequence client hardware until cltt;
        committed; without is_of_transfer
}
