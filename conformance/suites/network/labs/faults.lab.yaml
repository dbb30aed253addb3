# The faults of computer objects, each with its event.
lab: 6
name: faults
include: base.yaml
backend:
  local: { expose: tun }
nodes:
  dc: { kind: controller }
directory:
  ad: { domain: corp.example, controllers: [dc] }
  dns: { updates: secure }
cluster:
  groups:
    db:
      failover: { limit: 0 }
      resources:
        name: { policy: { restart: { limit: 0 } } }
scenario:
  - expect: { group: db, is: online, within: 2m }
  - fault: { directory: ad, do: change-password, account: DB }
  - { do: move, group: db, expect: { group: db, is: online, node: changed, within: 1m } }
  - fault: { directory: ad, do: delete, account: DB }
  - { do: move, group: db, expect: { group: db, is: online, node: changed, within: 1m } }
  - fault: { directory: dns, do: refuse-updates }
  - { do: move, group: db, expect: { event: 1257, within: 1m } }
  - { do: heal, expect: { group: db, is: online, within: 1m } }
  - fault: { directory: netbios, do: down }
  - { do: move, group: db, expect: { group: db, is: online, node: changed, within: 1m } }
  - { do: heal, expect: { group: db, is: online, within: 1m } }
  - { do: offline, group: db, expect: { group: db, is: offline, within: 1m } }
  - fault: { directory: netbios, do: take-name, account: DB }
  - { do: online, group: db, wait: false, expect: { event: 1214, within: 1m } }
  - { do: offline, group: db, expect: { group: db, is: offline, within: 1m } }
  - do: heal
  - fault: { directory: ad, do: skew, offset: 10m }
  - { do: online, group: db, wait: false, expect: { event: 1231, within: 1m } }
  - { do: offline, group: db, expect: { group: db, is: offline, within: 1m } }
  - do: heal
  - fault: { directory: ad, do: disable, account: DB }
  - { do: online, group: db, wait: false, expect: { event: 1207, within: 1m } }
  - { do: offline, group: db, expect: { group: db, is: offline, within: 1m } }
  - do: heal
  - { do: online, group: db, expect: { group: db, is: online, within: 1m } }
