//! The table of parsers, linters and type checkers, each with a faulty sample that it must reject.

use super::Language;

/// The files of a language that a check reads.
#[derive(Clone, Copy)]
pub(super) enum Scope {
    All,
    /// The files that `xtask/lint/exempt.txt` does not exempt.
    New,
    /// The files that are neither exempt nor tests.
    NewSource,
    /// The files that the Rust source embeds, to run them on Windows.
    OnWindows,
}

/// A check of the files of one language by one program.
pub(super) struct Check {
    pub name: &'static str,
    pub language: Language,
    pub scope: Scope,
    /// The program's name in `scripts/install-tools`; empty if every machine has it.
    pub tool: &'static str,
    /// Shell commands that get the files as arguments, and `$ROOT`.
    pub script: &'static str,
    /// A sample file that must pass.
    pub sound: &'static str,
    /// A sample file that must fail.
    pub planted: &'static str,
    /// Text that the check's output for `planted` must contain.
    pub finding: &'static str,
}

/// The shell commands that run before each script.
pub(super) const PRELUDE: &str = r#"
    PATH=$ROOT/target/tools/bin:$PATH
    INSTALL=no "$ROOT/scripts/install-tools" $TOOL
    modules=$ROOT/target/tools/node/node_modules
    export POWERSHELL_TELEMETRY_OPTOUT=1 POWERSHELL_UPDATECHECK=Off"#;

/// The syntax check of shell scripts. A shell parses a script as it runs it, so syntax errors in a
/// skipped suite would otherwise go unnoticed.
pub(super) const SHELL_SYNTAX: Check = Check {
    name: "shell syntax",
    language: Language::Shell,
    scope: Scope::All,
    tool: "",
    script: r#"
        for file; do
            case $file:$(head -n 1 "$file") in
            *.bash:* | *:#!*bash*) bash -n "$file" ;;
            *) sh -n "$file" ;;
            esac
        done"#,
    sound: "exit 0\n",
    planted: "exit 0\nif then\n",
    finding: "unexpected",
};

pub(super) const CHECKS: [Check; 12] = [
    SHELL_SYNTAX,
    Check {
        name: "python syntax",
        language: Language::Python,
        scope: Scope::All,
        tool: "python3",
        script: r#"python3 -c 'import sys
for file in sys.argv[1:]: compile(open(file, "rb").read(), file, "exec")' "$@""#,
        sound: "print(1)\n",
        planted: "print(1\n",
        finding: "SyntaxError",
    },
    Check {
        name: "javascript syntax",
        language: Language::JavaScript,
        scope: Scope::All,
        tool: "node",
        script: r#"for file; do node --check "$file"; done"#,
        sound: "console.log(1);\n",
        planted: "console.log(1;\n",
        finding: "SyntaxError",
    },
    Check {
        name: "powershell syntax",
        language: Language::PowerShell,
        scope: Scope::All,
        tool: "pwsh",
        script: r#"pwsh -NoProfile -NonInteractive -File "$ROOT/xtask/lint/parse.ps1" "$@""#,
        sound: "if ($true) { 1 }\n",
        planted: "if ($true) { 1\n",
        finding: "MissingEndCurlyBrace",
    },
    Check {
        name: "windows powershell",
        language: Language::PowerShell,
        scope: Scope::OnWindows,
        tool: "pwsh",
        script: r#"pwsh -NoProfile -File "$ROOT/xtask/lint/windows-powershell.ps1" "$@""#,
        sound: "ConvertTo-Json -Depth 3 $args\n",
        planted: "ConvertFrom-Json -Depth 3 ($args ?? '1')\n",
        finding: "5.1 lacks ??\nsample.ps1:1: Windows PowerShell 5.1 lacks -Depth",
    },
    Check {
        name: "shellcheck",
        language: Language::Shell,
        scope: Scope::New,
        tool: "shellcheck",
        script: r#"shellcheck --norc --external-sources --source-path=SCRIPTDIR "$@""#,
        sound: "#!/bin/sh\nls \"$1\"\n",
        planted: "#!/bin/sh\nls $1\n",
        finding: "SC2086",
    },
    Check {
        name: "ruff",
        language: Language::Python,
        scope: Scope::New,
        tool: "ruff",
        script: r#"ruff check --quiet --no-cache --config "$ROOT/xtask/lint/ruff.toml" "$@""#,
        sound: "import os\n\nprint(os.name)\n",
        planted: "import os\n",
        finding: "F401",
    },
    Check {
        name: "mypy",
        language: Language::Python,
        scope: Scope::NewSource,
        tool: "mypy",
        // Check the files one by one, because scripts in different folders may have the same name,
        // which mypy refuses in one run.
        script: r#"
            for file; do mypy --config-file "$ROOT/xtask/lint/mypy.ini" "$file"; done"#,
        sound: "count: int = 1\n",
        planted: "count: int = 'one'\n",
        finding: "[assignment]",
    },
    Check {
        name: "eslint",
        language: Language::JavaScript,
        scope: Scope::New,
        tool: "eslint",
        script: r#"
            NODE_PATH=$modules eslint --max-warnings 0 \
                --config "$ROOT/xtask/lint/eslint.config.cjs" "$@""#,
        sound: "console.log(1);\n",
        planted: "console.log(nothing);\n",
        finding: "no-undef",
    },
    Check {
        name: "tsc",
        language: Language::JavaScript,
        scope: Scope::NewSource,
        tool: "tsc preact",
        script: r#""$ROOT/xtask/lint/check-types.sh" "$modules" "$@""#,
        sound: "console.log(Math.abs(1));\n",
        planted: "console.log(Math.abs('one'));\n",
        finding: "TS2345",
    },
    // Vendored files are not linted, so each must equal a file of a pinned package, byte for byte.
    Check {
        name: "vendored files",
        language: Language::Vendored,
        scope: Scope::All,
        tool: "preact",
        script: r#"
            sums=$(find "$modules/preact" "$modules/htm" -type f -exec sha256sum {} +)
            for file; do
                case $sums in
                *"$(sha256sum <"$file" | cut -d ' ' -f 1)"*) ;;
                *) echo "$file is not a file of preact or htm" && exit 1 ;;
                esac
            done"#,
        sound: include_str!("../../../lab/page/web/vendor/htm.mjs"),
        planted: concat!(include_str!("../../../lab/page/web/vendor/htm.mjs"), ";"),
        finding: "is not a file of",
    },
    // The files of a folder are one assembly, so exempt files are compiled too; they have no
    // warnings.
    Check {
        name: "c# warnings",
        language: Language::CSharp,
        scope: Scope::All,
        tool: "pwsh",
        script: r#"pwsh -NoProfile -NonInteractive -File "$ROOT/xtask/lint/compile.ps1" "$@""#,
        sound: "public class A { public int B() { int c = 1; return c; } }\n",
        planted: "public class A { public int B() { int c; return 1; } }\n",
        finding: "CS0168",
    },
];
