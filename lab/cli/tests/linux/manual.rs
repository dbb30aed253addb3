//! The examples in the README and the manual work; docs/testing.md describes their forms.

use std::fs;
use std::io::Read;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use rustix::pty::{self, OpenptFlags};

/// A fenced block: its language and its text.
type Block = (String, String);

fn pages() -> Vec<(PathBuf, Vec<Block>)> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..");
    let docs = ["docs", "docs/guides"]
        .into_iter()
        .flat_map(|it| fs::read_dir(root.join(it)).unwrap());
    let paths = docs
        .map(|it| it.unwrap().path())
        .chain([root.join("README.md")]);
    let pages = paths.filter(|it| it.extension().is_some_and(|it| it == "md"));
    let read = |path: PathBuf| {
        let blocks = blocks(&fs::read_to_string(&path).unwrap());
        (path, blocks)
    };
    pages.map(read).collect()
}

fn blocks(page: &str) -> Vec<Block> {
    let inside = page.split("\n```").skip(1).step_by(2);
    let parts = inside.filter_map(|it| it.split_once('\n'));
    parts
        .map(|(language, text)| (language.into(), format!("{text}\n")))
        .collect()
}

/// Returns the exit code and all output, as a terminal shows it. No word may need quotes.
fn looksalive(words: &[&str], folder: &Path) -> (Option<i32>, String) {
    let line = format!("\"$PROGRAM\" {}", words.join(" "));
    let flags = OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC;
    let master = pty::openpt(flags).unwrap();
    pty::unlockpt(&master).unwrap();
    let terminal = pty::ioctl_tiocgptpeer(&master, flags).unwrap();
    let mut shell = Command::new("sh")
        .args(["-c", &line])
        .env("PROGRAM", env!("CARGO_BIN_EXE_looksalive"))
        .env("NO_COLOR", "1")
        .env_remove("GITHUB_ACTIONS")
        .current_dir(folder)
        .stdin(Stdio::null())
        .stdout(terminal.try_clone().unwrap())
        .stderr(terminal)
        .spawn()
        .unwrap();
    let mut shown = Vec::new();
    // Reading ends with an error once the program has closed its side.
    let _closed = fs::File::from(master).read_to_end(&mut shown);
    let code = shell.wait().unwrap().code();
    (code, String::from_utf8(shown).unwrap())
}

/// Returns the first line of `shown` that `printed` lacks at its place.
fn first_missing<'a>(shown: &'a str, printed: &str) -> Option<&'a str> {
    let words = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
    let mut lines = printed.lines().map(words);
    shown.lines().find(|wanted| {
        let wanted = words(wanted);
        let has = |line: &str| {
            let mut parts = wanted.split('…').map(str::trim);
            parts
                .try_fold(line, |rest, it| Some(rest.split_once(it)?.1))
                .is_some()
        };
        !lines.any(|line| has(&line))
    })
}

/// Returns the exit code that belongs to the output of an example.
fn exit_code(shown: &str) -> i32 {
    let signs = [
        ("verdict: passed", 0),
        ("verdict: failed", 1),
        ("verdict: inconclusive", 2),
        ("error:", 64),
        ("failed", 1),
    ];
    let mut shown = signs.iter().filter(|(sign, _)| shown.contains(sign));
    shown.next().map_or(0, |(_, code)| *code)
}

/// Compares the drawing that a command has made with the one that its page shows. `UPDATE_GOLDEN=1`
/// replaces the latter.
fn compare_drawing(line: &str, folder: &Path, (page, source): (&Path, &str)) {
    let mut words = line.split(' ').skip_while(|it| *it != "--svg");
    let name = words.nth(1);
    if let Some(name) = name.filter(|it| source.contains(&format!("]({it})"))) {
        let drawn = fs::read(folder.join(name)).unwrap();
        let shown = page.with_file_name(name);
        if std::env::var_os("UPDATE_GOLDEN").is_some() {
            fs::write(&shown, &drawn).unwrap();
        }
        assert!(fs::read(&shown).unwrap() == drawn, "{name} is outdated");
    }
}

/// Writes a block to its file. A `diff` has one hunk, and changes the file.
fn save(path: &Path, language: &str, text: &str) {
    let without = |mark| {
        String::from_iter(
            text.split_inclusive('\n')
                .filter(|it| !it.starts_with(mark))
                .map(|it| &it[1..]),
        )
    };
    let text = match language {
        "diff" => fs::read_to_string(path)
            .unwrap()
            .replace(&without('+'), &without('-')),
        _ => text.to_owned(),
    };
    fs::write(path, text).unwrap();
}

#[test]
fn a_line_that_is_not_printed_or_out_of_order_is_found() {
    let printed = "one  two three\nfour\n";
    assert_eq!(first_missing("one … three\nfour", printed), None);
    assert_eq!(first_missing("four\none two", printed), Some("one two"));
    assert_eq!(first_missing("three … one", printed), Some("three … one"));
}

#[test]
fn whole_labs_pass_and_commands_print_what_is_shown() {
    let mut labs = 0;
    let mut commands = 0;
    for (page, blocks) in pages() {
        let folder = tempfile::tempdir().unwrap();
        let source = fs::read_to_string(&page).unwrap();
        for (language, text) in blocks {
            if let Some((language, name)) = language.split_once(' ') {
                save(&folder.path().join(name), language, &text);
            }
            let is_lab = language == "yaml" && text.starts_with("lab: ");
            if is_lab {
                let checked = lab_file::check(&page.display().to_string(), text.as_bytes());
                assert_eq!(lab_file::render::render(&checked, false), "");
            }
            let name = text.lines().find_map(|it| it.strip_prefix("name: "));
            if let Some(name) = name.filter(|_| is_lab) {
                fs::write(folder.path().join(format!("{name}.lab.yaml")), &text).unwrap();
                // An example that runs the lab says how it ends.
                let is_shown = |end| source.contains(&format!("> looksalive run {name}{end}"));
                if !is_shown(' ') && !is_shown('\n') {
                    let (code, printed) = looksalive(&["run", name], folder.path());
                    assert_eq!(code, Some(0), "{}: {printed}", page.display());
                }
                labs += 1;
            }
            let examples = text
                .split("> looksalive ")
                .skip(1)
                .filter(|_| language == "console");
            for (line, shown) in examples.filter_map(|it| it.split_once('\n')) {
                let (code, printed) = looksalive(&Vec::from_iter(line.split(' ')), folder.path());
                let wanted = (Some(exit_code(shown)), None);
                assert_eq!(
                    (code, first_missing(shown, &printed)),
                    wanted,
                    "{line}: {printed}"
                );
                compare_drawing(line, folder.path(), (&page, &source));
                commands += 1;
            }
        }
    }
    assert!(
        labs >= 15 && commands >= 60,
        "{labs} labs, {commands} commands"
    );
}

#[test]
fn the_guide_for_ci_shows_the_files_that_are_tested() {
    let docs = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs");
    let page = fs::read_to_string(docs.join("guides/ci.md")).unwrap();
    let mut files = 0;
    for (language, text) in blocks(&page) {
        if let Some((_, name)) = language.split_once(' ') {
            let file = fs::read_to_string(docs.join("examples/tests").join(name)).unwrap();
            assert!(file.ends_with(&text), "{name}");
            files += 1;
        }
    }
    assert_eq!(files, 4);
}

#[test]
fn every_command_and_flag_of_an_example_exists() {
    let mut count = 0;
    for (page, blocks) in pages() {
        // The examples of the help have their own test, which knows the other spellings.
        for (_, text) in blocks.iter().filter(|_| !page.ends_with("options.md")) {
            for line in text.replace("\\\n", " ").lines() {
                let mut words = line
                    .split_whitespace()
                    .skip_while(|it| ["sudo", "wsl"].contains(it));
                if !matches!(words.next(), Some("looksalive" | ".\\looksalive")) {
                    continue;
                }
                let own = words.take_while(|it| !["--", "#", "|", ">", "&", "&&"].contains(it));
                let own: Vec<&str> = own.collect();
                count += 1;
                if count % test_depth::choose(8, 1) != 0 {
                    continue;
                }
                let help = help_of(&own);
                for flag in own.iter().filter(|it| it.starts_with("--")) {
                    let flag = flag.split('=').next().unwrap();
                    assert!(help.contains(flag), "{}: {line}: {flag}", page.display());
                }
            }
        }
    }
    assert!(count > 80, "{count} examples");
}

/// Returns the help of the command, and of its subcommand if it has those.
fn help_of(words: &[&str]) -> String {
    let words = Vec::from_iter(words.iter().filter(|it| !it.starts_with('-')));
    let mut all = String::new();
    for depth in 1..=words.len().min(2) {
        let mut command = Command::new(env!("CARGO_BIN_EXE_looksalive"));
        let ended = command
            .args(&words[..depth])
            .arg("--help")
            .output()
            .unwrap();
        assert!(ended.status.success(), "{words:?}: {ended:?}");
        all += &String::from_utf8(ended.stdout).unwrap();
        if !all.contains("\nCommands:") {
            break;
        }
    }
    all
}
