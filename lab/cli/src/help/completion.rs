//! `looksalive completion SHELL`: prints a shell's completion script.
//!
//! Commands and flags are listed in the script. For the names of labs, nodes and other objects, the
//! script calls `looksalive` at every Tab.

mod names;

use clap::{Args, CommandFactory};
use clap_complete::Shell;

use crate::terminal::exit::Exit;
use crate::terminal::output;

/// Print shell completions
#[derive(Debug, Args)]
pub(crate) struct Completion {
    /// The shell
    #[arg(value_enum)]
    shell: Shell,
    /// The arguments of a command line before the cursor: print the names that may come next
    #[arg(last = true, hide = true)]
    line: Vec<String>,
}

impl Completion {
    pub(crate) fn run(self) -> anyhow::Result<Exit> {
        let mut program = crate::Arguments::command();
        if let [_program, argv @ ..] = self.line.as_slice() {
            program.build();
            for name in names::after(&program, argv) {
                output::print(&format!("{name}\n"))?;
            }
            return Ok(Exit::Good);
        }
        let mut script = Vec::new();
        clap_complete::generate(self.shell, &mut program, "looksalive", &mut script);
        output::print(&with_names(self.shell, String::from_utf8(script)?))?;
        Ok(Exit::Good)
    }
}

/// Adds the code that completes names to the script of a shell.
fn with_names(shell: Shell, script: String) -> String {
    match shell {
        Shell::Bash => script + include_str!("completion/names.bash"),
        Shell::Fish => script + include_str!("completion/names.fish"),
        // Zsh calls the function that is named like the script's file, so our name-completing
        // function takes that name and clap's is renamed.
        Shell::Zsh => {
            let ours = concat!(
                include_str!("completion/names.zsh"),
                "\n_looksalive_words() {"
            );
            script.replacen("_looksalive() {", ours, 1)
        }
        _ => script,
    }
}
