//! The table of DHCPv6 options: code, name, format, document.
//!
//! Options that can be configured have the names of IANA, in lower case with hyphens. To add an
//! option, add a row.

use super::format::Format;
use crate::option_table::table;
use std::fmt;

/// The code of a DHCPv6 option.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct OptionCode(pub u16);

/// Name, format and source of a DHCPv6 option.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OptionDefinition {
    /// The code.
    pub code: OptionCode,
    /// The name in the configuration.
    pub name: &'static str,
    /// The format of the value.
    pub format: Format,
    /// The defining document.
    pub source: &'static str,
}

impl OptionCode {
    /// Returns the definition of the option. `None` if it is unknown.
    pub fn definition(self) -> Option<&'static OptionDefinition> {
        DEFINITIONS.get(DEFINITIONS.binary_search_by_key(&self, |row| row.code).ok()?)
    }

    /// Returns the option with this name.
    pub fn by_name(name: &str) -> Option<Self> {
        DEFINITIONS.iter().find(|row| row.name == name).map(|row| row.code)
    }

    /// False if the protocol itself writes the option.
    pub fn is_configurable(self) -> bool {
        self.definition().is_none_or(|row| row.format != Format::Protocol)
    }
}

impl fmt::Display for OptionCode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.definition() {
            Some(row) => f.write_str(row.name),
            None => write!(f, "option-{}", self.0),
        }
    }
}

/// Returns every known option, by ascending code.
pub fn definitions() -> &'static [OptionDefinition] {
    &DEFINITIONS
}

table! {
    1   CLIENT_ID                "client-id"                Protocol           "RFC 9915"
    2   SERVER_ID                "server-id"                Protocol           "RFC 9915"
    3   IA_NA                    "ia-na"                    Protocol           "RFC 9915"
    4   IA_TA                    "ia-ta"                    Protocol           "RFC 8415"
    5   IA_ADDRESS               "ia-address"               Protocol           "RFC 9915"
    6   OPTION_REQUEST           "option-request"           Protocol           "RFC 9915"
    7   PREFERENCE               "preference"               U8                 "RFC 9915"
    8   ELAPSED_TIME             "elapsed-time"             Protocol           "RFC 9915"
    9   RELAY_MESSAGE            "relay-message"            Protocol           "RFC 9915"
    11  AUTHENTICATION           "authentication"           Protocol           "RFC 9915"
    12  UNICAST                  "unicast"                  Protocol           "RFC 8415"
    13  STATUS_CODE              "status-code"              Protocol           "RFC 9915"
    14  RAPID_COMMIT             "rapid-commit"             Protocol           "RFC 9915"
    15  USER_CLASS               "user-class"               TextList           "RFC 9915"
    16  VENDOR_CLASS             "vendor-class"             VendorClass        "RFC 9915"
    17  VENDOR_OPTS              "vendor-opts"              VendorOptions      "RFC 9915"
    18  INTERFACE_ID             "interface-id"             Protocol           "RFC 9915"
    19  RECONFIGURE_MESSAGE      "reconfigure-message"      Protocol           "RFC 9915"
    20  RECONFIGURE_ACCEPT       "reconfigure-accept"       Protocol           "RFC 9915"
    21  SIP_SERVER_D             "sip-server-d"             DomainList         "RFC 3319"
    22  SIP_SERVER_A             "sip-server-a"             AddressList        "RFC 3319"
    23  DNS_SERVERS              "dns-servers"              AddressList        "RFC 3646"
    24  DOMAIN_LIST              "domain-list"              DomainList         "RFC 3646"
    25  IA_PD                    "ia-pd"                    Protocol           "RFC 9915"
    26  IA_PREFIX                "ia-prefix"                Protocol           "RFC 9915"
    27  NIS_SERVERS              "nis-servers"              AddressList        "RFC 3898"
    28  NISP_SERVERS             "nisp-servers"             AddressList        "RFC 3898"
    29  NIS_DOMAIN_NAME          "nis-domain-name"          DomainName         "RFC 3898"
    30  NISP_DOMAIN_NAME         "nisp-domain-name"         DomainName         "RFC 3898"
    31  SNTP_SERVERS             "sntp-servers"             AddressList        "RFC 4075"
    32  INFORMATION_REFRESH_TIME "information-refresh-time" RefreshTime        "RFC 9915"
    33  BCMCS_SERVER_D           "bcmcs-server-d"           DomainList         "RFC 4280"
    34  BCMCS_SERVER_A           "bcmcs-server-a"           AddressList        "RFC 4280"
    36  GEOCONF_CIVIC            "geoconf-civic"            GeoconfCivic       "RFC 4776"
    37  REMOTE_ID                "remote-id"                Protocol           "RFC 4649"
    38  SUBSCRIBER_ID            "subscriber-id"            Protocol           "RFC 4580"
    39  CLIENT_FQDN              "client-fqdn"              Protocol           "RFC 4704"
    40  PANA_AGENT               "pana-agent"               AddressList        "RFC 5192"
    41  NEW_POSIX_TIMEZONE       "new-posix-timezone"       Text               "RFC 4833"
    42  NEW_TZDB_TIMEZONE        "new-tzdb-timezone"        Text               "RFC 4833"
    43  ECHO_REQUEST             "echo-request"             Protocol           "RFC 4994"
    44  LQ_QUERY                 "lq-query"                 Protocol           "RFC 5007"
    45  CLIENT_DATA              "client-data"              Protocol           "RFC 5007"
    46  CLT_TIME                 "clt-time"                 Protocol           "RFC 5007"
    47  LQ_RELAY_DATA            "lq-relay-data"            Protocol           "RFC 5007"
    48  LQ_CLIENT_LINK           "lq-client-link"           Protocol           "RFC 5007"
    51  V6_LOST                  "v6-lost"                  DomainName         "RFC 5223"
    52  CAPWAP_AC_V6             "capwap-ac-v6"             AddressList        "RFC 5417"
    53  RELAY_ID                 "relay-id"                 Protocol           "RFC 5460"
    56  NTP_SERVER               "ntp-server"               NtpServers         "RFC 5908"
    57  V6_ACCESS_DOMAIN         "v6-access-domain"         DomainName         "RFC 5986"
    58  SIP_UA_CS_LIST           "sip-ua-cs-list"           DomainList         "RFC 6011"
    59  BOOTFILE_URL             "bootfile-url"             Url                "RFC 5970"
    60  BOOTFILE_PARAM           "bootfile-param"           TextList           "RFC 5970"
    61  CLIENT_ARCH_TYPE         "client-arch-type"         U16List            "RFC 5970"
    62  NII                      "nii"                      Opaque             "RFC 5970"
    64  AFTR_NAME                "aftr-name"                DomainName         "RFC 6334"
    65  ERP_LOCAL_DOMAIN_NAME    "erp-local-domain-name"    DomainName         "RFC 6440"
    66  RSOO                     "rsoo"                     Protocol           "RFC 6422"
    67  PREFIX_EXCLUDE           "prefix-exclude"           Protocol           "RFC 6603"
    68  VSS                      "vss"                      Protocol           "RFC 6607"
    79  CLIENT_LINKLAYER_ADDRESS "client-linklayer-address" Protocol           "RFC 6939"
    82  SOL_MAX_RT               "sol-max-rt"               RetransmissionTime "RFC 9915"
    83  INF_MAX_RT               "inf-max-rt"               RetransmissionTime "RFC 9915"
    86  V6_PCP_SERVER            "v6-pcp-server"            AddressList        "RFC 7291"
    88  DHCP4_O_DHCP6_SERVER     "dhcp4-o-dhcp6-server"     AddressList        "RFC 7341"
    94  S46_CONT_MAPE            "s46-cont-mape"            MapE               "RFC 7598"
    95  S46_CONT_MAPT            "s46-cont-mapt"            MapT               "RFC 7598"
    96  S46_CONT_LW              "s46-cont-lw"              Lightweight        "RFC 7598"
    100 LQ_BASE_TIME             "lq-base-time"             Protocol           "RFC 7653"
    101 LQ_START_TIME            "lq-start-time"            Protocol           "RFC 7653"
    102 LQ_END_TIME              "lq-end-time"              Protocol           "RFC 7653"
    103 CAPTIVE_PORTAL           "captive-portal"           Url                "RFC 8910"
    111 S46_PRIORITY             "s46-priority"             U16List            "RFC 8026"
    112 MUD_URL_V6               "mud-url-v6"               Url                "RFC 8520"
    135 RELAY_SOURCE_PORT        "relay-source-port"        Protocol           "RFC 8357"
    136 V6_SZTP_REDIRECT         "v6-sztp-redirect"         SztpRedirect       "RFC 8572"
    143 IPV6_ADDRESS_ANDSF       "ipv6-address-andsf"       AddressList        "RFC 6153"
    144 V6_DNR                   "v6-dnr"                   Opaque             "RFC 9463"
    148 ADDR_REG_ENABLE          "addr-reg-enable"          Protocol           "RFC 9686"
}
