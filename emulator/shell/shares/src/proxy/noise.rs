//! Tests that malformed requests from logged-on clients cause no panic, and that later clients are
//! still served.

use std::panic;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use base::Rng;

use super::message::command;
use super::talker::{Talker, open_file, open_folder, server, utf16};

const CLIENTS: u64 = 60;
const REQUESTS: usize = 60;
/// The output length that requests ask for.
const LONG: u32 = 4_096;
/// The timeout for malformed requests, which may get no response.
const SHORT_TIMEOUT: Duration = Duration::from_millis(50);

/// Returns valid request bodies (MS-SMB2 2.2.9 to 2.2.39) with their commands, for an open file.
fn sound(file: &[u8], name: &[u8]) -> Vec<(u64, Vec<u8>)> {
    let opened = [open_file(name), open_folder(name)];
    let closed = [&[24, 0, 1, 0, 0, 0, 0, 0], file].concat();
    let flushed = [&[24, 0, 0, 0, 0, 0, 0, 0], file].concat();
    let mut all: Vec<_> = opened
        .into_iter()
        .map(|body| (command::CREATE, body))
        .collect();
    all.extend([
        (command::CLOSE, closed),
        (7, flushed.clone()),
        (18, flushed),
    ]);
    all.extend(on_contents(file));
    all.extend(on_information(file, name));
    all
}

/// Returns valid bodies of READ, WRITE, LOCK, IOCTL and CHANGE_NOTIFY.
fn on_contents(file: &[u8]) -> Vec<(u64, Vec<u8>)> {
    let long = LONG.to_le_bytes();
    let none = [0; 16];
    let read = [&[49, 0, 0, 0][..], &long, &[0; 8], file, &[0; 17]];
    let write = [
        &[49, 0, 112, 0, 5, 0, 0, 0][..],
        &[0; 8],
        file,
        &none,
        b"hello",
    ];
    let lock = [
        &[48, 0, 1, 0, 0, 0, 0, 0][..],
        file,
        &[0; 8],
        &[9, 0, 0, 0, 0, 0, 0, 0],
        &none,
    ];
    let notify = [
        &[32, 0, 1, 0][..],
        &long,
        file,
        &[0xff, 0, 0, 0, 0, 0, 0, 0],
    ];
    let ask = |code: u32| {
        let head = [&[57, 0, 0, 0][..], &code.to_le_bytes(), file].concat();
        let sizes = [
            120, 0, 0, 0, 24, 0, 0, 0, 0, 0, 0, 0, 120, 0, 0, 0, 0, 0, 0, 0,
        ];
        [
            &head,
            &sizes[..],
            &long,
            &[1, 0, 0, 0, 0, 0, 0, 0],
            &[0; 24],
        ]
        .concat()
    };
    vec![
        (8, read.concat()),
        (9, write.concat()),
        (10, lock.concat()),
        (11, ask(0x0014_0078)),
        (11, ask(0x0009_8208)),
        (15, notify.concat()),
    ]
}

/// Returns valid bodies of QUERY_DIRECTORY, QUERY_INFO and SET_INFO.
fn on_information(file: &[u8], name: &[u8]) -> Vec<(u64, Vec<u8>)> {
    let long = LONG.to_le_bytes();
    let list = |class: u8| {
        let head = [33, 0, class, 0, 0, 0, 0, 0];
        [&head, file, &[96, 0, 2, 0], &long, b"*\0"].concat()
    };
    let query = |kind: u8, class: u8| {
        let head = [41, 0, kind, class];
        [&head, &long[..], &[0; 16], file, &[0]].concat()
    };
    let change = |class: u8, bytes: &[u8]| {
        let size = u32::try_from(bytes.len()).unwrap().to_le_bytes();
        let head = [33, 0, 1, class];
        [&head, &size[..], &[96, 0, 0, 0, 0, 0, 0, 0], file, bytes].concat()
    };
    let length = u32::try_from(name.len()).unwrap().to_le_bytes();
    let renamed = [&[0; 16][..], &length, name].concat();
    let queries = [(1, 18), (1, 22), (2, 5), (3, 0)].map(|(kind, class)| (16, query(kind, class)));
    let changes = [
        change(20, &[9, 0, 0, 0, 0, 0, 0, 0]),
        change(4, &[0; 40]),
        change(10, &renamed),
    ];
    let mut all = vec![(14, list(37)), (14, list(3))];
    all.extend(queries);
    all.extend(changes.map(|body| (17, body)));
    all
}

/// Corrupts some bytes, mostly to boundary values, and sometimes truncates the body.
fn spoil(body: &mut Vec<u8>, rng: &mut Rng) {
    for _ in 0..rng.below(4) {
        let at = usize::try_from(rng.below(body.len() as u64)).unwrap();
        let any = u8::try_from(rng.below(256)).unwrap();
        body[at] = *rng.pick(&[0, 1, 0x7f, 0xff, any]).unwrap();
    }
    if rng.chance(100_000) {
        body.truncate(usize::try_from(rng.below(body.len() as u64)).unwrap());
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn whatever_clients_say_nothing_panics_and_the_next_one_is_served() {
    let panics = Arc::new(AtomicUsize::new(0));
    let seen = Arc::clone(&panics);
    let usual = panic::take_hook();
    panic::set_hook(Box::new(move |what| {
        seen.fetch_add(1, Ordering::Relaxed);
        usual(what);
    }));
    let (_shares, _root, at) = server().await;
    for seed in 0..CLIENTS {
        let mut rng = Rng::new(seed, 0);
        let mut talker = Talker::log_on(at).await;
        // Each client uses its own file, so other clients' locks and deletions do not interfere.
        let own = utf16(&format!("file {seed}"));
        let name = if seed % 2 == 0 { &[] } else { &own[..] };
        let mut file = talker.open(name).await.expect("it opens");
        for _ in 0..REQUESTS {
            let (command, mut body) = rng.pick(&sound(&file, &own)).unwrap().clone();
            spoil(&mut body, &mut rng);
            talker.say(command, &body, SHORT_TIMEOUT).await;
            if command == command::CLOSE {
                file = talker.open(name).await.unwrap_or(file);
            }
        }
    }
    assert!(Talker::log_on(at).await.open(&utf16("last")).await.is_ok());
    assert_eq!(panics.load(Ordering::Relaxed), 0, "each is told above");
}
