//! Keeps a few simulated labs between requests. Each request of the page has the user's whole
//! *history* of actions, and goes on from the latest state of it that was played before.

use std::sync::{Mutex, MutexGuard, PoisonError};

use lab_backend::Backend;

use super::{Origin, Replay};
use crate::recording::millis;
use crate::run_request::{RunRequest, Watch};

/// The most labs that are kept: enough for the start of a history, its end, two undos and a rewind.
const KEPT_MAX: usize = 5;

/// Labs after histories, the most recently kept last.
pub(crate) struct Kept(Mutex<Vec<Replay>>);

impl Kept {
    pub(crate) const fn new() -> Self {
        Self(Mutex::new(Vec::new()))
    }

    /// Returns the lab after the actions of a request, which has at least one: at a moment, or else
    /// when the cluster has settled.
    pub(crate) fn play(
        &self,
        request: &RunRequest,
        moment: Option<f64>,
        watch: &mut Watch<'_>,
    ) -> Result<Replay, String> {
        let mut replay = match self.latest(request, moment) {
            Some(replay) => replay,
            None => Replay::open(request, watch).inspect(|it| self.keep(it))?,
        };
        let before = (replay.done.len(), replay.session.world().now());
        for act in &request.acts[replay.done.len()..] {
            replay.advance(act.at, watch)?;
            replay.perform(act, watch)?;
        }
        replay.advance(moment, watch)?;
        if before != (replay.done.len(), replay.session.world().now()) {
            self.keep(&replay);
        }
        Ok(replay)
    }

    /// Returns a copy of the lab that has played most of a request, and nothing else.
    fn latest(&self, request: &RunRequest, moment: Option<f64>) -> Option<Replay> {
        let origin = Origin::of(request);
        let fits = |it: &&Replay| {
            let done = it.done.len();
            let next = request.acts.get(it.done.len());
            // A simulation cannot go back, so it must not be past the point that is asked for next.
            let is_in_time = match next.map_or(moment, |act| act.at) {
                Some(at) => done == 0 || millis(it.session.world().now()) <= at,
                None => !it.is_advanced,
            };
            let own = it.done.iter().map(|it| &it.act);
            it.origin == origin && is_in_time && own.eq(request.acts.iter().take(done))
        };
        let all = self.all();
        let fitting = all.iter().filter(fits);
        fitting
            .max_by_key(|it| (it.done.len(), it.session.world().now()))
            .cloned()
    }

    fn keep(&self, replay: &Replay) {
        let mut all = self.all();
        // The start of this history stays: forming a cluster takes longer than most actions.
        let is_start = |it: &Replay| it.done.is_empty() && it.origin == replay.origin;
        if all.len() >= KEPT_MAX {
            let oldest = all.iter().position(|it| !is_start(it));
            all.remove(oldest.unwrap_or(0));
        }
        all.push(replay.clone());
    }

    fn all(&self) -> MutexGuard<'_, Vec<Replay>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use base::Rng;
    use serde_json::{Value as Json, json};

    use super::*;
    use crate::act::Act;
    use crate::shipped::{TICKETS, labs};

    const LAB: &str = "lab: 6
name: pair
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes: { 'n[1-2]': { networks: [lan] } }
cluster:
  name: C
  address: 10.0.0.100
  witness: { cloud: account }
  roles: { FS1: { resources: { vm: { type: Virtual Machine } } } }
scenario:
  - run: 1m
";

    fn act(request: &Json, seconds: u16) -> Act {
        serde_json::from_value(json!({ "requests": [request], "seconds": seconds })).unwrap()
    }

    fn operation(name: &str) -> Json {
        json!({ "do": "cluster", "operation": { "action": name, "group": "FS1" } })
    }

    /// Returns requests with an empty first action, which differ in one of lab, seed and its time.
    fn starts() -> [RunRequest; 5] {
        let start = |lab: &str, seed: &str, at| RunRequest {
            lab: lab.to_owned(),
            seed: Some(seed.to_owned()),
            acts: vec![Act {
                at,
                ..Act::default()
            }],
            ..RunRequest::default()
        };
        [
            start(LAB, "1", None),
            start(LAB, "2", None),
            start(LAB, "1", Some(4e4)),
            start(LAB, "1", Some(5e4)),
            start(&labs(&TICKETS)[0].text, "1", None),
        ]
    }

    /// Changes a request as a click does: an action at the end or before, an undo, or another lab.
    fn click(request: &mut RunRequest, end: f64, rng: &mut Rng, starts: &[RunRequest]) {
        let requests = [
            operation("offline-group"),
            operation("online-group"),
            operation("move-group"),
            json!({ "do": "fault", "fault": "{ node: n1, do: power-off }" }),
            json!({ "do": "fault", "fault": "{ node: n2, do: freeze, for: 200s }" }),
            json!({ "do": "heal" }),
        ];
        let requests = &requests[..if request.lab == LAB { 6 } else { 3 }];
        let mut any = act(rng.pick(requests).unwrap(), *rng.pick(&[0, 7]).unwrap());
        let acts = &mut request.acts;
        match rng.below(10) {
            0..4 => acts.push(any),
            4 | 5 => {
                any.at = Some(end - 900.0);
                acts.push(any);
            }
            6 | 7 => acts.truncate((acts.len() - 1).max(1)),
            8 => {}
            _ => *request = rng.pick(starts).unwrap().clone(),
        }
    }

    fn play(kept: &Kept, request: &RunRequest, moment: Option<f64>) -> Json {
        let replay = kept.play(request, moment, &mut Watch::new(&|| true));
        json!(replay.unwrap().into_recording(request).unwrap())
    }

    #[test]
    fn kept_labs_answer_as_fresh_ones() {
        let starts = starts();
        let kept = Kept::new();
        for seed in 0..test_depth::choose(2, 10) {
            let mut rng = Rng::new(seed, 0);
            let mut request = starts[usize::try_from(seed).unwrap() % starts.len()].clone();
            let mut end = 6e4;
            for step in 0..16 {
                click(&mut request, end, &mut rng, &starts);
                let moment = (rng.below(4) == 0).then_some(end + 2e3);
                let [again, fresh] = [&kept, &Kept::new()].map(|it| play(it, &request, moment));
                for (key, value) in fresh.as_object().unwrap() {
                    assert!(again[key] == *value, "seed {seed}, step {step}: {key}");
                }
                assert!(kept.all().len() <= KEPT_MAX);
                end = fresh["report"]["elapsed"].as_f64().unwrap().max(1e3);
            }
        }
    }

    #[test]
    fn the_start_and_the_latest_states_of_a_history_are_kept() {
        let [mut request, ..] = starts();
        let kept = Kept::new();
        for _ in 0..6 {
            request.acts.push(act(&operation("move-group"), 0));
            play(&kept, &request, None);
        }
        let lengths = Vec::from_iter(kept.all().iter().map(|it| it.done.len()));
        assert_eq!(lengths, [0, 4, 5, 6, 7]);
        request.acts.pop();
        assert_eq!(kept.latest(&request, None).unwrap().done.len(), 6);
    }
}
