//! `looksalive conformance run` on a resource DLL.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use clap::Args;
use dll_suite::Subject;
use resdll::{Tools, Width};

use crate::real::dlls;
use crate::suite::conformance::folder;
use crate::suite::conformance::printing::{Results, Style};
use crate::suite::conformance::{Run, nothing};
use crate::suite::subject::Kind;
use crate::terminal::exit::Exit;
use crate::terminal::output;
use crate::terminal::output::files::Origin;

static INTERRUPTED: AtomicBool = AtomicBool::new(false);

#[derive(Debug, Default, PartialEq, Args)]
#[command(next_help_heading = "Resource DLLs (--subject FILE.dll)")]
pub(super) struct DllFlags {
    /// The resource type that the DLL serves; default: its file name without `.dll`
    #[arg(long, value_name = "NAME")]
    resource_type: Option<String>,
    /// A private property of the resource
    #[arg(long = "property", value_name = "NAME=VALUE", value_parser = property)]
    properties: Vec<(String, String)>,
    /// A private property in which a second resource of the DLL differs from the first
    #[arg(long = "second-property", value_name = "NAME=VALUE", value_parser = property)]
    second_properties: Vec<(String, String)>,
    /// A batch file that runs before the DLL is loaded, to install what it needs
    #[arg(long, value_name = "FILE")]
    setup: Option<PathBuf>,
}

impl Run {
    pub(super) fn is_on_dll(&self) -> bool {
        self.suite.names(Kind::Dll) || self.linux.dll != DllFlags::default()
    }

    pub(super) fn on_dll(&self) -> anyhow::Result<Exit> {
        let filter = self.suite.choice.filter.as_deref();
        let Ok((path, width)) = self.checked_dll().inspect_err(|why| output::error(why)) else {
            return Ok(Exit::Usage);
        };
        if dll_suite::list(filter).is_empty() {
            return nothing(&self.suite.choice);
        }
        let files = [path].into_iter().chain(self.linux.dll.setup.as_deref());
        let stem = path.file_stem().unwrap_or_default().display().to_string();
        let subject = Subject {
            tools: Tools::prepare(&dlls::cache()?, width, output::error)?,
            files: files.map(std::path::absolute).collect::<Result<_, _>>()?,
            type_name: self.linux.dll.resource_type.clone().unwrap_or(stem),
            properties: self.linux.dll.properties.clone(),
            second_properties: self.linux.dll.second_properties.clone(),
            timeout: self.suite.timeout.map(Duration::from_secs),
            interrupted: &INTERRUPTED,
        };
        if let Some(folder) = &self.report {
            folder::check(folder)?;
            folder::clear(folder)?;
        }
        ctrlc::set_handler(|| INTERRUPTED.store(true, Ordering::Relaxed))?;
        // The summary style only applies to clusters, so a DLL gets text instead.
        let style = Some(self.style())
            .filter(|it| *it != Style::Summary)
            .unwrap_or(Style::Text);
        let report = subject.run(&path.to_string_lossy(), filter, |row| {
            if style != Style::Json {
                let _closed = output::print(&format!("test {} ... {}\n", row.case, row.label()));
            }
        });
        if INTERRUPTED.load(Ordering::Relaxed) {
            return Ok(Exit::Interrupted);
        }
        let results = Results::of(vec![report]);
        if let Some(folder) = &self.report {
            let about = vec![
                ("DLL", width.to_string()),
                ("Resource type", subject.type_name),
            ];
            folder::write(folder, Origin::Evidence, &results, about)?;
        }
        results.print(style)
    }

    fn checked_dll(&self) -> Result<(&Path, Width), String> {
        let suite = &self.suite;
        let choice = &self.suite.choice;
        let path = match suite.subjects.as_slice() {
            [one] if Kind::of(one) == Kind::Dll => Path::new(one),
            _ => return Err("name one resource DLL, and nothing else, with --subject".to_owned()),
        };
        let refused = [
            ("--dry-run", self.dry_run),
            ("--shard", self.shard.is_some()),
            ("--profile", choice.profile.is_some()),
            ("--release", choice.generation.is_some()),
            ("--jobs", suite.jobs.is_some()),
            ("--speed", suite.speed != 1),
            ("--timeout 0", suite.timeout == Some(0)),
            ("a flag for disk arrays", self.linux.storage.need_storage()),
        ];
        if let Some((flag, _)) = refused.iter().find(|(_, is_given)| *is_given) {
            return Err(format!(
                "{flag} does not apply to a resource DLL; leave it out"
            ));
        }
        if let Some(setup) = self.linux.dll.setup.as_ref().filter(|it| !it.is_file()) {
            return Err(format!("there is no file {} for --setup", setup.display()));
        }
        let (width, missing) = resdll::examine(path)?;
        if let Some(missing) = missing {
            output::error(&format!(
                "warning: {missing}; a case that calls one is inconclusive"
            ));
        }
        Ok((path, width))
    }
}

fn property(text: &str) -> Result<(String, String), &'static str> {
    let (name, value) = text.split_once('=').ok_or("write NAME=VALUE")?;
    Ok((name.to_owned(), value.to_owned()))
}
