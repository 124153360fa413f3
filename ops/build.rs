//! Links libstdc++ into the program, so that it runs on systems whose own is older.
//!
//! The crate of RocksDB asks for `-lstdc++`. The linker takes the first folder that has this
//! library in any form, so it is given one that has only the archive.

use std::path::PathBuf;
use std::process::Command;
use std::{env, fs, io};

const ARCHIVE: &str = "libstdc++.a";

fn main() -> io::Result<()> {
    println!("cargo::rerun-if-env-changed=CXX");
    let compiler = env::var("CXX").unwrap_or_else(|_| "c++".to_owned());
    let mut words = compiler.split_whitespace();
    let mut command = Command::new(words.next().unwrap_or("c++"));
    let found = command.args(words).arg(format!("-print-file-name={ARCHIVE}")).output();
    let found = found.map(|output| String::from_utf8_lossy(&output.stdout).trim().to_owned());
    let archive = PathBuf::from(found.unwrap_or_default());
    // Without the archive, the program needs the shared library. `package.sh` refuses it then.
    if !archive.is_absolute() || env::var_os("HOST") != env::var_os("TARGET") {
        return Ok(());
    }
    let folder = PathBuf::from(env::var_os("OUT_DIR").ok_or(io::ErrorKind::NotFound)?);
    fs::copy(&archive, folder.join(ARCHIVE))?;
    println!("cargo::rerun-if-changed={}", archive.display());
    println!("cargo::rustc-link-search=native={}", folder.display());
    Ok(())
}
