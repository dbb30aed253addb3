# The scenario ends while the partitioned owner still serves.
lab: 6
name: cut-short
include: [store.lab.yaml]
scenario:
  - { expect: { group: db, is: online, within: 90s }, then: { run: 2s } }
  - fault: { partition: { between: [owner-of(db), any 2] } }
