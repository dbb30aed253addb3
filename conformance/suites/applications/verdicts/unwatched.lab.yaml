# Nothing expects the role online after the power-off; later a repair lets it start.
lab: 6
name: unwatched
include: [store.lab.yaml]
scenario:
  - { expect: { group: db, is: online, within: 90s }, then: { run: 2s } }
  - { fault: { node: owner-of(db), do: power-off }, run: 10s }
  - { do: exec, node: owner-of(db), command: rm /srv/data/running && sync /srv/data }
  - { fault: { node: owner-of(db), do: power-off }, then: { do: heal } }
  - expect: { node: all, is: up, for: 3s, within: 90s }
  - expect: { group: db, is: online, within: 90s }
