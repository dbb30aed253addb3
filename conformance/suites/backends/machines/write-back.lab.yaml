# Outside a drill, a disk keeps what the kernel of a real server would have written back.
lab: 6
name: write-back
networks: { lan: { subnet: 10.20.1.0/24 } }
nodes:
  app: { networks: [lan], own-disk: /srv/own, kind: client }
  n[1-3]: { networks: [lan] }
storage: { san: { kind: iscsi, luns: { data: 128MiB } } }
cluster:
  name: CLU1
  address: 10.20.1.100
  roles:
    db: { resources: { disk: { type: physical-disk, lun: san/data, mount: /srv/data } } }
scenario:
  - { do: exec, node: owner-of(db), command: echo text >/srv/data/old }
  - { do: exec, node: app, command: echo text >/srv/own/old }
  - run: 35s
  - { do: exec, node: app, command: echo text >/srv/own/new }
  - { fault: { node: app, do: power-off, for: 2s }, run: 5s }
  - expect: { exec: grep text /srv/own/old, node: app, within: 1m }
  - expect: { exec: test ! -s /srv/own/new, node: app }
  - { do: exec, node: owner-of(db), command: echo text >/srv/data/new }
  - fault: { node: owner-of(db), do: power-off }
    expect: { role: db, is: online, node: changed, within: 2m }
  - run: 0s
    expect: { exec: grep text /srv/data/old && test ! -s /srv/data/new, node: owner-of(db) }
