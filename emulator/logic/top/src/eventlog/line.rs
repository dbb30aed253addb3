//! Lines of the cluster log in the documented formats.
//!
//! Source: reference section 9. From 2008 on, a line is
//! `pppppppp.tttttttt::YYYY/MM/DD-HH:MM:SS.mmm LEVEL [COMP] text`, with process and thread IDs in
//! zero-padded hexadecimal, times in GMT and the level padded to five characters. Earlier releases
//! print the IDs without padding, and no level.

use base::{Feature, Generation, WallTime};

use super::{ClusterLogLevel, Component};

/// A row of the cluster log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterLogRow {
    /// The process ID.
    pub process: u32,
    /// The thread ID.
    pub thread: u32,
    /// The time by the writer's wall clock.
    pub at: WallTime,
    /// The log level.
    pub level: ClusterLogLevel,
    /// The component that wrote the row; some rows have none.
    pub component: Option<Component>,
    /// The message, without time and component.
    pub text: String,
}

impl ClusterLogRow {
    /// Formats the row as the given generation does, without a line ending.
    #[must_use]
    pub fn line(&self, generation: Generation) -> String {
        let process = self.process;
        let thread = self.thread;
        let when = self.at;
        let text = self.text.replace(['\r', '\n'], " ");
        let tag = self.component.and_then(|it| it.tag(generation));
        let tag = tag.map(|tag| format!("[{tag}] ")).unwrap_or_default();
        if !generation.has(Feature::LogLevels) {
            return format!("{process:x}.{thread:x}::{when} {tag}{text}");
        }
        let level = self.level.label();
        format!("{process:08x}.{thread:08x}::{when} {level:<5} {tag}{text}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row(component: Component, text: &str) -> ClusterLogRow {
        ClusterLogRow {
            process: 0x1a3c,
            thread: 0x9f0,
            at: WallTime(1_456_704_000_007),
            level: ClusterLogLevel::Error,
            component: Some(component),
            text: text.to_owned(),
        }
    }

    #[test]
    fn a_line_has_the_documented_format() {
        let line = row(Component::Quorum, "lost\nquorum").line(Generation::V2012);
        assert_eq!(
            line,
            "00001a3c.000009f0::2016/02/29-00:00:00.007 ERR   [QUORUM] lost quorum"
        );
    }

    #[test]
    fn up_to_2003_lines_have_no_level_and_resources_speak_for_themselves() {
        let line = |component, text| row(component, text).line(Generation::V2003);
        let stamp = "1a3c.9f0::2016/02/29-00:00:00.007";
        let managed = line(Component::Rcm, "takes a group");
        assert_eq!(managed, format!("{stamp} [FM] takes a group"));
        let own = line(Component::Res, "IP Address <ip>: is online");
        assert_eq!(own, format!("{stamp} IP Address <ip>: is online"));
    }

    #[test]
    fn the_calendar_knows_leap_years_and_ends_of_months() {
        let date = |days: u64| WallTime(days * 86_400_000).to_string()[..10].to_owned();
        assert_eq!(date(0), "1970/01/01");
        assert_eq!(date(58), "1970/02/28");
        assert_eq!(date(59), "1970/03/01");
        assert_eq!(date(11_016), "2000/02/29");
        assert_eq!(date(20_088), "2024/12/31");
    }
}
