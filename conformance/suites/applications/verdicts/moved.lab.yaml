# A move follows the failover, and stops the server cleanly.
lab: 6
name: moved
include: [store.lab.yaml]
+scenario:
  - { do: move, group: db, expect: { group: db, is: online, node: changed, within: 1m } }
