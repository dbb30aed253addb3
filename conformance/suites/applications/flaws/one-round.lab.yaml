# One round against bank.py, with a time limit that its flaw `slow-restart` misses.
lab: 6
name: one-round
include: [bank.lab.yaml]
vars: { round: { default: preempt } }
scenario:
  - drill: { role: db, rounds: ["${var.round}"], crash-states: 0, within: 25s }
