# Faults hit any node, most of them not the owner.
lab: 6
name: random
include: [store.lab.yaml]
scenario:
  - { expect: { group: db, is: online, within: 90s }, then: { run: 2s } }
  - random:
      for: 40s
      every: { between: [5s, 8s] }
      lasts: { between: [3s, 6s] }
      pick: { crash: 4, pause: 2, partition: 2, kill-service: 1, resource-fail: 1, lun-offline: 1 }
      keep: { members: 2 }
      heal: { all: true }
  - expect: { group: db, is: online, within: 90s }
