//! Determines this process's shard, from `--shard` or from the environment variables of a job
//! engine: a Kubernetes Indexed Job, a Slurm array or a GitLab parallel job.

use crate::terminal::output;

/// Shard i of n, counted from one.
pub(crate) type Shard = (u64, u64);

/// The environment variables with which a job engine numbers its tasks.
struct Numbering {
    /// The variable with the task's index.
    index: &'static str,
    /// The variable with the number of tasks. Kubernetes has none; our manifest sets it.
    count: &'static str,
    /// `Ok`: the variables with the first index, the last index and the step. `Err`: the first
    /// index itself, for an engine in which it is fixed.
    first: Result<[&'static str; 3], u64>,
}

const ENGINES: [Numbering; 3] = [
    Numbering {
        index: "JOB_COMPLETION_INDEX",
        count: COMPLETIONS,
        first: Err(0),
    },
    Numbering {
        index: "SLURM_ARRAY_TASK_ID",
        count: "SLURM_ARRAY_TASK_COUNT",
        first: Ok([
            "SLURM_ARRAY_TASK_MIN",
            "SLURM_ARRAY_TASK_MAX",
            "SLURM_ARRAY_TASK_STEP",
        ]),
    },
    Numbering {
        index: "CI_NODE_INDEX",
        count: "CI_NODE_TOTAL",
        first: Err(1),
    },
];

/// The variable that holds the number of completions of an Indexed Job.
pub(crate) const COMPLETIONS: &str = "JOB_COMPLETIONS";

/// Returns this process's shard: the flag's, else the job engine's. A shard from the engine is
/// announced on standard error.
pub(crate) fn own(flag: Option<Shard>) -> Option<Shard> {
    if flag.is_some() {
        return flag;
    }
    let (shard, line) = from_environment(&|name| std::env::var(name).ok())?;
    output::error(&line);
    shard
}

/// Returns the shard that the job engine names, without printing it.
pub(crate) fn of_engine() -> Option<Shard> {
    from_environment(&|name| std::env::var(name).ok())?.0
}

/// Returns the shard given by the first engine whose index variable is set, and a message about it.
fn from_environment(variable: &dyn Fn(&str) -> Option<String>) -> Option<(Option<Shard>, String)> {
    let engine = ENGINES.iter().find(|it| variable(it.index).is_some())?;
    let Numbering { index, count, .. } = engine;
    let number = |name: &str| variable(name)?.trim().parse::<u64>().ok();
    Some(match engine.place(&number) {
        Some((place, of)) => (
            Some((place, of)),
            format!("shard {place} of {of}, as {index} and {count} say"),
        ),
        None => (
            None,
            format!(
                "{index} is set, but with {count} it does not name a shard: everything runs \
                 here; choose a shard with --shard I/N"
            ),
        ),
    })
}

impl Numbering {
    fn place(&self, number: &dyn Fn(&str) -> Option<u64>) -> Option<Shard> {
        let index = number(self.index)?;
        let count = number(self.count)?;
        let (first, step) = match self.first {
            Err(first) => (first, 1),
            Ok([first, last, step]) => {
                let first = number(first)?;
                let step = number(step).unwrap_or(1);
                // In an array with gaps, such as 1,3,7, a task's position is unknown.
                let steps = number(last)?.checked_sub(first)?.checked_div(step)?;
                (steps.checked_add(1)? == count).then_some((first, step))?
            }
        };
        let place = index
            .checked_sub(first)?
            .checked_div(step)?
            .checked_add(1)?;
        (place <= count).then_some((place, count))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn from_variables(variables: &[(&str, &str)]) -> Option<(Option<Shard>, String)> {
        from_environment(&|name| {
            let found = variables.iter().find(|(it, _)| *it == name)?;
            Some(found.1.to_owned())
        })
    }

    fn shard(variables: &[(&str, &str)]) -> Option<Shard> {
        from_variables(variables).and_then(|(shard, _)| shard)
    }

    #[test]
    fn engines_count_from_where_they_do() {
        let kubernetes = [("JOB_COMPLETION_INDEX", "2"), ("JOB_COMPLETIONS", "200")];
        assert_eq!(shard(&kubernetes), Some((3, 200)));
        let slurm = [
            ("SLURM_ARRAY_TASK_ID", "14"),
            ("SLURM_ARRAY_TASK_COUNT", "3"),
            ("SLURM_ARRAY_TASK_MIN", "10"),
            ("SLURM_ARRAY_TASK_MAX", "14"),
            ("SLURM_ARRAY_TASK_STEP", "2"),
        ];
        assert_eq!(shard(&slurm), Some((3, 3)));
        let gitlab = [("CI_NODE_INDEX", "2"), ("CI_NODE_TOTAL", "4")];
        let (shard, line) = from_variables(&gitlab).unwrap();
        assert_eq!(shard, Some((2, 4)));
        assert_eq!(line, "shard 2 of 4, as CI_NODE_INDEX and CI_NODE_TOTAL say");
    }

    #[test]
    fn without_an_engine_there_is_no_word_of_shards() {
        assert_eq!(from_variables(&[]), None);
        // GitLab sets it for every job.
        assert_eq!(from_variables(&[("CI_NODE_TOTAL", "1")]), None);
    }

    #[test]
    fn numbers_that_do_not_name_a_part_leave_the_work_whole_and_say_so() {
        let gaps = [
            ("SLURM_ARRAY_TASK_ID", "3"),
            ("SLURM_ARRAY_TASK_COUNT", "3"),
            ("SLURM_ARRAY_TASK_MIN", "1"),
            ("SLURM_ARRAY_TASK_MAX", "7"),
        ];
        for variables in [
            &[("JOB_COMPLETION_INDEX", "2")][..],
            &[("JOB_COMPLETION_INDEX", "x"), ("JOB_COMPLETIONS", "4")],
            &[("JOB_COMPLETION_INDEX", "4"), ("JOB_COMPLETIONS", "4")],
            &[("CI_NODE_INDEX", "0"), ("CI_NODE_TOTAL", "4")],
            &gaps,
        ] {
            let (shard, line) = from_variables(variables).unwrap();
            assert_eq!(shard, None, "{variables:?}");
            assert!(line.contains("everything runs here"), "{line}");
        }
    }
}
