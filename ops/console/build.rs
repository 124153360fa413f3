//! Lists the files of the console, so that src/files.rs embeds all of them.

use std::error::Error;
use std::path::{Path, PathBuf};
use std::{env, fs, io};

fn collect(folder: &Path, paths: &mut Vec<PathBuf>) -> io::Result<()> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.is_dir() {
            collect(&path, paths)?;
        } else if path
            .extension()
            .is_some_and(|it| ["js", "css", "svg", "html"].map(Some).contains(&it.to_str()))
        {
            paths.push(path);
        }
    }
    Ok(())
}

fn main() -> Result<(), Box<dyn Error>> {
    println!("cargo::rerun-if-changed=files");
    let mut paths = Vec::new();
    collect(Path::new("files"), &mut paths)?;
    paths.sort();
    let mut entries = String::new();
    for path in paths {
        let name = path.strip_prefix("files")?;
        entries += &format!(
            r#"({name:?}, include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/", {path:?}))),"#
        );
    }
    Ok(fs::write(Path::new(&env::var("OUT_DIR")?).join("files.rs"), format!("&[{entries}]"))?)
}
