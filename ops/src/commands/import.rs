//! `leasehold import`: the configuration and leases of another DHCP server.

use crate::terminal::progress::CommandProgress;
use anyhow::{Context, Result, bail};
use clap::{Args, Subcommand};
use ops_import::{Import, Sources, Weight};
use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufWriter, ErrorKind, Write};
use std::net::{IpAddr, Ipv4Addr, ToSocketAddrs};
use std::path::{Path, PathBuf};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Import dhcpd.conf and dhcpd.leases of ISC dhcpd
    IscDhcpd {
        /// dhcpd.conf
        config: PathBuf,
        #[command(flatten)]
        arguments: Arguments,
    },
    /// Import kea-dhcp4.conf and the lease file of Kea
    Kea {
        /// kea-dhcp4.conf, and kea-dhcp-ddns.conf if Kea updates DNS
        #[arg(required = true)]
        configs: Vec<PathBuf>,
        #[command(flatten)]
        arguments: Arguments,
    },
}

#[derive(Debug, Args)]
pub(crate) struct Arguments {
    /// Lease file. Give it once for each server of a failover pair: the newer record counts
    #[arg(long, value_name = "FILE")]
    leases: Vec<PathBuf>,
    /// Folder for network.toml, hosts.jsonl, leases.jsonl and review.txt
    #[arg(long, value_name = "FOLDER")]
    into: PathBuf,
}

pub(crate) fn run(command: Command) -> Result<()> {
    let now = jiff::Timestamp::now().as_second();
    let (import, folder) = match command {
        Command::IscDhcpd { config, arguments } => {
            let (mut files, leases) = Files::new(&config, &arguments);
            let config = config.display().to_string();
            (ops_import::isc_dhcpd(&config, &leases, &mut files, now)?, arguments.into)
        }
        Command::Kea { configs, arguments } => {
            let (mut files, leases) = Files::new(&configs[0], &arguments);
            (ops_import::kea(&names(&configs), &leases, &mut files, now)?, arguments.into)
        }
    };
    write(&import, &folder)
}

fn names(paths: &[PathBuf]) -> Vec<String> {
    paths.iter().map(|path| path.display().to_string()).collect()
}

/// Files of the old server, and addresses from DNS.
struct Files {
    /// The folder of the configuration. It may be a copy with all included files.
    folder: PathBuf,
    /// The lease files. These, and those beside them, are read only from the given paths.
    leases: Vec<String>,
    addresses: BTreeMap<String, Vec<Ipv4Addr>>,
    /// The progress in the lease file that was read last.
    progress: Option<CommandProgress>,
}

impl Files {
    /// Also returns the names of the lease files.
    fn new(config: &Path, arguments: &Arguments) -> (Files, Vec<String>) {
        let folder = config.parent().unwrap_or(Path::new("")).to_owned();
        let leases = names(&arguments.leases);
        let (addresses, progress) = (BTreeMap::new(), None);
        (Files { folder, leases: leases.clone(), addresses, progress }, leases)
    }
}

impl Sources for Files {
    fn read(&mut self, path: &str) -> io::Result<Vec<u8>> {
        if self.leases.iter().any(|leases| path.starts_with(leases)) {
            let octets = fs::read(path)?;
            let len = octets.len() as u64;
            self.progress = Some(CommandProgress::bytes("reading leases", Some(len)));
            return Ok(octets);
        }
        let path = Path::new(path);
        let copy = path.file_name().map(|name| self.folder.join(name));
        let places = [Some(path.to_owned()), Some(self.folder.join(path)), copy];
        let mut missing = io::Error::from(ErrorKind::NotFound);
        for place in places.into_iter().flatten() {
            match fs::read(place) {
                Err(error) if error.kind() == ErrorKind::NotFound => missing = error,
                result => return result,
            }
        }
        Err(missing)
    }

    fn show_progress(&mut self, done: usize) {
        self.progress.iter_mut().for_each(|progress| progress.set(done as u64));
    }

    fn addresses(&mut self, name: &str) -> Vec<Ipv4Addr> {
        let find = || {
            let found = (name, 0).to_socket_addrs().into_iter().flatten();
            let ipv4 = found.filter_map(|address| match address.ip() {
                IpAddr::V4(address) => Some(address),
                IpAddr::V6(_) => None,
            });
            ipv4.collect()
        };
        self.addresses.entry(name.to_owned()).or_insert_with(find).clone()
    }
}

/// Writes the files, and prints their contents in short.
fn write(import: &Import, folder: &Path) -> Result<()> {
    fs::create_dir_all(folder).with_context(|| format!("cannot make {}", folder.display()))?;
    let network = folder.join("network.toml");
    write_new(&network, [&import.network[..]])?;
    let hosts = folder.join("hosts.jsonl");
    write_new(&hosts, import.hosts.iter().map(|line| format!("{line}\n")))?;
    let leases = folder.join("leases.jsonl");
    let mut progress = CommandProgress::count("writing leases", import.leases.len() as u64);
    let lines = import.leases.lines().map(|line| format!("{line}\n"));
    write_new(&leases, lines.inspect(|_| progress.add(1)))?;
    drop(progress);
    let review = folder.join("review.txt");
    write_new(&review, [import.report.to_string()])?;

    println!("{}: {} hosts", hosts.display(), import.hosts.len());
    println!("{}: {} leases that run", leases.display(), import.leases.len());
    if import.leases.outside() > 0 {
        let count = import.leases.outside();
        println!("  {count} more have addresses in no subnet of network.toml and are left out");
    }
    let count = |weight| import.report.count(weight);
    println!(
        "{}: {} statements were not carried over, {} have another effect, {} are not needed",
        review.display(),
        count(Weight::Missing),
        count(Weight::Changed),
        count(Weight::Unneeded)
    );
    let name = network.display().to_string();
    match ops_config::network(&name, &import.network) {
        Ok(settings) => println!("{name}: valid: {} subnets", settings.subnets.len()),
        Err(error) => {
            bail!("{error}\ncorrect this by hand, then run `leasehold config check {name}`")
        }
    }
    Ok(())
}

/// Writes a file that must not exist yet.
fn write_new<T: AsRef<str>>(path: &Path, texts: impl IntoIterator<Item = T>) -> Result<()> {
    let file = File::create_new(path).with_context(|| {
        format!("cannot write {}; name a folder without files of an earlier import", path.display())
    })?;
    let mut file = BufWriter::new(file);
    let written = texts.into_iter().try_for_each(|text| file.write_all(text.as_ref().as_bytes()));
    written.and_then(|()| file.flush()).with_context(|| format!("cannot write {}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the sample configurations of this format.
    fn samples(folder: &str, extension: &str) -> Vec<PathBuf> {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("import/samples").join(folder);
        let entries = fs::read_dir(folder).expect("the samples are there").flatten();
        let paths = entries.map(|entry| entry.path());
        paths.filter(|path| path.extension().is_some_and(|found| found == extension)).collect()
    }

    fn files(config: &Path) -> Files {
        let arguments = Arguments { leases: Vec::new(), into: PathBuf::new() };
        let mut files = Files::new(config, &arguments).0;
        // The samples have these names. The test sends no DNS queries.
        for name in ["resolver.example.net", "boot.example.net", "nowhere.example.net"] {
            files.addresses.insert(name.to_owned(), vec![Ipv4Addr::new(192, 0, 2, 66)]);
        }
        files
    }

    fn check(path: &Path, import: Result<Import, ops_import::ImportError>) {
        let import = import.unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        let name = path.display().to_string();
        let settings = ops_config::network(&name, &import.network);
        settings.unwrap_or_else(|error| panic!("{error}\n{}", import.network));
    }

    #[test]
    fn every_imported_configuration_passes_the_check() {
        let (dhcpd, kea) = (samples("dhcpd", "conf"), samples("kea", "json"));
        assert!(dhcpd.len() >= 3 && kea.len() >= 2);
        for path in dhcpd {
            let config = path.display().to_string();
            check(&path, ops_import::isc_dhcpd(&config, &[], &mut files(&path), 0));
        }
        for path in kea {
            let config = [path.display().to_string()];
            check(&path, ops_import::kea(&config, &[], &mut files(&path), 0));
        }
    }

    #[test]
    fn files_are_written_once() {
        let folder = tempfile::tempdir().expect("a folder");
        let into = folder.path().join("site");
        let config = folder.path().join("dhcpd.conf");
        fs::write(&config, "subnet 10.0.0.0 netmask 255.0.0.0 { }").expect("a file");
        let import = || {
            let arguments = Arguments { leases: Vec::new(), into: into.clone() };
            run(Command::IscDhcpd { config: config.clone(), arguments })
        };
        import().expect("the folder is new");
        let text = fs::read_to_string(into.join("network.toml")).expect("it was written");
        assert!(text.contains("10.0.0.0/8"), "{text}");
        let error = import().expect_err("the files are there").to_string();
        assert!(error.contains("network.toml; name a folder"), "{error}");
    }
}
