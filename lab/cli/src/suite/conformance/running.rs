//! Runs the cases on one cluster after the other, and reports the results.

use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use conformance::{
    Circumstances, Kept, Report, RowListener, Selection, all_cases, list, run_silently,
    run_with_progress,
};
use libtest_mimic::Arguments;

use super::kept::{self, KeptRuns};
use super::printing::{Results, Style, counting, progress};
use super::{Chosen, Opened, Run, Suite, exit, folder, nothing};
use crate::analysis::contact::Contact;
use crate::arguments::backend::Backend;
use crate::arguments::shard::{self, Shard};
use crate::terminal::exit::Exit;
use crate::terminal::output;
use crate::terminal::output::files::Origin;

impl Run {
    pub(super) fn run(&self, contact: &mut Contact) -> anyhow::Result<Exit> {
        let began = Instant::now();
        let shard = shard::own(self.shard);
        let review = match self.review.read() {
            Ok(review) => review,
            Err(error) => return Ok(refuse(&error)),
        };
        let clusters = match self.suite.clusters(self.yes, contact)? {
            Ok(opened) => opened,
            Err(exit) => return Ok(exit),
        };
        let of_real = clusters.iter().find_map(|it| it.factory.shared());
        let select = |opened: &Opened| Selection {
            generation: opened.release(self.suite.choice.generation, of_real),
            ..self.suite.choice.selection()
        };
        let subjects = Vec::from_iter(clusters.iter().map(|it| (it.name(), select(it))));
        if subjects
            .iter()
            .all(|(_, selection)| list(selection).is_empty())
        {
            return nothing(&self.suite.choice);
        }
        if of_real.is_some() && shard.is_some() {
            output::error("a real cluster is tested whole: cases of two shards would disturb it");
            return Ok(Exit::Usage);
        }
        if let Err(error) = review.check(&subjects) {
            return Ok(refuse(&error));
        }
        let selections = subjects
            .into_iter()
            .map(|(_, it)| Selection { shard, ..it });
        let reports = self.play_all(&clusters, selections, shard)?;
        let described = reports.into_iter().zip(&clusters);
        let mut reports = Vec::from_iter(described.map(|(it, on)| self.described(it, on, shard)));
        review.apply(&mut reports);
        let results = Results::of(reports);
        let folder = self.folder_of_page(shard);
        // The verdict is printed even if the files cannot be written.
        let written = folder.map_or(Ok(()), |it| {
            folder::write(it, self.suite.origin(), &results, Vec::new())
        });
        let printed = results.print(self.style());
        for (opened, report) in clusters.iter().zip(results.reports()) {
            let exit = exit(report.exit_code());
            if exit == Exit::Inconclusive || (exit == Exit::Failed && self.report.is_some()) {
                opened.gather_logs(contact, began);
            }
        }
        if let Err(why) = contact.unpack_logs() {
            output::error(&format!("the logs cannot be unpacked: {why:#}"));
        }
        written.and(printed)
    }

    /// Returns the folder that gets a report. Shards share theirs, so they only store results.
    fn folder_of_page(&self, shard: Option<Shard>) -> Option<&Path> {
        self.report.as_deref().filter(|_| shard.is_none())
    }

    fn play_all(
        &self,
        clusters: &[Opened],
        selections: impl Iterator<Item = Selection>,
        shard: Option<Shard>,
    ) -> anyhow::Result<Vec<Report>> {
        let all = clusters.iter().zip(selections);
        let Some(folder) = &self.report else {
            let nobody: RowListener = Arc::new(|_| {});
            return Ok(all.map(|(on, it)| self.play(&it, on, &nobody)).collect());
        };
        self.folder_of_page(shard).map_or(Ok(()), folder::check)?;
        let work = kept::work(&self.suite, clusters)?;
        let kept = KeptRuns::open(folder, work, shard, self.suite.origin())?;
        // An earlier report would be taken for that of this run, if this is interrupted.
        self.folder_of_page(shard).map_or(Ok(()), folder::clear)?;
        for (subject, (opened, selection)) in all.enumerate() {
            let done = kept.done(subject)?;
            let selection = Selection { done, ..selection };
            // The reports are built from the saved runs, which include these.
            let _runs_of_now = self.play(&selection, opened, &kept.saver(subject));
        }
        kept.end(&Vec::from_iter(clusters.iter().map(|it| it.factory.name())))
    }

    fn play(&self, selection: &Selection, opened: &Opened, heard: &RowListener) -> Report {
        let factory = &opened.factory;
        let jobs = factory.shared().map(|_| 1).or(self.suite.jobs);
        let jobs = jobs.map_or_else(|| factory.jobs(), usize::from);
        match self.style() {
            Style::Json => run_silently(selection, factory.as_ref(), jobs, heard),
            Style::Summary => {
                let heard = counting(heard, selection.runs().len());
                run_silently(selection, factory.as_ref(), jobs, &heard)
            }
            Style::Libtest | Style::Text | Style::Github => {
                let arguments = Arguments {
                    test_threads: Some(jobs),
                    ..progress()
                };
                run_with_progress(selection, Arc::clone(factory), &arguments, heard)
            }
        }
    }

    /// Adds to a report what was tested.
    fn described(&self, report: Report, opened: &Opened, shard: Option<Shard>) -> Report {
        Report {
            cluster: opened.factory.cluster(),
            health: opened.health.clone(),
            ..self.suite.described(report, opened.speed, shard)
        }
    }
}

impl Suite {
    /// Builds the report of each subject from the stored runs of all shards. These say nothing of a
    /// real cluster, so only the emulator is described.
    pub(crate) fn reports(&self, runs: &[Kept]) -> anyhow::Result<Vec<Report>> {
        let subjects = self
            .cluster
            .as_ref()
            .map_or(&*self.subjects, std::slice::from_ref);
        let reports = Report::of_each(subjects, runs)?.into_iter();
        let described = reports.zip(self.chosen()).map(|(report, on)| match on {
            Chosen::Labs(backend) => self.described(report, self.speed_of(backend), None),
            Chosen::Real(_) => report,
        });
        Ok(described.collect())
    }

    fn origin(&self) -> Origin {
        match self.has_real_cluster() {
            true => Origin::Evidence,
            false => Origin::Lab,
        }
    }

    /// Returns the speed of the emulator's clock, or `None` for virtual time.
    pub(super) fn speed_of(&self, backend: Backend) -> Option<u32> {
        (backend != Backend::Sim).then_some(self.speed)
    }

    fn described(&self, report: Report, speed: Option<u32>, shard: Option<Shard>) -> Report {
        let circumstances = Circumstances {
            filter: self.choice.filter.clone(),
            shard,
            speed,
            cases_in_suite: all_cases().len(),
        };
        Report {
            profile: self.choice.is_safe().then_some("safe"),
            circumstances: Some(circumstances),
            ..report
        }
    }
}

/// Reports a file that the user has named and that cannot be used.
fn refuse(error: &anyhow::Error) -> Exit {
    output::error(&format!("{error:#}").replace(char::is_control, " "));
    Exit::Usage
}
