//! The security manager: authenticates peers, and signs or encrypts their frames (SEC-1 to SEC-7;
//! SecurityLevel, reference section 6.1).
//!
//! A connection begins with a mutual challenge and response, in which both ends prove that they
//! know the cluster's secret. Proofs and keys are derived with HKDF and HMAC-SHA-256; no
//! certificates are involved. Every later frame contains its sender's node name, and is signed or
//! encrypted. Frames that were modified or replayed, or have too low a level, are refused and
//! counted.
//!
//! It publishes the nodes that have a secured connection. Host decides whether a node may connect
//! at all. Heartbeats are not protected, which keeps them cheap. There is no forward secrecy: the
//! cluster's secret decrypts recorded traffic.

mod channel;
mod envelope;
mod link;
mod messages;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use base::{Incarnation, Manager, NodeId, NodeSet, Outbox, Timestamp};
use hmac::{Hmac, Mac};
use sha2::Sha256;
use wire::Codec;

use channel::{Channel, Transcript, is_equal};
pub use envelope::{Opened, open_frame, open_frame_with, read_open_frame};
use link::Link;
pub use messages::{Ends, Input, Message, Output, Refusal, Secret, SecurityLevel};

use crate::Context;

/// One end's state of a handshake in progress.
#[derive(Clone, Debug)]
struct Handshake {
    ends: Ends,
    /// This end's nonce, once it was drawn.
    nonce: Option<[u8; 16]>,
    /// The other end's nonce, once it is known.
    theirs: Option<[u8; 16]>,
}

/// The manager's state.
#[derive(Clone, Debug)]
pub struct Security {
    entropy: [u8; 32],
    drawn: u64,
    cluster: String,
    secret: Secret,
    level: SecurityLevel,
    names: BTreeMap<NodeId, String>,
    handshakes: BTreeMap<NodeId, Handshake>,
    links: BTreeMap<NodeId, Link>,
    refused: BTreeMap<Refusal, u64>,
}

impl Security {
    /// Creates a manager that derives its nonces from `entropy`.
    #[must_use]
    pub fn new(entropy: [u8; 32]) -> Self {
        Self {
            entropy,
            drawn: 0,
            cluster: String::new(),
            secret: Secret::default(),
            level: SecurityLevel::default(),
            names: BTreeMap::new(),
            handshakes: BTreeMap::new(),
            links: BTreeMap::new(),
            refused: BTreeMap::new(),
        }
    }

    /// Returns how many frames and handshakes were refused, by reason.
    #[must_use]
    pub fn refused(&self) -> &BTreeMap<Refusal, u64> {
        &self.refused
    }

    /// Counts a refusal and returns it. Callers also use it for a body that they cannot decode.
    pub fn count(&mut self, refusal: Refusal) -> Refusal {
        *self.refused.entry(refusal).or_default() += 1;
        refusal
    }

    /// Returns a nonce that is never repeated, and is unpredictable without the entropy.
    fn draw(&mut self) -> [u8; 16] {
        self.drawn += 1;
        let made = <Hmac<Sha256> as Mac>::new_from_slice(&self.entropy);
        let mut hash = made.unwrap_or_else(|_| unreachable!("a key of any length will do"));
        hash.update(&self.drawn.to_be_bytes());
        let bytes: [u8; 32] = hash.finalize().into_bytes().into();
        std::array::from_fn(|place| bytes[place])
    }

    fn name(&self, node: NodeId) -> String {
        self.names.get(&node).cloned().unwrap_or_default()
    }

    /// Returns the transcript of a handshake with these nonces.
    fn transcript(&self, ends: &Ends, connector: [u8; 16], acceptor: [u8; 16]) -> Transcript {
        let mut facts = wire::Writer::default();
        self.cluster.encode(&mut facts);
        ends.encode(&mut facts);
        self.name(ends.connector.0).encode(&mut facts);
        self.name(ends.acceptor.0).encode(&mut facts);
        facts.put(&connector);
        facts.put(&acceptor);
        Transcript {
            secret: self.secret.0,
            facts: facts.into_bytes(),
        }
    }

    /// Begins a handshake, or repeats its first message. The acceptor challenges; the connector
    /// waits for that.
    fn secure(&mut self, me: NodeId, ends: Ends, out: &mut Outbox<Output>) {
        let (peer, _) = ends.peer(me);
        let known = self.handshakes.get(&peer).filter(|it| it.ends == ends);
        let mut handshake = known.cloned().unwrap_or(Handshake {
            ends,
            nonce: None,
            theirs: None,
        });
        if ends.acceptor.0 == me {
            let nonce = handshake.nonce.unwrap_or_else(|| self.draw());
            handshake.nonce = Some(nonce);
            let message = Message::Challenge { ends, nonce };
            out.push(Output::Send { to: peer, message });
        }
        self.handshakes.insert(peer, handshake);
    }

    fn message(&mut self, me: NodeId, from: NodeId, message: Message, out: &mut Outbox<Output>) {
        let (Message::Challenge { ends, .. }
        | Message::Answer { ends, .. }
        | Message::Finish { ends, .. }) = &message;
        // A message of an unknown handshake is late, not an attack, so it is not counted.
        let Some(handshake) = self.handshakes.get(&from).filter(|it| it.ends == *ends) else {
            return;
        };
        let handshake = handshake.clone();
        let ends = *ends;
        let refusal = match message {
            Message::Challenge { nonce, .. } if ends.connector.0 == me => {
                self.answer(from, handshake, nonce, out);
                None
            }
            Message::Answer {
                name, nonce, proof, ..
            } if ends.acceptor.0 == me => self.finish(from, &handshake, &name, nonce, &proof, out),
            Message::Finish { name, proof, .. } if ends.connector.0 == me => {
                self.finished(from, &handshake, &name, &proof, out)
            }
            _ => Some(Refusal::Malformed),
        };
        if let Some(refusal) = refusal {
            let refusal = self.count(refusal);
            out.push(Output::Refused {
                peer: from,
                refusal,
            });
        }
    }

    /// As connector: answers a challenge, and sends a challenge in return.
    fn answer(
        &mut self,
        to: NodeId,
        mut handshake: Handshake,
        theirs: [u8; 16],
        out: &mut Outbox<Output>,
    ) {
        let ends = handshake.ends;
        // Each challenge gets its own nonce, so that only the latest answer can be completed. The
        // keys from that answer are then the newest that the acceptor has.
        let known = handshake.nonce.filter(|_| handshake.theirs == Some(theirs));
        let nonce = known.unwrap_or_else(|| self.draw());
        if known.is_none()
            && self
                .links
                .get_mut(&to)
                .is_some_and(Link::is_displaced_by_answer)
        {
            self.links.remove(&to);
            let secured = self.secured();
            out.push(Output::Publish { secured });
        }
        handshake.nonce = Some(nonce);
        handshake.theirs = Some(theirs);
        self.handshakes.insert(to, handshake);
        let proof = self
            .transcript(&ends, nonce, theirs)
            .derive("proof of connector");
        let name = self.name(ends.connector.0);
        let message = Message::Answer {
            ends,
            name,
            nonce,
            proof,
        };
        out.push(Output::Send { to, message });
    }

    /// As acceptor: verifies the connector's proof, sends its own, and starts to use the new keys.
    fn finish(
        &mut self,
        from: NodeId,
        handshake: &Handshake,
        name: &str,
        theirs: [u8; 16],
        proof: &[u8; 32],
        out: &mut Outbox<Output>,
    ) -> Option<Refusal> {
        let ends = handshake.ends;
        let transcript = self.transcript(&ends, theirs, handshake.nonce?);
        if name != self.name(from) {
            return Some(Refusal::WrongName);
        }
        if !is_equal(proof, &transcript.derive("proof of connector")) {
            return Some(Refusal::Tampered);
        }
        let message = Message::Finish {
            ends,
            name: self.name(ends.acceptor.0),
            proof: transcript.derive("proof of acceptor"),
        };
        out.push(Output::Send { to: from, message });
        self.adopt(from, ends.connector.1, &transcript, false, out);
        None
    }

    /// As connector: verifies the acceptor's proof, and starts to use the new keys.
    fn finished(
        &mut self,
        from: NodeId,
        handshake: &Handshake,
        name: &str,
        proof: &[u8; 32],
        out: &mut Outbox<Output>,
    ) -> Option<Refusal> {
        let ends = handshake.ends;
        let transcript = self.transcript(&ends, handshake.nonce?, handshake.theirs?);
        if name != self.name(from) {
            return Some(Refusal::WrongName);
        }
        if !is_equal(proof, &transcript.derive("proof of acceptor")) {
            return Some(Refusal::Tampered);
        }
        self.adopt(from, ends.acceptor.1, &transcript, true, out);
        None
    }

    fn adopt(
        &mut self,
        peer: NodeId,
        incarnation: Incarnation,
        transcript: &Transcript,
        is_connector: bool,
        out: &mut Outbox<Output>,
    ) {
        // Forget the handshake. A replayed answer would otherwise derive the same keys again, and
        // reuse their sequence numbers.
        self.handshakes.remove(&peer);
        let link = self.links.entry(peer).or_default();
        link.peer_level = self.level;
        // The acceptor has the keys before it sends its proof, so the connector knows that they are
        // shared.
        link.add(
            incarnation,
            Channel::new(transcript, is_connector),
            is_connector,
        );
        out.push(Output::Publish {
            secured: self.secured(),
        });
        out.push(Output::Secured { peer, incarnation });
    }

    fn secured(&self) -> NodeSet {
        self.links.keys().copied().collect()
    }
}

impl Manager for Security {
    type Context<'a> = Context<'a>;
    type Input = Input;
    type Output = Output;

    fn handle(&mut self, cx: &mut Context<'_>, input: Input, out: &mut Outbox<Output>) {
        match input {
            Input::Configure {
                cluster,
                secret,
                level,
                names,
            } => {
                (self.cluster, self.secret) = (cluster, secret);
                self.level = level;
                // The names of evicted nodes are kept, because such a node may still announce its
                // shutdown.
                let evicted = std::mem::replace(&mut self.names, names);
                for (node, name) in evicted {
                    self.names.entry(node).or_insert(name);
                }
            }
            Input::Secure { ends } => self.secure(cx.me, ends, out),
            Input::Abandon { peer } => {
                self.handshakes.remove(&peer);
            }
            Input::Message { from, message } => self.message(cx.me, from, message, out),
        }
    }

    /// Returns `None`, because the host manager keeps the timeouts of handshakes.
    fn deadline(&self) -> Option<Timestamp> {
        None
    }

    fn expire(&mut self, _cx: &mut Context<'_>, _out: &mut Outbox<Output>) {}

    fn check(&self, cx: &Context<'_>) {
        assert!(
            !self.links.contains_key(&cx.me) && !self.handshakes.contains_key(&cx.me),
            "a connection with itself"
        );
    }
}
