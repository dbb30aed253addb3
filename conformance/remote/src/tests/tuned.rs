//! No case that applies to a real cluster assumes a default: all pass with random settings.
//!
//! `TUNED_SEEDS=FIRST-LAST` runs other seeds than the first.

mod draw;

use base::Generation::{V2016, V2019, V2025};
use conformance::{Factory, Health, Of, Refusal, Shape, Shaped, Subject, Told, Verdict, run_case};

use super::shapes::{TIMEOUT, cluster, tuned};
use super::*;
use draw::Setting;

/// Makes simulated clusters that have been tuned before their case begins.
#[derive(Clone)]
struct Tuning(Arc<Survey>, Vec<Setting>);

impl Factory for Tuning {
    fn name(&self) -> &'static str {
        "tuned"
    }

    fn predicts(&self, _: &Case, _: base::Generation) -> Vec<conformance::Timed> {
        Vec::new()
    }

    fn make(&self) -> Result<Box<dyn Subject>, Refusal> {
        Ok(Box::new(Tuned(
            Shaped(self.0.shape()).make()?,
            self.clone(),
        )))
    }
}

struct Tuned(Box<dyn Subject>, Tuning);

impl Subject for Tuned {
    fn form(&mut self, lab: &str) -> Result<(), Refusal> {
        self.0.form(lab)?;
        self.0.wait(HOUR, &mut |seen| {
            seen.nodes.keys().all(|it| seen.up(it)) && seen.groups.keys().all(|it| seen.online(it))
        });
        // On a real cluster, what the case sets for its lab comes after the tuning.
        let Tuning(survey, settings) = &self.1;
        let own = Script::new(Arc::clone(survey)).adopt(lab)?;
        let is_overwritten = |name| {
            let mut own = own.iter().filter_map(RemoteOperation::overwrites);
            own.any(|it| it.of == Object::Cluster && it.name.eq_ignore_ascii_case(name))
        };
        for it in settings.iter().filter(|it| !is_overwritten(it.name)) {
            let (kind, object, name, value) = (it.kind, &it.object, it.name, it.value);
            let of = (!object.is_empty()).then(|| format!("{kind}: {object}, "));
            let set = format!(
                "{{ do: set, {}property: {name}, value: {value} }}",
                of.unwrap_or_default()
            );
            assert_eq!(self.0.answer(&set)?, Told::Done, "{set}");
        }
        Ok(())
    }

    fn shape(&self) -> Option<Shape> {
        self.0.shape()
    }

    fn fault(&mut self, fault: &str) -> Result<(), Refusal> {
        self.0.fault(fault)
    }

    fn act(&mut self, action: &str) -> Result<(), Refusal> {
        self.0.act(action)
    }

    fn answer(&mut self, action: &str) -> Result<Told, Refusal> {
        self.0.answer(action)
    }

    fn property(&mut self, through: Option<&str>, of: &Of, name: &str) -> Result<Told, Refusal> {
        self.0.property(through, of, name)
    }

    fn health(&mut self, resource: &str, health: Health) -> Result<(), Refusal> {
        self.0.health(resource, health)
    }

    fn elapsed(&mut self) -> Duration {
        self.0.elapsed()
    }

    fn observe(&mut self) -> &Observation {
        self.0.observe()
    }

    fn wait(&mut self, bound: Duration, until: &mut dyn FnMut(&Observation) -> bool) -> bool {
        self.0.wait(bound, until)
    }
}

fn of_seed(seed: u64) -> Tuning {
    let mut rng = base::Rng::new(seed, 1);
    let release = *rng.pick(&[V2016, V2019, V2022, V2025]).unwrap();
    let witness = *rng.pick(&["disk", "share", "cloud"]).unwrap();
    let survey = cluster(*rng.pick(&[2, 3, 4]).unwrap(), witness, 2, release);
    let settings = draw::settings(seed, release, &["lan", "heart"]);
    let value = |name| settings.iter().rfind(|it| it.name == name).unwrap().value;
    let mut survey = tuned(
        survey,
        value("SameSubnetDelay"),
        value("SameSubnetThreshold"),
    );
    survey.setup.dynamic = value("DynamicQuorum") == 1;
    Tuning(Arc::new(survey), settings)
}

/// What is wrong with the cases on the cluster of a seed.
fn mistakes(seed: u64) -> Vec<String> {
    let tuning = of_seed(seed);
    let survey = &tuning.0;
    let (release, mut passed, mut wrong) = (survey.generation, 0, Vec::new());
    for case in all_cases()
        .iter()
        .filter(|it| it.generations.contains(&release))
    {
        // A case that fails its rehearsal would not be run, which must not hide it here.
        let rehearsed = survey.rehearse(case, release, TIMEOUT);
        if rehearsed.is_err_and(|why| !why.to_string().contains("not hold")) {
            continue;
        }
        let row = run_case(case, release, &tuning);
        passed += usize::from(row.verdict == Verdict::Passed);
        wrong.extend((row.verdict > Verdict::Passed).then(|| format!("seed {seed}: {row}")));
    }
    wrong.extend((passed < 100).then(|| format!("seed {seed}: only {passed} cases passed")));
    wrong
}

#[test]
fn every_case_that_applies_passes_with_random_settings() {
    let seeds = std::env::var("TUNED_SEEDS").unwrap_or_else(|_| "1-1".to_owned());
    let (first, last) = seeds.split_once('-').unwrap();
    let seeds = first.parse().unwrap()..=last.parse().unwrap();
    let wrong: Vec<String> = seeds.flat_map(mistakes).collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
