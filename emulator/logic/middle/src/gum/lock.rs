//! The global update lock, which is a token that members pass on.

use std::collections::{BTreeMap, VecDeque};

use base::{NodeId, NodeSet, Outbox};

use super::{Gum, Message, Output};
use crate::Context;

/// The token. Each view (membership of the cluster) has exactly one.
#[derive(Clone, Debug, PartialEq, Eq, Default)]
pub(super) struct Token {
    /// How many lock requests of each member have been served.
    pub(super) served: BTreeMap<NodeId, u64>,
    /// The members that get the lock next, in order.
    pub(super) waiting: VecDeque<NodeId>,
    /// Number of the next update.
    pub(super) next: u64,
}

impl Gum {
    /// Records a member's request for the lock.
    pub(super) fn wanted(
        &mut self,
        cx: &Context<'_>,
        from: NodeId,
        request: u64,
        out: &mut Outbox<Output>,
    ) {
        let lock_request = self.lock_requests.entry(from).or_default();
        *lock_request = (*lock_request).max(request);
        self.proceed(cx, out);
    }

    /// Takes the token from its previous holder.
    pub(super) fn locked(&mut self, cx: &Context<'_>, token: Token, out: &mut Outbox<Output>) {
        self.token = Some(token);
        self.requesting = false;
        out.push(Output::Publish {
            ready: true,
            lock_owner: Some(cx.facts.me),
        });
        self.proceed(cx, out);
    }

    /// Takes the next possible step: sends an update, requests the lock, or passes it on.
    pub(super) fn proceed(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        if self.current.is_some() || self.claimed.is_some() {
            return;
        }
        if self.token.is_none() {
            if !self.proposals.is_empty() && !self.requesting {
                self.lock_request(cx, out);
            }
        } else if !self.hand_on(cx, out) && !self.proposals.is_empty() {
            self.begin(cx, out);
        }
    }

    fn lock_request(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) {
        self.requesting = true;
        let lock_request = self.lock_requests.entry(cx.facts.me).or_default();
        *lock_request += 1;
        let message = Message::LockWanted {
            request: *lock_request,
        };
        out.push(Output::Send {
            to: cx.facts.members().without(cx.facts.me),
            message,
        });
    }

    /// Passes the lock to the member that has waited longest, and returns whether it did. A node
    /// that has just received the lock first sends one update.
    fn hand_on(&mut self, cx: &Context<'_>, out: &mut Outbox<Output>) -> bool {
        let me = cx.facts.me;
        let Some(token) = &mut self.token else {
            return false;
        };
        let mine = self.lock_requests.get(&me).copied().unwrap_or_default();
        let due = token.served.get(&me).copied().unwrap_or_default() < mine;
        if due && !self.proposals.is_empty() {
            return false;
        }
        token.served.insert(me, mine);
        for (node, lock_request) in self.lock_requests.iter().filter(|(node, _)| **node != me) {
            let served = token.served.get(node).copied().unwrap_or_default();
            if *lock_request > served && !token.waiting.contains(node) {
                token.waiting.push_back(*node);
            }
        }
        let Some(heir) = token.waiting.pop_front() else {
            return false;
        };
        // The token leaves this node. The next holder may send one update, and its request for the
        // lock then counts as served.
        let Some(Token {
            served,
            waiting,
            next,
        }) = self.token.take()
        else {
            return false;
        };
        let message = Message::Lock {
            served,
            waiting: waiting.into(),
            next,
        };
        out.push(Output::Send {
            to: NodeSet::one(heir),
            message,
        });
        out.push(Output::Publish {
            ready: true,
            lock_owner: Some(heir),
        });
        if !self.proposals.is_empty() {
            self.lock_request(cx, out);
        }
        true
    }
}
