//! Sends a machine's faults to one process of its cluster service, and tracks whether that process
//! has confirmed them.

use std::path::PathBuf;
use std::sync::mpsc::{self, Sender};
use std::sync::{Arc, Weak};
use std::thread;
use std::time::Duration;

use runtime::control::{self, Request};

/// The delay before a request is retried at a service that does not listen yet.
const RETRY: Duration = Duration::from_millis(5);
/// How long an answer is waited for; a paused service answers when it resumes.
const ANSWER_MAX: Duration = Duration::from_secs(24 * 3_600);

/// The queue of requests to one process. Retries end when this is dropped.
#[derive(Debug)]
pub(super) struct RequestQueue {
    /// The queue. Each request carries a weak reference to `open`, and drops it once the request is
    /// confirmed, so the weak count is the number of unconfirmed requests.
    requests: Sender<(Request, Weak<()>)>,
    open: Arc<()>,
}

impl RequestQueue {
    /// Starts the queue for the process that listens at this socket, or soon will.
    pub(super) fn start(socket: PathBuf) -> Self {
        let (requests, queue) = mpsc::channel::<(Request, Weak<()>)>();
        thread::spawn(move || {
            for (request, open) in queue {
                let ask = || control::ask(&socket, &request, ANSWER_MAX);
                while open.strong_count() > 0 && ask().is_err() {
                    thread::sleep(RETRY);
                }
            }
        });
        let open = Arc::default();
        Self { requests, open }
    }

    /// Sends a request after all earlier ones.
    pub(super) fn tell(&self, request: Request) {
        let _ended = self.requests.send((request, Arc::downgrade(&self.open)));
    }

    /// Returns whether the process has answered every request.
    pub(super) fn is_confirmed(&self) -> bool {
        Arc::weak_count(&self.open) == 0
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::net::UnixListener;

    use rhs::frames;
    use runtime::control::Answer;

    use super::*;

    #[test]
    fn a_fault_is_confirmed_by_the_answer_and_not_by_being_sent() {
        let folder = tempfile::tempdir().unwrap();
        let socket = folder.path().join("node");
        let queue = RequestQueue::start(socket.clone());
        assert!(queue.is_confirmed());
        queue.tell(Request::Hang(true));
        let (mut stream, _) = UnixListener::bind(&socket).unwrap().accept().unwrap();
        let request: Option<Request> = frames::read(&mut stream).unwrap();
        assert_eq!(request, Some(Request::Hang(true)));
        assert!(!queue.is_confirmed());
        frames::write(&mut stream, &Answer::Done).unwrap();
        let confirms = |_| {
            thread::sleep(RETRY);
            queue.is_confirmed()
        };
        assert!((0..2_000).any(confirms));
    }
}
