//! Keeps a few simulated labs between requests, so that a request goes on from the longest part of
//! its history that was played before.

use std::sync::{Mutex, MutexGuard, PoisonError};

use super::{Answer, Replay, Request};

/// The most labs that are kept: enough for the start of a history, its end, and two undos.
const KEPT_MAX: usize = 4;

/// Labs after histories, the most recently used last.
pub(super) struct Kept(Mutex<Vec<Replay>>);

impl Kept {
    pub(super) const fn new() -> Self {
        Self(Mutex::new(Vec::new()))
    }

    /// Plays the part of the history that no kept lab has, and answers the queries.
    pub(super) fn answer(&self, request: &Request) -> Result<Answer, String> {
        let mut replay = self.take(request).map_or_else(|| request.open(), Ok)?;
        let played = replay.request.history.len();
        for (place, action) in request.history.iter().enumerate().skip(played) {
            // The page goes back by one action for an undo, and after a sheet that was refused.
            if (place == 0 || place + 1 == request.history.len())
                && let Some(copy) = replay.copy()
            {
                self.keep(copy);
            }
            replay.perform(action)?;
        }
        let answer = request.ask(&replay);
        self.keep(replay);
        answer
    }

    /// Removes the lab that has played most of a request, so that no lock is held while it runs.
    fn take(&self, request: &Request) -> Option<Replay> {
        let mut all = self.all();
        let fitting = all.iter().enumerate();
        let fitting = fitting.filter(|(_, it)| request.continues(&it.request));
        let (place, _) = fitting.max_by_key(|(_, it)| it.request.history.len())?;
        Some(all.remove(place))
    }

    fn keep(&self, replay: Replay) {
        let mut all = self.all();
        all.retain(|it| it.request != replay.request);
        // The start of this history stays: forming a cluster takes longer than most actions.
        let is_start =
            |it: &Replay| it.request.history.is_empty() && replay.request.continues(&it.request);
        if all.len() >= KEPT_MAX
            && let Some(oldest) = all.iter().position(|it| !is_start(it))
        {
            all.remove(oldest);
        }
        all.push(replay);
    }

    fn all(&self) -> MutexGuard<'_, Vec<Replay>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use base::Rng;
    use serde_json::{Value as Json, json};

    use super::super::Action;
    use super::*;
    use crate::RunRequest;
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

    fn action(request: &Json, seconds: u16) -> Action {
        serde_json::from_value(json!({ "requests": [request], "seconds": seconds })).unwrap()
    }

    fn operation(name: &str) -> Json {
        json!({ "do": "cluster", "operation": { "action": name, "group": "FS1" }, "wait": 60 })
    }

    /// Returns requests without a history, which differ in one of lab, seed and start.
    fn starts() -> [Request; 5] {
        let formed = |lab: &str, seed| Request {
            lab: lab.to_owned(),
            seed,
            ..Request::default()
        };
        let during = |until| Request {
            start: Some(RunRequest {
                until,
                ..RunRequest::default()
            }),
            ..formed(LAB, 1)
        };
        let ticket = formed(&labs(&TICKETS)[0].text, 1);
        [
            formed(LAB, 1),
            formed(LAB, 2),
            during(4e4),
            during(5e4),
            ticket,
        ]
    }

    /// Changes a request as a click does: an action, a rewind, or another lab.
    fn click(request: &mut Request, rng: &mut Rng, starts: &[Request]) {
        let requests = [
            operation("offline-group"),
            operation("online-group"),
            operation("move-group"),
            json!({ "do": "fault", "fault": "{ node: n1, do: power-off }" }),
            json!({ "do": "fault", "fault": "{ node: n2, do: freeze, for: 200s }" }),
            // These two leave work in the server.
            json!({ "do": "heal" }),
            json!({ "do": "downtime" }),
        ];
        let any = |rng: &mut Rng| action(rng.pick(&requests).unwrap(), *rng.pick(&[0, 7]).unwrap());
        let history = &mut request.history;
        match rng.below(10) {
            0..5 => history.push(any(rng)),
            5 | 6 => drop(history.pop()),
            7 => history.truncate(rng.below(3).try_into().unwrap()),
            8 => {}
            _ => {
                *request = Request {
                    history: std::mem::take(history),
                    ..rng.pick(starts).unwrap().clone()
                };
            }
        }
        request.trial = (rng.below(4) == 0).then(|| any(rng));
        request.queries = vec![admin_api::Request::Snapshot, admin_api::Request::Show];
        request.since = rng.pick(&[-1.0, 45_000.0]).copied();
    }

    #[test]
    fn kept_labs_answer_as_fresh_ones() {
        let (starts, kept) = (starts(), Kept::new());
        for seed in 0..test_depth::choose(5, 40) {
            let mut rng = Rng::new(seed, 0);
            let mut request = starts[usize::try_from(seed).unwrap() % starts.len()].clone();
            for step in 0..16 {
                click(&mut request, &mut rng, &starts);
                let [again, fresh] = [&kept, &Kept::new()].map(|it| it.answer(&request).unwrap());
                assert!(json!(again) == json!(fresh), "seed {seed}, step {step}");
                assert!(kept.all().len() <= KEPT_MAX);
            }
        }
    }

    #[test]
    fn the_start_and_the_latest_states_of_a_history_are_kept() {
        let ([mut request, ..], kept) = (starts(), Kept::new());
        for _ in 0..6 {
            request.history.push(action(&operation("move-group"), 0));
            kept.answer(&request).unwrap();
        }
        let lengths = Vec::from_iter(kept.all().iter().map(|it| it.request.history.len()));
        assert_eq!(lengths, [0, 4, 5, 6]);
        request.history.pop();
        assert_eq!(kept.take(&request).unwrap().request, request);
    }
}
