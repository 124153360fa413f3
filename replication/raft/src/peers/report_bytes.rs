//! The encoding of the reports between members.

use crate::consensus::codec::{self, Reader};
use crate::error::Malformed;
use crate::limits;
use bytes::Bytes;
use replication_ledger::{Checksum, LeaseKey, MemberId, Session, Timestamp, Version};
use replication_member::{Mode, Needs, Report, limits::STARVED_POOLS_MAX};

/// Format 6 numbers the rules of `apply` apart from the version. They have only this number.
const APPLY_VERSION: u8 = 1;

/// Values of the flag `is_deaf`. Earlier releases read those that they do not know as true.
const LEAVING: u8 = 1;
const EXITING: u8 = 2;
const IMPAIRED: u8 = 3;

/// The most bytes of the number of a release.
const RELEASE_LEN_MAX: usize = 32;

pub(crate) fn encode_report(report: &Report) -> Bytes {
    encode_answer(report, None)
}

/// Encodes the answer to a report. A program that reads only format 6 takes none with a release.
pub(crate) fn encode_answer(report: &Report, release: Option<&str>) -> Bytes {
    let mode = Mode::ALL.iter().position(|mode| *mode == report.mode);
    // The list names every mode, and there are fewer than 256.
    let mode = mode.and_then(|position| u8::try_from(position).ok()).unwrap_or(u8::MAX);
    codec::encode(|writer| {
        writer.u64(report.member.0).u64(report.session.0).u8(mode);
        writer.u64(report.last_index).u64(report.applied_index).u64(report.settled_index);
        writer.u8(report.newest.0).u8(APPLY_VERSION);
        writer.u64(report.checksum.index).u64(report.checksum.value).u64(report.wall.0);
        writer.option(report.quorum_age_millis, |writer, age| {
            writer.u32(age);
        });
        writer.send_time(report.send_time);
        for send_time in [report.seen, report.echo] {
            writer.option(send_time, |writer, send_time| {
                writer.send_time(send_time);
            });
        }
        writer.list(report.reached.iter().take(limits::REACHED_MEMBERS_MAX), |writer, member| {
            writer.u64(member.0);
        });
        if release.is_some() || report.needs.is_some() {
            writer.text(release.unwrap_or_default());
        }
        if let Some(needs) = &report.needs {
            writer.u8(match needs {
                Needs { is_exiting: true, .. } => EXITING,
                Needs { is_leaving: true, .. } => LEAVING,
                Needs { is_deaf: true, .. } => IMPAIRED,
                _ => 0,
            });
            writer.list(needs.starved.iter(), |writer, pool| {
                writer.u64(pool.to_bits());
            });
        }
    })
}

pub(crate) fn decode_report(body: Bytes) -> Result<Report, Malformed> {
    decode_answer(body).map(|(report, _)| report)
}

pub(crate) fn decode_answer(body: Bytes) -> Result<(Report, Option<String>), Malformed> {
    let mut reader = Reader::new("report", body);
    let mut report = read_report(&mut reader)?;
    let release = reader.has_more().then(|| reader.text()).transpose()?;
    report.needs = reader.has_more().then(|| read_needs(&mut reader)).transpose()?;
    let is_number = |text: &String| {
        (1..=RELEASE_LEN_MAX).contains(&text.len())
            && text.bytes().all(|octet| octet.is_ascii_alphanumeric() || b".-+".contains(&octet))
    };
    reader.finish((report, release.filter(is_number)))
}

fn read_needs(reader: &mut Reader) -> Result<Needs, Malformed> {
    let flag = reader.u8()?;
    let starved = reader.list(|reader| reader.u64().map(LeaseKey::from_bits))?;
    match starved.len() <= STARVED_POOLS_MAX {
        true => Ok(Needs {
            is_deaf: flag != 0,
            is_leaving: flag == LEAVING || flag == EXITING,
            is_exiting: flag == EXITING,
            starved,
        }),
        false => Err(reader.malformed()),
    }
}

fn read_report(reader: &mut Reader) -> Result<Report, Malformed> {
    let (member, session) = (MemberId(reader.u64()?), Session(reader.u64()?));
    let mode = usize::from(reader.u8()?);
    let mode = Mode::ALL.get(mode).copied().ok_or(reader.malformed())?;
    let report = Report {
        member,
        session,
        mode,
        last_index: reader.u64()?,
        applied_index: reader.u64()?,
        settled_index: reader.u64()?,
        newest: match reader.array()? {
            [newest, APPLY_VERSION] => Version(newest),
            _ => return Err(reader.malformed()),
        },
        checksum: Checksum { index: reader.u64()?, value: reader.u64()? },
        wall: Timestamp(reader.u64()?),
        quorum_age_millis: reader.option(Reader::u32)?,
        send_time: reader.send_time()?,
        seen: reader.option(Reader::send_time)?,
        echo: reader.option(Reader::send_time)?,
        reached: reader.list(|reader| reader.u64().map(MemberId))?,
        needs: None,
    };
    if report.reached.len() > limits::REACHED_MEMBERS_MAX {
        return Err(reader.malformed());
    }
    Ok(report)
}

#[cfg(test)]
mod tests {
    use super::*;
    use replication_member::{BootTime, SendTime};

    #[test]
    fn a_report_arrives_as_it_was() {
        let send_time = |at| SendTime { run: 7, at: BootTime(at) };
        for mode in Mode::ALL {
            let report = Report {
                member: MemberId(1),
                session: Session(2),
                mode,
                last_index: 3,
                applied_index: 4,
                settled_index: 5,
                newest: Version(7),
                checksum: Checksum { index: 8, value: 9 },
                wall: Timestamp(10),
                quorum_age_millis: Some(11),
                send_time: send_time(-12),
                seen: Some(send_time(13)),
                echo: None,
                reached: vec![MemberId(2), MemberId(3)],
                needs: None,
            };
            let needs = Some(Needs {
                is_deaf: true,
                is_leaving: true,
                is_exiting: true,
                starved: vec![LeaseKey::LAST],
            });
            let needy = Report { needs, ..report.clone() };
            assert_eq!(decode_answer(encode_report(&needy)), Ok((needy, None)));
            let bytes = encode_report(&report);
            let release = |sent| decode_answer(encode_answer(&report, sent)).map(|answer| answer.1);
            assert_eq!(release(Some("0.2.0-rc.1")), Ok(Some("0.2.0-rc.1".to_owned())));
            assert_eq!(release(Some("\x1b[2J")), Ok(None));
            assert_eq!(release(None), Ok(None));
            assert_eq!(decode_report(bytes.clone()), Ok(report));
            for len in 0..bytes.len() {
                assert!(decode_report(bytes.slice(..len)).is_err(), "cut to {len}");
            }
        }
    }
}
