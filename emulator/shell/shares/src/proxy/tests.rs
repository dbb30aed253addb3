//! Tests the responses that clients get for files, locks and copies.

use super::message::{HEADER_BYTES, Header, command, number, status};
use super::talker::{TIMEOUT, Talker, server, utf16};

const COPY_CHUNK: u32 = 0x0014_40f2;
const RESUME_KEY: u32 = 0x0014_0078;
const EXCLUSIVE: u8 = 2;
const UNLOCK: u8 = 4;
const FAIL_IMMEDIATELY: u8 = 0x10;

fn status_of(answer: Option<&Vec<u8>>) -> u64 {
    Header::Status.read(answer.expect("an answer"))
}

fn lock(file: &[u8], flags: u8) -> Vec<u8> {
    let range = [&[0; 8][..], &[9, 0, 0, 0, 0, 0, 0, 0], &[flags], &[0; 7]].concat();
    [&[48, 0, 1, 0, 0, 0, 0, 0], file, &range].concat()
}

fn control(code: u32, file: &[u8], input: &[u8]) -> Vec<u8> {
    let length = u32::try_from(input.len()).unwrap();
    let words = [120, length, 0, 0, 0, 64, 1, 0].map(u32::to_le_bytes);
    let head = [57_u32.to_le_bytes(), code.to_le_bytes()].concat();
    [&head, file, words.as_flattened(), input].concat()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_file_is_to_be_archived_and_is_the_same_in_capitals() {
    let (_shares, root, at) = server().await;
    let mut client = Talker::log_on(at).await;
    let file = client.open(&utf16("One.txt")).await.unwrap();
    let body = [&[41, 0, 1, 4, 40, 0, 0, 0][..], &[0; 16], &file, &[0]].concat();
    let answer = client.say(command::QUERY_INFO, &body, TIMEOUT).await;
    let attributes = number(&answer.expect("an answer"), HEADER_BYTES + 8 + 32, 4);
    assert_eq!(attributes, 0x20, "ARCHIVE alone");
    client.open(&utf16("ONE.TXT")).await.unwrap();
    assert_eq!(std::fs::read_dir(root.path()).unwrap().count(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_lock_waits_until_the_range_is_free_or_its_client_gives_up() {
    let (_shares, _root, at) = server().await;
    let mut one = Talker::log_on(at).await;
    let mut two = Talker::log_on(at).await;
    let first = one.open(&utf16("file")).await.unwrap();
    let second = two.open(&utf16("file")).await.unwrap();
    let exclusive = lock(&first, EXCLUSIVE);
    let taken = one.say(command::LOCK, &exclusive, TIMEOUT).await;
    assert_eq!(status_of(taken.as_ref()), 0);
    let hasty = lock(&second, EXCLUSIVE | FAIL_IMMEDIATELY);
    let refused = two.say(command::LOCK, &hasty, TIMEOUT).await;
    let not_granted = u64::from(status::LOCK_NOT_GRANTED);
    assert_eq!(status_of(refused.as_ref()), not_granted);
    let waiting = lock(&second, EXCLUSIVE);
    let waits = two.say(command::LOCK, &waiting, TIMEOUT).await;
    assert_eq!(status_of(waits.as_ref()), u64::from(status::PENDING));
    two.cancel(&waits.unwrap()).await;
    let ended = two.hear().await;
    assert_eq!(status_of(ended.as_ref()), u64::from(status::CANCELLED));
    let waits = two.say(command::LOCK, &waiting, TIMEOUT).await;
    assert_eq!(status_of(waits.as_ref()), u64::from(status::PENDING));
    one.say(command::LOCK, &lock(&first, UNLOCK), TIMEOUT).await;
    assert_eq!(status_of(two.hear().await.as_ref()), 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_file_is_copied_without_a_way_through_the_client() {
    let (_shares, root, at) = server().await;
    let data: Vec<u8> = (0..50_000_u32).flat_map(u32::to_le_bytes).collect();
    std::fs::write(root.path().join("source"), &data).unwrap();
    let mut client = Talker::log_on(at).await;
    let source = client.open(&utf16("source")).await.unwrap();
    let target = client.open(&utf16("target")).await.unwrap();
    let asked = control(RESUME_KEY, &source, &[]);
    let answer = client.say(command::IOCTL, &asked, TIMEOUT).await.unwrap();
    let key = answer[HEADER_BYTES + 48..][..24].to_vec();
    let length = u32::try_from(data.len()).unwrap();
    let copy_request = |key: &[u8], length: u32| {
        let head = [key, &[1, 0, 0, 0, 0, 0, 0, 0], &[0; 16]].concat();
        [&head[..], &length.to_le_bytes(), &[0; 4]].concat()
    };
    let asked = control(COPY_CHUNK, &target, &copy_request(&key, length));
    let answer = client.say(command::IOCTL, &asked, TIMEOUT).await.unwrap();
    assert_eq!(Header::Status.read(&answer), 0);
    let copied = [1, 0, length].map(u32::to_le_bytes);
    assert_eq!(answer[HEADER_BYTES + 48..], *copied.as_flattened());
    assert!(std::fs::read(root.path().join("target")).unwrap() == data);
    for (key, length, expected) in [
        (&[9; 24][..], 1, status::OBJECT_NAME_NOT_FOUND),
        (&key, 0, status::INVALID_PARAMETER),
        (&key, length + 1, status::INVALID_VIEW_SIZE),
    ] {
        let asked = control(COPY_CHUNK, &target, &copy_request(key, length));
        let answer = client.say(command::IOCTL, &asked, TIMEOUT).await;
        assert_eq!(status_of(answer.as_ref()), u64::from(expected));
    }
}
