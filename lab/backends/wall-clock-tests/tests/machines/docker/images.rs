//! The images of users. The tests build them from this computer's static busybox and musl.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;
use std::{fs, thread};

use serde_json::json;
use sha2::{Digest, Sha256};

use crate::docker::engine;
use crate::software::{self, bench, shell};

const BUSYBOX: &str = "/bin/busybox";
pub(super) const SLEEP: &str = "type: generic-application, command: sleep 600";

/// An image of the engine, until it is dropped.
pub(super) struct Image(pub(super) String);

impl Image {
    /// `changes` are instructions of a Dockerfile, encoded for a URL.
    pub(super) fn import(name: &str, changes: &str, fill: impl Fn(&Path)) -> Self {
        let name = format!("looksalive-test-{name}:{}", std::process::id());
        let path = format!("/images/create?fromSrc=-&repo={name}{changes}");
        engine::send("POST", &path, &archive(fill));
        Self(name)
    }
}

impl Drop for Image {
    fn drop(&mut self) {
        engine::ask("DELETE", &format!("/images/{}?force=1", self.0));
    }
}

fn archive(fill: impl Fn(&Path)) -> Vec<u8> {
    let root = tempfile::tempdir().unwrap();
    for folder in ["bin", "etc", "lib", "usr"] {
        fs::create_dir(root.path().join(folder)).unwrap();
    }
    fill(root.path());
    let mut tar = Command::new("tar");
    tar.args(["-c", "--mode=a+rX", "-C"])
        .arg(root.path())
        .arg(".");
    tar.output().unwrap().stdout
}

pub(super) fn only_sleep(root: &Path) {
    fs::copy(BUSYBOX, root.join("bin/sleep")).expect("busybox-static is installed");
}

/// Like Alpine, and with libraries under the names of ours that would not work.
fn musl(root: &Path) {
    only_sleep(root);
    for tool in "sh cat chown env hostname id ls setsid test touch".split(' ') {
        symlink("sleep", root.join("bin").join(tool)).unwrap();
    }
    let loader = format!("/lib/ld-musl-{}.so.1", std::env::consts::ARCH);
    fs::copy(&loader, root.join(&loader[1..])).expect("musl is installed");
    for library in ["libc.so.6", "libm.so.6", "libgcc_s.so.1"] {
        symlink(&loader, root.join("lib").join(library)).unwrap();
    }
    fs::write(root.join("etc/passwd"), "nobody:x:65534:65534::/:/bin/sh\n").unwrap();
    fs::write(root.join("usr/own"), "").unwrap();
}

pub(crate) fn machines_get_what_the_file_says_with_an_image_and_without() {
    let image = Image::import("keys", "", musl);
    software::machines_get_what_the_file_says("docker", &format!("image: '{}',", image.0));
    software::machines_get_what_the_file_says("docker", "");
}

pub(crate) fn a_musl_image_keeps_its_files_environment_and_user() {
    let changes = "&changes=ENV+LD_LIBRARY_PATH%3D/lib&changes=ENV+PATH%3D/bin&changes=USER+nobody";
    let image = Image::import("musl", changes, musl);
    let defaults = format!("image: '{}'", image.0);
    let bench = bench("docker", &defaults, "user: 0, cap-add: SYS_ADMIN", SLEEP);
    bench.up();
    bench.online("app");
    let seen = shell(
        &bench,
        "cli",
        "echo $(id -u) $(ls /usr) $PATH $LD_LIBRARY_PATH",
    );
    assert_eq!(seen.as_deref(), Some("65534 own /bin /lib"));
    assert!(shell(&bench, "cli", "$LOOKSALIVE --version").is_some());
    // Bit 21 is CAP_SYS_ADMIN.
    let is_admin = |machine| {
        let status = shell(&bench, machine, "cat /proc/self/status").unwrap();
        let bounds = status.lines().find_map(|it| it.strip_prefix("CapBnd:\t"));
        u64::from_str_radix(bounds.unwrap(), 16).unwrap() & 1 << 21 != 0
    };
    assert!(is_admin("n1") && !is_admin("cli"));
}

pub(crate) fn an_image_needs_no_shell_but_has_to_have_its_users() {
    let image = Image::import("bare", "", only_sleep);
    let defaults = format!("image: '{}'", image.0);
    let good = bench(
        "docker",
        &defaults,
        "",
        &format!("{SLEEP}, is-alive: sleep 0"),
    );
    good.up();
    good.online("app");
    assert_eq!(shell(&good, "n1", "true"), None);
    let bad = bench("docker", &defaults, "", &format!("{SLEEP}, user: postgres"));
    let errors = String::from_utf8(bad.run(&bad.up_line()).stderr).unwrap();
    assert!(errors.contains("there is no user `postgres`"), "{errors}");
    assert!(!bad.root().exists());
}

pub(crate) fn a_missing_image_is_named_by_check_and_pulled_with_progress() {
    let registry = registry(archive(only_sleep));
    let errors_of = |name: &str, command: &str| {
        let bench = bench("docker", &format!("image: '{name}'"), "", SLEEP);
        let output = bench.run(&[&[command], &bench.up_line()[1..]].concat());
        (
            output.status.code(),
            String::from_utf8(output.stderr).unwrap(),
        )
    };
    let image = Image(format!("{registry}/there"));
    assert!(errors_of(&image.0, "check").1.contains("it will be pulled"));
    let (code, errors) = errors_of(&image.0, "up");
    assert!(code == Some(0) && errors.contains(" MiB\n"), "{errors}");
    assert!(!errors_of(&image.0, "check").1.contains("pulled"));
    let (code, errors) = errors_of(&format!("{registry}/absent"), "up");
    assert!(
        code == Some(3) && errors.contains("cannot pull image"),
        "{errors}"
    );
}

/// Serves the image `there:latest` of one layer on loopback; returns the registry's address.
fn registry(layer: Vec<u8>) -> String {
    let digest = |bytes: &[u8]| format!("sha256:{:x}", Sha256::digest(bytes));
    let kind = |name: &str| format!("application/vnd.docker.{name}");
    let refer = |name, bytes: &[u8]| {
        let size = bytes.len();
        let digest = digest(bytes);
        json!({ "mediaType": kind(name), "size": size, "digest": digest })
    };
    let architecture = &engine::ask("GET", "/version")["Arch"];
    let rootfs = json!({ "type": "layers", "diff_ids": [digest(&layer)] });
    let config = json!({ "architecture": architecture, "os": "linux", "rootfs": rootfs });
    let config = config.to_string().into_bytes();
    let media_type = kind("distribution.manifest.v2+json");
    let manifest = json!({
        "schemaVersion": 2,
        "mediaType": media_type,
        "config": refer("container.image.v1+json", &config),
        "layers": [refer("image.rootfs.diff.tar.gzip", &layer)],
    });
    let manifest = manifest.to_string().into_bytes();
    let files = [
        ("/v2/".to_owned(), Vec::new()),
        ("/v2/there/manifests/latest".to_owned(), manifest.clone()),
        (
            format!("/v2/there/manifests/{}", digest(&manifest)),
            manifest,
        ),
        (format!("/v2/there/blobs/{}", digest(&config)), config),
        (format!("/v2/there/blobs/{}", digest(&layer)), layer),
    ];
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    thread::spawn(move || {
        for stream in listener.incoming().flatten() {
            let _client_gone = answer(&stream, &files, &media_type);
        }
    });
    address
}

fn answer(
    mut stream: &std::net::TcpStream,
    files: &[(String, Vec<u8>)],
    media_type: &str,
) -> std::io::Result<()> {
    let mut reader = BufReader::new(stream);
    // An engine tries TLS first.
    if !reader
        .fill_buf()?
        .first()
        .is_some_and(u8::is_ascii_uppercase)
    {
        return stream.write_all(b"HTTP/1.0 400 Bad Request\r\n\r\n");
    }
    let head = reader
        .lines()
        .map_while(Result::ok)
        .take_while(|it| !it.is_empty());
    let head = head.collect::<Vec<_>>().join(" ");
    let found = files
        .iter()
        .find(|it| head.split(' ').nth(1) == Some(&it.0));
    let (status, body) = found.map_or(("404 Not Found", &[][..]), |it| ("200 OK", &it.1));
    let headers = format!(
        "Content-Type: {media_type}\r\nContent-Length: {}",
        body.len()
    );
    write!(stream, "HTTP/1.0 {status}\r\n{headers}\r\n\r\n")?;
    stream.write_all(if head.starts_with("HEAD") { &[] } else { body })
}
