//! The limits of the configuration file.

use replication_ledger::{KeyDefinition, Value};

/// The most classes. Every message is compared with each of them.
pub const CLASSES_MAX: usize = 256;
/// The most `[[when]]` of one subnet or pool, with those of the levels around the subnet.
pub const CONDITIONALS_MAX: usize = 64;
/// The longest expression in octets. It has room for some thousand hardware addresses.
pub const EXPRESSION_LEN_MAX: usize = 64 << 10;
/// The most levels of an expression.
pub const EXPRESSION_DEPTH_MAX: usize = 32;
/// The most comparisons in one expression. A list counts as one, and so does each operation of a
/// value.
pub const EXPRESSION_QUESTIONS_MAX: usize = 256;
/// The most comparisons in the expressions of all classes together.
pub const CLASS_QUESTIONS_MAX: usize = 4096;
/// The maximum number of `[[key]]` sections.
pub const KEYS_MAX: usize = 8;
/// The longest name of a key in octets.
pub const KEY_NAME_LEN_MAX: usize = 32;
/// The maximum number of operations in one value.
pub const VALUE_OPERATIONS_MAX: usize = 64;
/// The maximum number of intermediate results of a value that wait for a later operation.
pub const VALUE_DEPTH_MAX: usize = 8;
/// The most reservations by expression in one subnet. Every message from its link is compared with
/// each of them.
pub const EXPRESSION_RESERVATIONS_MAX: usize = 64;
/// The longest name of a subnet in octets.
pub const SUBNET_NAME_LEN_MAX: usize = 200;
/// The longest note of a subnet in octets.
pub const SUBNET_NOTE_LEN_MAX: usize = 4096;
/// The most labels of one subnet or host.
pub const LABELS_MAX: usize = 32;
/// The longest label in octets.
pub const LABEL_LEN_MAX: usize = 63;
/// The longest lifetime of an IPv6 lease, and the longest `hold`, in days.
pub const LIFETIME_DAYS_MAX: u32 = 3650;
/// The longest value of a DHCPv6 option in octets.
pub const OPTION6_LEN_MAX: usize = 1024;
/// The most reserved prefixes of one host.
pub const HOST_PREFIXES_MAX: usize = 16;
/// The maximum number of RADIUS servers for access or accounting. A request may need a socket for each.
pub const RADIUS_SERVERS_MAX: usize = 4;
/// The longest RADIUS secret or User-Password in bytes (RFC 2865 section 5.2).
pub const RADIUS_SECRET_LEN_MAX: usize = 128;
/// The longest value of a RADIUS attribute in bytes (RFC 2865 section 5).
pub const RADIUS_ATTRIBUTE_LEN_MAX: usize = 253;

const _: () = assert!(
    KEYS_MAX <= KeyDefinition::COUNT_MAX
        && VALUE_OPERATIONS_MAX <= Value::OPERATIONS_MAX
        && VALUE_DEPTH_MAX <= Value::DEPTH_MAX
);
