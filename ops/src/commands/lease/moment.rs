//! Parses times in the forms that abuse reports and logs have.

use jiff::civil::DateTime;
use jiff::fmt::rfc2822;
use jiff::tz::TimeZone;
use jiff::{Timestamp, ZonedDateTime};

const FORMS: &str = "use a format such as \"2026-12-16 15:00\", \"2026-12-16 14:00:00 UTC\" or \
                     \"2026-12-16 15:00:00 +0100\". Specify time zones other than UTC as numeric \
                     offsets, because time zone abbreviations are ambiguous";
/// Fewer digits are a date such as 20261216, and more are not seconds.
const UNIX_TIME_DIGITS: std::ops::RangeInclusive<usize> = 9..=10;

/// Parses a time with its zone, or a local time without one.
pub(super) fn moment(text: &str) -> Result<Timestamp, String> {
    if let Some(moment) = with_zone(text.trim()) {
        return Ok(moment);
    }
    let zone = match (TimeZone::try_system(), std::env::var_os("TZ")) {
        (Ok(zone), _) => zone,
        (Err(_), None) => TimeZone::UTC,
        (Err(_), Some(name)) => {
            return Err(format!(
                "TZ={} is not a time zone known to this machine; install tzdata, or use a time \
                 such as 2026-12-16T14:00:00Z",
                name.display()
            ));
        }
    };
    let local: Result<DateTime, _> = text.parse();
    let zoned = local.and_then(|local| local.to_zoned_datetime(zone));
    let moment = zoned.map(|zoned: ZonedDateTime| zoned.timestamp());
    moment.map_err(|_| FORMS.to_owned())
}

fn with_zone(text: &str) -> Option<Timestamp> {
    let iso = || text.parse().ok();
    let spaced_zone = || {
        let (time, zone) = text.rsplit_once(' ')?;
        let zone = if ["UTC", "GMT"].contains(&zone) { "Z" } else { zone };
        format!("{time}{zone}").parse().ok()
    };
    // RFC 2822 reads unknown zone names, such as CET, as UTC.
    let mail = || {
        let zone = text.split(" (").next()?.rsplit(' ').next()?;
        let is_certain = zone.starts_with(['+', '-']) || ["UTC", "GMT", "UT", "Z"].contains(&zone);
        rfc2822::parse(text).ok().filter(|_| is_certain).map(|it| it.timestamp())
    };
    let web_server = || Timestamp::strptime("%d/%b/%Y:%H:%M:%S %z", text).ok();
    let unix = || {
        let text = text.strip_prefix('@').unwrap_or(text);
        let (seconds, fraction) = text.split_once('.').unwrap_or((text, ""));
        let is_number = seconds.bytes().chain(fraction.bytes()).all(|c| c.is_ascii_digit());
        let seconds = Some(seconds).filter(|it| is_number && UNIX_TIME_DIGITS.contains(&it.len()));
        Timestamp::from_second(seconds?.parse().ok()?).ok()
    };
    iso().or_else(spaced_zone).or_else(mail).or_else(web_server).or_else(unix)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_forms_of_abuse_reports_name_the_same_moment() {
        for text in [
            "2026-12-29T14:03:00Z",
            "2026-12-29T15:03:00+01:00",
            "2026-12-29 14:03:00 UTC",
            "2026-12-29 14:03 GMT",
            "2026-12-29 15:03:00 +0100",
            "Tue, 29 Dec 2026 15:03:00 +0100 (CET)",
            "29 Dec 2026 14:03:00 GMT",
            "29/Dec/2026:09:03:00 -0500",
            "1798552980",
            "@1798552980.25",
        ] {
            assert_eq!(moment(text).map(|it| it.as_second()), Ok(1_798_552_980), "{text}");
        }
    }

    #[test]
    fn a_time_without_a_zone_is_local_and_an_ambiguous_one_is_refused() {
        assert!(moment("2026-12-16 15:00").is_ok());
        assert_eq!(moment("20261216"), moment("2026-12-16"));
        for text in
            ["yesterday", "2026-12-29 15:03:00 CET", "29 Dec 2026 15:03:00 CET", "1798552980000"]
        {
            assert_eq!(moment(text), Err(FORMS.to_owned()), "{text}");
        }
    }
}
