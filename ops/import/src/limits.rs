//! The limits of the importer.

/// The most octets of all files of a configuration together.
pub const CONFIG_LEN_MAX: usize = 256 << 20;
/// The most octets of one file with leases, or of one export of a Windows server.
pub const FILE_LEN_MAX: usize = 4 << 30;
/// The most files that a configuration may include. A repeated file counts each time.
pub const INCLUDES_MAX: usize = 10_000;
/// The most levels at which files may include one another.
pub const INCLUDE_DEPTH_MAX: usize = 16;
/// The most levels of nested blocks, lists and expressions.
pub const DEPTH_MAX: usize = 64;

/// The most subclasses in the expression of a class. If there are more, they become hosts.
pub const CLASS_ADDRESSES_MAX: usize = 1000;
/// The most classes that are made for the conditions and lease times of hosts.
pub const GENERATED_CLASSES_MAX: usize = 128;
/// The most values that one option of a subnet may have for different clients.
pub const CASES_MAX: usize = 24;
/// The most combinations of conditions that are tried to find these values.
pub const TRIALS_MAX: usize = 1024;
/// The most tags of dnsmasq hosts, and of subscribers, that become classes. With more, each host
/// gets its own options.
pub const HOST_TAG_CLASSES_MAX: usize = 10;
/// The most combinations of identifiers that one dnsmasq line may select.
pub const COMBINATIONS_MAX: usize = 256;
/// The most subscribers that the `match` of a dnsmasq range lists. With more, they get a class.
pub const SUBSCRIBERS_PER_POOL_MAX: usize = 8;
/// The classes that subscribers leave for other purposes.
pub const SPARE_CLASSES: usize = 32;
/// The most kinds of ranges in which the options of a dnsmasq host without an address are compared.
pub const COMPARED_RANGES_MAX: usize = 16;
/// The most classes that stay if hosts can replace them, and the most classes for the settings that
/// several subscribers share.
pub const KEPT_CLASSES_MAX: usize = 64;
/// The longest constant that an expression may produce, in octets.
pub const CONSTANT_LEN_MAX: usize = 4096;
/// The most classes for the settings of all dhcpd subclasses together.
pub const SUBCLASS_CLASSES_MAX: usize = 160;
/// The most variables of dhcpd.conf that replies may depend on.
pub const VARIABLES_MAX: usize = 64;
/// The most `case` labels of one `switch`.
pub const SWITCH_LABELS_MAX: usize = 1024;
/// The longest expression that is copied to the places that refer to its class, in octets.
pub const INLINED_LEN_MAX: usize = 1024;
/// The most classes that such an expression, or a pool that gets a `match`, may refer to.
pub const INLINED_MEMBERS_MAX: usize = 8;
/// The most dnsmasq ranges of one address that stay pools where a reservation would differ.
pub const SINGLE_POOLS_MAX: usize = 112;
