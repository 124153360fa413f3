//! The reasons why a client on a link with RADIUS is served differently than RADIUS intends.

/// The reason for an unexpected lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RadiusNote {
    /// RADIUS could not be asked, so the lease is short.
    Provisional,
    /// An address or a pool of the Access-Accept could not be used.
    Incomplete,
}

impl RadiusNote {
    pub(crate) const ALL: [Self; 2] = [Self::Provisional, Self::Incomplete];

    pub(crate) fn as_str(self) -> &'static str {
        match self {
            Self::Provisional => "radius_provisional",
            Self::Incomplete => "radius_incomplete",
        }
    }
}
