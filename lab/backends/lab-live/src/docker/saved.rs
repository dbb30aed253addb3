//! Builds the default image of machines as one file in the format of `docker save`, which container
//! engines and registry tools read.

use std::io;
use std::path::Path;

use serde_json::{Value, json};

use super::IMAGE_LABEL;
use super::image::{Image, PROGRAM};
use crate::hash::hash;

/// An image in a file.
#[derive(Clone, Debug)]
pub struct SavedImage {
    /// Its name with the tag.
    pub name: String,
    /// The file's content, which is reproducible for a given program.
    pub archive: Vec<u8>,
}

/// Builds the image of a program, with the libraries that it is linked with.
///
/// # Errors
/// When one of these files cannot be read.
pub fn saved_image(program: &Path) -> io::Result<SavedImage> {
    let image = Image::of(program)?;
    let layer = image.archive()?;
    let config = config(&image, &hash(&layer)).to_string();
    let layer_name = "layer.tar";
    let config_name = format!("{}.json", hash(config.as_bytes()));
    let manifest = json!([{
        "Config": config_name,
        "RepoTags": [image.name()],
        "Layers": [layer_name],
    }]);
    let mut archive = tar::Builder::new(Vec::new());
    for (name, content) in [
        (config_name.as_str(), config.as_bytes()),
        (layer_name, &layer),
        ("manifest.json", manifest.to_string().as_bytes()),
    ] {
        let mut header = tar::Header::new_gnu();
        header.set_size(content.len() as u64);
        header.set_mode(0o644);
        archive.append_data(&mut header, name, content)?;
    }
    Ok(SavedImage {
        name: image.name(),
        archive: archive.into_inner()?,
    })
}

/// Returns the name of the image of a program.
///
/// # Errors
/// When the program or one of its libraries cannot be read.
pub fn image_name(program: &Path) -> io::Result<String> {
    Ok(Image::of(program)?.name())
}

fn config(image: &Image, layer: &str) -> Value {
    json!({
        "architecture": architecture(),
        "os": "linux",
        "config": {
            "Entrypoint": [PROGRAM],
            "Labels": { IMAGE_LABEL: image.tag() },
        },
        "rootfs": { "type": "layers", "diff_ids": [format!("sha256:{layer}")] },
    })
}

/// Returns this computer's architecture by its Go name, which container images use.
fn architecture() -> &'static str {
    match std::env::consts::ARCH {
        "x86_64" => "amd64",
        "x86" => "386",
        "aarch64" => "arm64",
        "loongarch64" => "loong64",
        "powerpc64" => "ppc64le",
        other => other,
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    #[test]
    fn a_saved_image_names_a_config_and_a_layer_by_their_hashes() {
        let program = std::env::current_exe().unwrap();
        let saved = saved_image(&program).unwrap();
        assert_eq!(saved.name, image_name(&program).unwrap());
        let mut archive = tar::Archive::new(saved.archive.as_slice());
        let mut files = std::collections::BTreeMap::new();
        for entry in archive.entries().unwrap() {
            let mut entry = entry.unwrap();
            let name = entry.path().unwrap().display().to_string();
            let mut content = Vec::new();
            entry.read_to_end(&mut content).unwrap();
            files.insert(name, content);
        }
        let manifest: Value = serde_json::from_slice(&files["manifest.json"]).unwrap();
        assert_eq!(manifest[0]["RepoTags"][0], saved.name);
        let config = manifest[0]["Config"].as_str().unwrap();
        assert_eq!(config, format!("{}.json", hash(&files[config])));
        let config: Value = serde_json::from_slice(&files[config]).unwrap();
        let layer = &files[manifest[0]["Layers"][0].as_str().unwrap()];
        assert_eq!(
            config["rootfs"]["diff_ids"][0],
            format!("sha256:{}", hash(layer))
        );
    }
}
