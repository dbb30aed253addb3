//! Random sequences of operations on every kind of contents agree with a plain model.
//!
//! `SHARE_SEEDS=1-1000` chooses the seeds.

use std::collections::BTreeMap;
use std::mem::discriminant;

use base::Rng;
use smb_server::SmbResult;

use super::storing::{Memory, fill, free, open};
use super::*;

const STEPS: usize = 60;
/// The most that one operation needs, with the clusters that its folder may take.
const NEEDED_BYTES_MAX: u64 = 32_000;

/// Each path in lower case, with its last name as it is spelled, and its data if it is a file.
type Tree = BTreeMap<String, (String, Option<Vec<u8>>)>;

#[derive(Debug)]
enum Operation {
    Create(String, bool),
    Overwrite(String),
    /// Writes so many equal bytes at an offset.
    Write(String, usize, usize, u8),
    Truncate(String, usize),
    Remove(String),
    Rename(String, String, bool),
}

/// Names that differ in case, that FAT's library takes for aliases of each other, or cannot store.
const NAMES: [&str; 24] = [
    "a",
    "A",
    "a.",
    "0",
    "readme.md",
    "README.md",
    "long file name.txt",
    "LONGFI~1.TXT",
    "straße",
    "STRASSE",
    "strassenbahn",
    "straß~1",
    "k",
    "\u{212a}",
    "ΑΣ",
    "ασ",
    ".git",
    "...",
    " ",
    "日本語",
    "å+[1];=,",
    "🎉",
    "a\u{7f}",
    "a\u{ffff}",
];

fn key(path: &str) -> String {
    path.to_lowercase()
}

fn split(path: &str) -> (&str, &str) {
    path.rsplit_once('\\').unwrap_or(("", path))
}

fn draw(random: &mut Rng, tree: &Tree) -> Operation {
    let mut below = |end: usize| usize::try_from(random.below(end as u64)).unwrap();
    let known: Vec<_> = tree.iter().filter(|it| !it.0.starts_with('#')).collect();
    let mut place = |is_known: bool| {
        let other = known.get(below(known.len() + 1));
        let name = match below(8) {
            0 => "x".repeat(253 + below(3)),
            1 => "ä".repeat(126 + below(3)),
            _ => NAMES[below(NAMES.len())].to_owned(),
        };
        match other {
            Some((path, _)) if is_known && below(8) > 0 => (*path).clone(),
            Some((path, (_, None))) if path.len() < 600 => format!("{path}\\{name}"),
            _ => name,
        }
    };
    let old = place(true);
    let other = place(true);
    let new = place(false);
    match below(12) {
        0..=2 => Operation::Create(new, below(3) == 0),
        3 => Operation::Overwrite(if below(2) == 0 { old } else { new }),
        4..=6 => Operation::Write(
            old,
            below(9_000),
            1 + below(9_000),
            below(256).to_le_bytes()[0],
        ),
        7 => Operation::Truncate(old, below(3) * below(9_000)),
        8 => Operation::Remove(old),
        _ => Operation::Rename(old, if below(3) == 0 { other } else { new }, below(2) == 0),
    }
}

/// Returns the tree after an operation, or `None` if that must fail.
fn expected(tree: &Tree, operation: &Operation) -> Option<Tree> {
    let mut tree = tree.clone();
    let has_folder = |tree: &Tree, path: &str| {
        let folder = key(split(path).0);
        folder.is_empty() || tree.get(&folder).is_some_and(|it| it.1.is_none())
    };
    let name = |path: &str| split(path).1.to_owned();
    match operation {
        Operation::Create(path, is_folder) => {
            (has_folder(&tree, path) && !tree.contains_key(&key(path))).then_some(())?;
            tree.insert(key(path), (name(path), (!is_folder).then(Vec::new)));
        }
        Operation::Overwrite(path) => {
            has_folder(&tree, path).then_some(())?;
            let entry = tree
                .entry(key(path))
                .or_insert((name(path), Some(Vec::new())));
            entry.1.as_mut()?.clear();
        }
        Operation::Write(path, at, count, byte) => {
            let data = tree.get_mut(&key(path))?.1.as_mut()?;
            data.resize(data.len().max(at + count), 0);
            data[*at..at + count].fill(*byte);
        }
        Operation::Truncate(path, size) => tree.get_mut(&key(path))?.1.as_mut()?.resize(*size, 0),
        Operation::Remove(path) => {
            tree.remove(&key(path))?;
            tree.keys().all(|it| has_folder(&tree, it)).then_some(())?;
        }
        Operation::Rename(from, to, replaces) => {
            let (_, data) = tree.remove(&key(from))?;
            let inside = format!("{}\\", key(from));
            let moved: Vec<_> = tree
                .extract_if(.., |it, _| it.starts_with(&inside))
                .collect();
            has_folder(&tree, to).then_some(())?;
            let replaced = tree.insert(key(to), (name(to), data));
            replaced
                .is_none_or(|it| *replaces && it.1.is_some())
                .then_some(())?;
            let below_new = |at: &str| format!("{}\\{}", key(to), &at[inside.len()..]);
            tree.extend(moved.into_iter().map(|(at, it)| (below_new(&at), it)));
        }
    }
    Some(tree)
}

async fn perform(share: &dyn ShareBackend, operation: &Operation) -> SmbResult<()> {
    let file = async |name| open(share, name, OpenIntent::Open, false).await;
    match operation {
        Operation::Create(name, is_folder) => open(share, name, OpenIntent::Create, *is_folder)
            .await
            .map(drop),
        Operation::Overwrite(name) => open(share, name, OpenIntent::OverwriteOrCreate, false)
            .await
            .map(drop),
        Operation::Write(name, at, count, byte) => {
            let written = file(name)
                .await?
                .write(*at as u64, &vec![*byte; *count])
                .await?;
            assert_eq!(written as usize, *count);
            Ok(())
        }
        Operation::Truncate(name, size) => file(name).await?.truncate(*size as u64).await,
        Operation::Remove(name) => share.unlink(&path(name)).await,
        Operation::Rename(from, to, replaces) => {
            share.rename(&path(from), &path(to), *replaces).await
        }
    }
}

/// Returns what a client sees, but for the ballast.
async fn read_tree(share: &dyn ShareBackend) -> Tree {
    let mut tree = Tree::new();
    let mut folders = vec![String::new()];
    while let Some(folder) = folders.pop() {
        let handle = open(share, folder.trim_end_matches('\\'), OpenIntent::Open, true);
        for entry in handle.await.unwrap().list_dir(None).await.unwrap() {
            let name = entry.info.name.clone();
            let at = folder.clone() + &entry.info.name;
            let data = match (entry.info.is_directory, entry.info.end_of_file) {
                _ if name == "ballast" => continue,
                (true, _) => None,
                (false, 0) => Some(Vec::new()),
                (false, _) => Some(content(share, &at).await),
            };
            folders.extend(data.is_none().then(|| format!("{at}\\")));
            assert!(
                tree.insert(key(&at), (name, data)).is_none(),
                "{at} is listed twice"
            );
        }
    }
    tree
}

/// The kinds of contents.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Kind {
    Folder,
    Volume,
    /// A volume whose root has room for few more names.
    FullRoot,
}

/// Returns whether the manual gives this refusal of an operation that the model allows.
async fn is_documented(
    (share, kind): (&dyn ShareBackend, Kind),
    tree: &Tree,
    operation: &Operation,
    error: &SmbError,
) -> bool {
    let (old, new) = match operation {
        Operation::Create(new, _) | Operation::Overwrite(new) => ("", new.as_str()),
        Operation::Rename(old, new, _) => (old.as_str(), new.as_str()),
        Operation::Remove(old) => (old.as_str(), ""),
        _ => ("", ""),
    };
    let (folder, name) = split(new);
    // Of these names, two are aliases if they are equal in upper case, or one is like an 8.3 name.
    let plain = |path: &str| path.to_uppercase().trim_end_matches('.').to_owned();
    let is_alias = |it: &String| *it != key(new) && plain(it) == plain(new);
    match (error, kind) {
        (SmbError::NameInvalid, _) if name.len() > 255 => true,
        (SmbError::NotADirectory, Kind::Folder) => {
            tree.get(&key(old)).is_some_and(|it| it.1.is_none())
        }
        (_, Kind::Folder) => false,
        (SmbError::NameInvalid, _) => name.contains(['🎉', '\u{7f}', '\u{ffff}']),
        (SmbError::Exists, _) => name.contains('~') || tree.keys().any(is_alias),
        (SmbError::AccessDenied, _) => [old, new].iter().any(|it| it.ends_with("ß~1")),
        (SmbError::DiskFull, Kind::FullRoot) => folder.is_empty() && !name.is_empty(),
        (SmbError::DiskFull, _) => free(share).await < NEEDED_BYTES_MAX,
        _ => false,
    }
}

/// Plays one sequence, and returns the tree and the refusals that the model has not foreseen.
async fn play(share: &dyn ShareBackend, kind: Kind, seed: u64) -> (Tree, Vec<SmbError>) {
    let mut random = Rng::new(seed, 1);
    let mut refusals = Vec::new();
    let mut tree = read_tree(share).await;
    for step in 0..STEPS {
        let operation = draw(&mut random, &tree);
        let result = perform(share, &operation).await;
        let at = format!("seed {seed}, {kind:?}, step {step}: {operation:?} gave {result:?}");
        match (expected(&tree, &operation), result) {
            (Some(after), Ok(())) => tree = after,
            (None, Ok(()) | Err(SmbError::Io(_))) => panic!("{at}"),
            (None, Err(_)) => {}
            (Some(_), Err(error)) => {
                assert!(
                    is_documented((share, kind), &tree, &operation, &error).await,
                    "{at}"
                );
                refusals.push(error);
            }
        }
        assert!(read_tree(share).await == tree, "{at}");
    }
    (tree, refusals)
}

/// Plays one sequence on a copy of a disk, and checks what its next owner finds.
async fn play_on_volume(image: &[u8], kind: Kind, seed: u64) -> Vec<SmbError> {
    let disk = Memory::of(image.to_vec());
    let (share, _) = disk.share().await;
    let room = free(&share).await;
    let (tree, refusals) = play(&share, kind, seed).await;
    // Without an unmount, as after a crash.
    let (next, _) = Memory::of(disk.bytes()).share().await;
    assert!(read_tree(&next).await == tree, "seed {seed}");
    assert_eq!(free(&next).await, free(&share).await, "seed {seed}");
    let mut left: Vec<_> = tree.keys().collect();
    // An alias may have to wait for the removal of another file.
    for _ in 0..3 {
        for at in std::mem::take(&mut left).into_iter().rev() {
            if next.unlink(&path(at)).await.is_err() {
                left.insert(0, at);
            }
        }
    }
    // A root that has grown stays as large.
    let lost = room - free(&next).await;
    let grown = if image.len() > 32 << 20 { 8_192 } else { 0 };
    assert!(
        left.is_empty() && lost <= grown,
        "seed {seed}: {left:?}, {lost} bytes"
    );
    refusals
}

/// Returns the image of a disk with so many free bytes, and so many long names in its root.
async fn prepared(disk: Memory, left: u64, names: usize) -> Vec<u8> {
    let (share, mut unmounted) = disk.share().await;
    fill(&share, left).await;
    for number in 0..names {
        put(&share, &format!("#{number:x<254}"), b"").await;
    }
    drop(share);
    unmounted.wait_for(|it| *it).await.unwrap();
    disk.bytes()
}

#[tokio::test]
async fn sequences_with_odd_names_a_full_folder_and_a_full_disk_agree_with_a_plain_model() {
    let volumes = [
        (
            Kind::Volume,
            prepared(Memory::new(1 << 20), 500_000, 0).await,
        ),
        (Kind::Volume, prepared(Memory::new(1 << 20), 8_192, 0).await),
        (
            Kind::Volume,
            prepared(Memory::new(6 << 20), 16_384, 0).await,
        ),
        (
            Kind::Volume,
            prepared(Memory::new(34 << 20), 16_384, 0).await,
        ),
        (
            Kind::FullRoot,
            prepared(Memory::of_earlier_release(6 << 20), 2 << 20, 23).await,
        ),
    ];
    let mut refusals = Vec::new();
    for seed in test_depth::seeds("SHARE_SEEDS", 1..=test_depth::choose(24, 120)) {
        if let Some((kind, image)) = volumes.get(usize::try_from(seed % 6).unwrap()) {
            refusals.extend(play_on_volume(image, *kind, seed).await);
            continue;
        }
        let root = tempfile::tempdir().unwrap();
        let readable = std::os::unix::fs::PermissionsExt::from_mode(0o755);
        std::fs::set_permissions(root.path(), readable).unwrap();
        let share = AccessChecked::folder(root.path(), 0, Asker::default());
        refusals.extend(play(&share.await.unwrap(), Kind::Folder, seed).await.1);
    }
    for kind in [SmbError::DiskFull, SmbError::NameInvalid, SmbError::Exists] {
        let count = refusals
            .iter()
            .filter(|it| discriminant(*it) == discriminant(&kind))
            .count();
        eprintln!("{kind}: {count} refusals");
        assert!(count > 0, "no sequence has met the refusal `{kind}`");
    }
}
