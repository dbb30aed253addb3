# The owner freezes, and thaws after the failover.
lab: 6
name: thaw
include: [store.lab.yaml]
cluster: { groups: { db: { resources: { ip: { policy: { poll: { looks-alive: 20ms } } } } } } }
scenario:
  - { expect: { group: db, is: online, within: 90s }, then: { run: 2s } }
  - fault: { node: owner-of(db), do: pause }
    expect: { group: db, is: online, node: changed, within: 90s }
  - run: 3s
  - { do: heal, run: 6s }
