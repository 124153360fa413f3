//! The faults that a member gets, and how they end.

use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use tests::cluster::Cluster;
use tests::lab::Lab;
use tests::member::MemberProcess;
use tests::wait;

use crate::files;

/// A fault of one member's process, host or network.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fault {
    /// SIGKILL.
    Kill,
    /// SIGKILL, and its files lose what was not synced.
    PowerLoss,
    /// SIGKILL, and this seed damages one file of its databases. Its journal must be empty.
    Damage(u64),
    /// SIGSTOP, later SIGCONT: the host hangs.
    Hang,
    /// Its cable is out.
    Cut,
    /// It and the others do not hear each other; clients reach all.
    Split,
    /// The others do not hear it.
    Mute,
    /// It does not hear the others.
    Deaf,
    /// Its cable is out and in again, many times.
    Flap,
    /// Its wall clock is stepped by so many seconds, and later stepped back.
    ClockStep(i64),
    /// Its disk has no room.
    FullDisk,
    /// Each sync of its disk takes so long.
    SlowDisk(Duration),
    /// Its disk finishes nothing for so long, and then everything.
    HungDisk(Duration),
}

/// How long a flapping cable is out or in, in turn; milliseconds.
const FLAPS: [u64; 10] = [300, 700, 1500, 300, 900, 1300, 400, 1100, 1200, 500];

/// The file system of a disk that is going to be full; each member needs about a third of it.
const SMALL_DISK_MIB: u32 = 192;

impl Fault {
    /// Whether the member answers clients while the fault lasts, as far as the fault itself goes.
    pub(crate) fn leaves_it_serving(self) -> bool {
        !self.stops_it() && !matches!(self, Fault::Cut | Fault::Flap)
    }

    /// Whether the member stops working.
    pub(crate) fn stops_it(self) -> bool {
        use Fault::*;
        matches!(self, Kill | PowerLoss | Damage(_) | Hang | FullDisk)
    }

    /// Whether the member loses the others.
    pub(crate) fn isolates(self) -> bool {
        matches!(self, Fault::Cut | Fault::Split | Fault::Mute | Fault::Deaf)
    }

    /// Makes ready, before its first start, a member that this will happen to.
    pub(crate) fn prepare(
        self,
        lab: &mut Lab,
        member: &mut MemberProcess,
        library: &Path,
    ) -> Result<()> {
        match self {
            Fault::FullDisk => lab.mount_disk(member.data_dir(), SMALL_DISK_MIB),
            Fault::ClockStep(_) | Fault::SlowDisk(_) | Fault::HungDisk(_) => {
                let host = host_file(member);
                fs::write(&host, [0; 16])?;
                member.set_environment("LD_PRELOAD", &library.display().to_string());
                member.set_environment("FAULTY_HOST", &host.display().to_string());
                Ok(())
            }
            Fault::PowerLoss => {
                let notes = synced_file(member);
                member.set_environment("LD_PRELOAD", &library.display().to_string());
                member.set_environment("FAULTY_HOST_SYNCED", &notes.display().to_string());
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Protects the files that a command has written from [`Fault::PowerLoss`], which knows only
    /// the syncs of the member's own process.
    pub(crate) fn note_synced(member: &MemberProcess) -> Result<()> {
        files::note_synced(&member.data_dir(), &synced_file(member))
    }

    /// Makes the next start of a member that was prepared for [`Fault::PowerLoss`] look like a reboot.
    pub(crate) fn change_boot_id(member: &mut MemberProcess, boot_id: u64) -> Result<()> {
        let file = member.config_path().with_file_name("boot-id");
        member.set_environment("FAULTY_HOST_BOOT_ID", &file.display().to_string());
        Ok(fs::write(file, format!("{boot_id:032x}"))?)
    }

    /// Lets it happen to member `id`; a flapping cable has flapped when this returns.
    pub(crate) fn strike(self, lab: &Lab, cluster: &mut Cluster, id: u64) -> Result<()> {
        let others = lab.others(id);
        let member = &mut cluster.members[id as usize - 1];
        match self {
            Fault::Kill => member.kill(),
            Fault::PowerLoss => {
                member.kill()?;
                files::lose_unsynced(&member.data_dir(), &synced_file(member))
            }
            Fault::Damage(seed) => {
                member.kill()?;
                println!("{}: {}", member.name, files::damage(&member.data_dir(), seed)?);
                Ok(())
            }
            Fault::Hang => member.pause(),
            Fault::Cut => lab.cut(id),
            Fault::Split => {
                others.iter().try_for_each(|other| lab.deafen(*other, &[id]))?;
                lab.deafen(id, &others)
            }
            Fault::Mute => others.iter().try_for_each(|other| lab.deafen(*other, &[id])),
            Fault::Deaf => lab.deafen(id, &others),
            Fault::Flap => {
                for pair in FLAPS.chunks(2) {
                    lab.cut(id)?;
                    wait::hold(Duration::from_millis(pair[0]));
                    lab.plug(id)?;
                    wait::hold(Duration::from_millis(pair[1]));
                }
                Ok(())
            }
            Fault::ClockStep(seconds) => turn(member, 0, seconds),
            Fault::FullDisk => fill(&member.data_dir()),
            Fault::SlowDisk(each) | Fault::HungDisk(each) => {
                turn(member, 8, each.as_micros() as i64)
            }
        }
    }

    /// Ends it.
    pub(crate) fn heal(self, lab: &Lab, cluster: &mut Cluster, id: u64) -> Result<()> {
        let member = &mut cluster.members[id as usize - 1];
        match self {
            Fault::Kill | Fault::PowerLoss | Fault::Damage(_) => member.start(),
            Fault::Hang => member.resume(),
            Fault::Cut | Fault::Flap => lab.plug(id),
            Fault::Split | Fault::Mute | Fault::Deaf => lab.hear_all(),
            Fault::ClockStep(_) => turn(member, 0, 0),
            Fault::SlowDisk(_) | Fault::HungDisk(_) => turn(member, 8, 0),
            Fault::FullDisk => {
                fs::remove_file(filler(&member.data_dir()))?;
                wait::until("service without a restart", wait::TIMEOUT, || {
                    member.is_ready().then_some(())
                })
                .with_context(|| member.last_words())
            }
        }
    }
}

fn host_file(member: &MemberProcess) -> PathBuf {
    member.config_path().with_file_name("host")
}

fn synced_file(member: &MemberProcess) -> PathBuf {
    member.config_path().with_file_name("synced")
}

/// Sets one of the two numbers of a member's host file.
fn turn(member: &MemberProcess, at: u64, value: i64) -> Result<()> {
    let file = File::options().write(true).open(host_file(member))?;
    file.write_all_at(&value.to_ne_bytes(), at).context("cannot write the host file")
}

fn filler(disk: &Path) -> PathBuf {
    disk.join("filler")
}

/// Takes all that is left of a disk, to the last octet.
fn fill(disk: &Path) -> Result<()> {
    let file = File::create(filler(disk))?;
    let (block, mut at) = ([0; 1 << 16], 0);
    for length in [block.len(), 1] {
        while let Ok(written @ 1..) = file.write_at(&block[..length], at) {
            at += written as u64;
        }
    }
    Ok(())
}

/// Builds the library that makes a host faulty.
pub(crate) fn build_library(folder: &Path) -> Result<PathBuf> {
    let (source, library) = (folder.join("faulty_host.c"), folder.join("faulty_host.so"));
    fs::write(&source, include_str!("faulty_host.c"))?;
    let mut compiler = Command::new("cc");
    compiler.args(["-shared", "-fPIC", "-O2", "-o"]).arg(&library).arg(&source);
    let output = compiler.output().context("no C compiler")?;
    ensure!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Ok(library)
}
