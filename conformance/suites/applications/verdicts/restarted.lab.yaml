# The server is killed and restarted in place; then a move stops it cleanly.
lab: 6
name: restarted
include: [store.lab.yaml]
scenario:
  - { expect: { group: db, is: online, within: 90s }, then: { run: 2s } }
  - { fault: { resource: db/store, do: fail }, run: 9s }
  - { do: move, group: db, expect: { group: db, is: online, node: changed, within: 1m } }
