//! Flags of shares, such as access-based enumeration (SHI1005_FLAGS 0x0800), and the program that
//! sets them.
//!
//! Source: clauses ABE-1 to ABE-3. The File Share resource has no property for the flag, so a
//! Generic Application resource in the same group sets it whenever the virtual server comes up. The
//! simulator runs no programs, but it emulates this one command of a Generic Application.

use std::str::FromStr;

/// The request that `looksalive shares --set-flags SERVER/SHARE=FLAGS` sends to the server service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ShareFlags {
    /// The virtual server.
    pub server: String,
    /// Its share.
    pub share: String,
    /// The new flags.
    pub flags: u32,
}

impl FromStr for ShareFlags {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (name, flags) = text.split_once('=').ok_or("write SERVER/SHARE=FLAGS")?;
        let is_named = |(server, share): &(&str, &str)| !server.is_empty() && !share.is_empty();
        let name = name.split_once('/').filter(is_named);
        let (server, share) = name.ok_or("write SERVER/SHARE")?;
        let number = match flags.strip_prefix("0x") {
            Some(digits) => u32::from_str_radix(digits, 16),
            None => flags.parse(),
        };
        let wrong = |_| format!("flags are a number such as 0x0800, not `{flags}`");
        Ok(Self {
            server: server.to_owned(),
            share: share.to_owned(),
            flags: number.map_err(wrong)?,
        })
    }
}

impl ShareFlags {
    /// Parses a `shares --set-flags` command line; returns `None` for any other command.
    pub fn of_command(command_line: &str) -> Option<Self> {
        let is_around = |letter: char| matches!(letter, '"' | '\'');
        let mut words = command_line
            .split_whitespace()
            .map(|word| word.trim_matches(is_around));
        words.find(|word| *word == "shares")?;
        let value = match words.next()? {
            "--set-flags" => words.next()?,
            word => word.strip_prefix("--set-flags=")?,
        };
        value.parse().ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_command_is_found_within_a_shell_or_without() {
        let wanted = ShareFlags {
            server: "FS1".to_owned(),
            share: "data".to_owned(),
            flags: 0x0800,
        };
        for command in [
            "looksalive shares --set-flags FS1/data=0x0800",
            "looksalive shares --set-flags=FS1/data=2048",
            "sh -c '\"$LOOKSALIVE\" shares --set-flags FS1/data=0x0800 && exec sleep 100'",
        ] {
            assert_eq!(
                ShareFlags::of_command(command).as_ref(),
                Some(&wanted),
                "{command}"
            );
        }
        for other in [
            "sleep 100",
            "looksalive shares",
            "looksalive shares --set-flags FS1",
        ] {
            assert_eq!(ShareFlags::of_command(other), None, "{other}");
        }
    }
}
