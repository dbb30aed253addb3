# The failover must not take long.
lab: 6
name: die
include: [store.lab.yaml]
scenario:
  - { expect: { group: db, is: online, within: 90s }, then: { run: 1s } }
  - fault: { node: owner-of(db), do: power-off }
    expect: { group: db, is: online, node: changed, within: 12s }
