//! The process that keeps a lab up: it holds the lab, answers commands, and takes the lab down.
//!
//! Commands come in over the lab's socket: one JSON object each, answered by one or, where somebody
//! follows, by many. Each is carried out between two moments of the lab, so none sees it half
//! changed.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::net::{UnixListener, UnixStream};
use std::path::Path;
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::thread;
use std::time::Duration;

use base::Timestamp;
use file::model::{Action, Lab, Selector};
use play::{Session, Stage, words};
use serde_json::{Value, json};

use crate::action::action;
use crate::camera::Camera;
use crate::capacity::Capacity;
use crate::mending::Mending;
use crate::regroup::{REGROUP_MAX, holds_up};
use crate::settled::Goal;
use crate::waiting::{Asked, Refused, Waiting, answer};
use crate::watch::Watch;
use crate::{Live, logs, query, show};

/// A command for the keeper, with whoever waits for its answers.
#[derive(Debug)]
pub struct Order {
    /// What is asked for.
    pub(crate) what: Value,
    /// Where answers go; the connection ends when it is dropped.
    pub(crate) answers: Sender<Value>,
}

/// Keeps a lab until somebody takes it down. `ready` is called once: with what the lab is when it
/// is quorate; or when that took longer than `patience` or cannot be, and the lab is taken down,
/// with what this computer lacks for it, if that is known.
pub fn keep(
    lab: Lab,
    live: Live,
    seed: u64,
    patience: Duration,
    camera: Box<dyn Camera>,
    ready: impl FnOnce(Result<&Value, Option<String>>),
) {
    let capacity = Capacity::watch(live.folder().path());
    let mut keeper = Keeper {
        session: Session::on(lab, live, seed),
        camera,
        followers: Vec::new(),
        held: Vec::new(),
        waiting: Vec::new(),
        mending: None,
        watches: Vec::new(),
        drained: BTreeMap::new(),
    };
    let until = keeper.session.world().now() + patience;
    while keeper.session.observe().quorate().is_empty() {
        let now = keeper.session.world().now();
        let over = now >= until || capacity.room().is_some();
        if over || keeper.turn(until.min(now + LOOK_EVERY)) {
            return ready(Err(capacity.lacks()));
        }
    }
    ready(Ok(&show::lab(&keeper.session)));
    while !keeper.turn(Timestamp::NEVER) {}
}

/// Whoever wants to hear of events.
struct Follower {
    /// Entries of the log that it has.
    told: usize,
    follows: bool,
    answers: Sender<Value>,
}

struct Keeper {
    session: Session<Live>,
    camera: Box<dyn Camera>,
    followers: Vec<Follower>,
    /// Orders that wait for the end of a regroup, each with the time when it came.
    held: Vec<(Order, Timestamp)>,
    waiting: Vec<Waiting>,
    /// Somebody looks after the cluster since all faults are over.
    mending: Option<Mending>,
    watches: Vec<Watch>,
    /// Groups that each node had when it was drained, for those who want them back.
    drained: BTreeMap<String, Vec<String>>,
}

/// How often a lab that comes up is looked at, and a client that waits.
const LOOK_EVERY: Duration = Duration::from_secs(1);

impl Keeper {
    /// Lets time pass until something changes, and answers everybody; whether it is over.
    fn turn(&mut self, limit: Timestamp) -> bool {
        let waiting = self.waiting.iter().map(Waiting::due);
        let now = self.session.world().now();
        let watches = self.watches.iter().map(|watch| watch.due(now));
        let mending = self.mending.iter().map(Mending::next);
        let held = self.held.iter().map(|(_, since)| *since + REGROUP_MAX);
        let due = waiting.chain(watches).chain(mending).chain(held).min();
        let limit = due.unwrap_or(limit).min(limit);
        self.session.run_to_change(limit);
        let (mending, session) = (&mut self.mending, &mut self.session);
        mending.take_if(|it| !it.go_on(session));
        self.release_held();
        while let Some(order) = self.session.world_mut().next_order() {
            if self.obey(order) {
                return true;
            }
        }
        self.answer_waiting();
        let session = &mut self.session;
        self.watches.retain_mut(|watch| !watch.serve(session));
        self.tell_followers();
        self.camera.look(&self.session);
        false
    }

    /// Carries an order out; whether it was the last one.
    fn obey(&mut self, Order { what, answers }: Order) -> bool {
        let text = |key: &str| what[key].as_str().unwrap_or_default().to_owned();
        let reply = match what["do"].as_str().unwrap_or_default() {
            "show" => show::lab(&self.session),
            "fault" | "cluster" => {
                self.attempt(Order { what, answers }, self.session.world().now());
                return false;
            }
            "heal" => {
                self.session.world_mut().note_step("heal");
                self.session.heal();
                self.mending = Some(Mending::begin(&mut self.session));
                ok(Ok(()))
            }
            "snapshot" => {
                let now = self.session.world().now();
                self.watches.push(Watch::now(now, answers));
                return false;
            }
            "film" => self.camera.film(&self.session, &what),
            "event-log" => logs::events(self.session.world(), &text("node")),
            "cluster-log" => logs::cluster(self.session.world(), &what),
            "events" => {
                let follows = what["follow"] == true;
                self.followers.push(Follower {
                    told: 0,
                    follows,
                    answers,
                });
                return false;
            }
            "heal-node" => ok(crate::mending::machine(
                self.session.world_mut(),
                &text("node"),
            )),
            "down" => {
                self.followers.clear();
                // The connection ends when everything is gone.
                self.session.world_mut().keep_until_gone(answers);
                return true;
            }
            other => ok(Err(format!("a lab knows no command `{other}`"))),
        };
        // Whoever asked may have gone away.
        let _gone = answers.send(reply);
        false
    }

    /// Carries out an order that may need an active member, or holds it while the cluster regroups.
    fn attempt(&mut self, order: Order, since: Timestamp) {
        let begun = match order.what["do"] == "fault" {
            true => self.fault(&order),
            false => self.administer(&order),
        };
        match begun {
            Ok(()) => {}
            Err(why) if why.is_for_now && holds_up(self.session.world(), since) => {
                self.held.push((order, since));
            }
            Err(why) => {
                let _gone = order.answers.send(answer(Err(why)));
            }
        }
    }

    fn release_held(&mut self) {
        for (order, since) in std::mem::take(&mut self.held) {
            match holds_up(self.session.world(), since) {
                true => self.held.push((order, since)),
                false => self.attempt(order, since),
            }
        }
    }

    /// An order to the cluster.
    fn administer(&mut self, Order { what, answers }: &Order) -> Result<(), Refused> {
        let until = what.get("until").unwrap_or(what);
        let patience = what["wait"].as_f64().map(|it| it.clamp(0.0, WAIT_MAX));
        let goal = patience.and_then(|patience| {
            let goal = Goal::of(until, &show::lab(&self.session))?;
            Some((goal, Duration::from_secs_f64(patience)))
        });
        let asked = self.cluster(what)?;
        // Nothing has happened yet: the cluster was only asked.
        let next = self.given_back(what);
        let mut waiting = Waiting::new(asked, self.session.world().now(), answers.clone());
        (waiting.next, waiting.settles) = (next, goal);
        self.waiting.push(waiting);
        Ok(())
    }

    /// Notes what a node has when it is drained; the moves that bring it back when its pause ends
    /// and somebody wants that.
    fn given_back(&mut self, what: &Value) -> Vec<Value> {
        let node = what["node"].as_str().unwrap_or_default().to_owned();
        match what["action"].as_str() {
            Some("drain") => {
                let shown = show::lab(&self.session);
                let listed = |kind: &str| shown[kind].as_array().into_iter().flatten();
                // Whoever drains a node once more means what it had before the first time.
                let is_paused = |it: &Value| it["name"] == node.as_str() && it["state"] == "Paused";
                let known = self.drained.remove(&node);
                let known = known.filter(|_| listed("nodes").any(is_paused));
                let mut had = known.unwrap_or_default();
                let owned = listed("groups").filter(|it| it["owner"] == node.as_str());
                had.extend(owned.filter_map(|it| it["name"].as_str().map(str::to_owned)));
                had.sort();
                had.dedup();
                self.drained.insert(node, had);
                Vec::new()
            }
            Some("resume") => {
                let had = self.drained.remove(&node).unwrap_or_default();
                let had = had.into_iter().filter(|_| what["failback"] == true);
                had.map(|group| json!({ "action": "move", "group": group, "to": node }))
                    .collect()
            }
            _ => Vec::new(),
        }
    }

    fn fault(&mut self, Order { what, answers }: &Order) -> Result<(), Refused> {
        let words = what["fault"].as_str().unwrap_or_default();
        let fault = file::words::fault(&self.session.lab().text, &self.session.known(), words)?;
        let one_line = words.split_whitespace().collect::<Vec<_>>().join(" ");
        let world = self.session.world_mut();
        world.note_step(&format!("fault: {one_line}"));
        self.session.fault(&fault)?;
        self.mending = None;
        let _gone = answers.send(ok(Ok(())));
        Ok(())
    }

    /// Asks the cluster for what an order says.
    fn cluster(&mut self, what: &Value) -> Result<Asked, Refused> {
        if let Some(command) = query::command(&self.session, what)? {
            let reads = command.is_read();
            let request = match reads {
                true => self.session.read(command),
                false => self.session.request(command),
            };
            return Ok(Asked {
                requests: vec![request?],
                stops: false,
                reads,
            });
        }
        let action = match what["step"].as_str() {
            Some(step) => {
                let known = self.session.known();
                file::words::action(&self.session.lab().text, &known, step)?
            }
            None => action(what)?,
        };
        if let Some(name) = self.unknown_node(&action) {
            return Err(format!("there is no node `{name}`").into());
        }
        Ok(Asked {
            requests: self.session.act(&action)?,
            stops: matches!(action, Action::Stop(_)),
            reads: false,
        })
    }

    /// The node that an action names, if the cluster has none of that name.
    fn unknown_node<'a>(&self, action: &'a Action) -> Option<&'a str> {
        let (Action::MoveGroup {
            to: Some(Selector::Name(name)),
            ..
        }
        | Action::Pause(Selector::Name(name))
        | Action::Drain(Selector::Name(name))
        | Action::Resume(Selector::Name(name))) = action
        else {
            return None;
        };
        let known = &self.session.world().plan().names.nodes;
        (!known.contains(name)).then_some(name)
    }

    fn answer_waiting(&mut self) {
        for mut waiting in std::mem::take(&mut self.waiting) {
            let stopping = self.session.world().is_stopping();
            match waiting.outcome(&mut self.session, stopping) {
                None => self.waiting.push(waiting),
                Some(outcome) => self.end(waiting, outcome),
            }
        }
    }

    /// Somebody's order was carried out or refused: that is told, or what follows begins.
    fn end(&mut self, mut waiting: Waiting, outcome: Result<(), Refused>) {
        if outcome.is_ok() {
            for what in std::mem::take(&mut waiting.next) {
                // A group that cannot come back stays where it is.
                let (answers, _nobody) = mpsc::channel();
                self.attempt(Order { what, answers }, self.session.world().now());
            }
            if let Some((goal, patience)) = waiting.settles.take() {
                let now = self.session.world().now();
                let watch = Watch::until(goal, now, patience, waiting.answers);
                self.watches.push(watch);
                return;
            }
        }
        waiting.end(outcome);
    }

    fn tell_followers(&mut self) {
        let world = self.session.world();
        let (entries, names) = (world.log().entries(), &world.plan().names);
        self.followers.retain_mut(|follower| {
            let news = entries.get(follower.told..).unwrap_or_default();
            follower.told = entries.len();
            let mut news = news.iter().filter(|entry| !entry.is_routine());
            let told = news.all(|entry| {
                let event = serde_json::to_value(words::event(entry, names));
                event.is_ok_and(|event| follower.answers.send(event).is_ok())
            });
            told && follower.follows
        });
    }
}

fn ok(outcome: Result<(), String>) -> Value {
    answer(outcome.map_err(Refused::from))
}

/// Longest wait for something to settle, in seconds.
const WAIT_MAX: f64 = 86_400.0;

/// Listens for commands; each goes to `orders`.
pub(crate) fn listen(
    path: &Path,
    orders: impl Fn(Order) -> bool + Clone + Send + 'static,
) -> io::Result<()> {
    let listener = UnixListener::bind(path)?;
    thread::Builder::new()
        .name("commands".to_owned())
        .spawn(move || {
            for stream in listener.incoming().filter_map(control::accepted) {
                let orders = orders.clone();
                let served = move || {
                    // A client that goes away in the middle is its own affair.
                    let _gone = serve(stream, &orders);
                };
                // Without a thread for it the connection closes.
                let _started = thread::Builder::new().spawn(served);
            }
        })?;
    Ok(())
}

fn serve(mut stream: UnixStream, orders: &impl Fn(Order) -> bool) -> io::Result<()> {
    let mut line = String::new();
    BufReader::new(&stream).read_line(&mut line)?;
    let what = serde_json::from_str(&line)?;
    let (answers, answered) = mpsc::channel::<Value>();
    if !orders(Order { what, answers }) {
        return Ok(());
    }
    loop {
        match answered.recv_timeout(LOOK_EVERY) {
            Ok(answer) => stream.write_all(format!("{answer}\n").as_bytes())?,
            // Writing nothing fails once the client has gone: in a quiet lab it would keep its
            // descriptor for good.
            Err(RecvTimeoutError::Timeout) => {
                let _nothing = stream.write(&[])?;
            }
            Err(RecvTimeoutError::Disconnected) => return Ok(()),
        }
    }
}
