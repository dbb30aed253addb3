# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# Nearly every word that a lab file knows, in one lab that could be somebody's: two sites with a
# domain controller each, file servers that a client writes to, a shared volume, a witness in a cloud
# and a node that still runs the older release. The last step draws faults for hours of the lab.
lab: 6
name: stretch-${var.env}
about:
  title: Stretched file-server cluster, two sites and a cloud witness
  level: advanced
  objectives: [quorum arithmetic, multi-subnet names, site failover, split brain]
include: [parts/limits.yaml]
vars:
  env:      { default: dev, enum: [dev, ci, demo] }
  wan_rtt:  { default: 18ms, type: duration }
  fs_count: { default: 2, type: int, min: 1, max: 8 }

backend:
  default: sim
  clock: virtual
  seed: 20260214
  docker: { image: self }

defaults: { kind: member, version: 2022, cpu: 1, memory: 256MiB, clock: { drift: 20ppm } }
kinds:
  member:     { services: { demo-svc: demo }, health: { probe: service, timeout: 60s } }
  controller: { services: [ldap, kdc, dns, ntp] }
  client:     { services: [], votes: 0 }
profiles:
  site-a: { site: east, networks: [client-a, hb-a, san-a], dns: [dc-a] }
  site-b: { site: west, networks: [client-b, hb-b, san-b], dns: [dc-b] }

sites:
  east: { racks: [r1, r2], preferred: true }
  west: { racks: [r1] }
networks:
  client-a: { subnet: 10.1.0.0/24,  site: east, role: cluster-and-client, metric: 70000 }
  client-b: { subnet: 10.2.0.0/24,  site: west, role: cluster-and-client, metric: 70000 }
  hb-a:     { subnet: 10.1.10.0/24, site: east, role: cluster, metric: 30000 }
  hb-b:     { subnet: 10.2.10.0/24, site: west, role: cluster, metric: 30000 }
  san-a:    { subnet: 10.1.20.0/24, site: east, role: none, mtu: 9000 }
  san-b:    { subnet: 10.2.20.0/24, site: west, role: none, mtu: 9000 }
routers:
  wan:
    joins: [client-a, client-b, hb-a, hb-b, san-a, san-b]
    link: { delay: "${var.wan_rtt}/2", jitter: 1ms, loss: 0.01%, rate: 1Gbit }

nodes:
  dc-a:  { kind: controller, site: east, networks: [client-a], address: 10.1.0.2 }
  dc-b:  { kind: controller, site: west, networks: [client-b], address: 10.2.0.2 }
  a[1-2]: { profile: site-a, rack: "r{i}", needs: [{ node: dc-a, is: healthy }] }
  b[1-2]: { profile: site-b, rack: r1, needs: [{ node: dc-b, is: healthy }] }
  b3:     { profile: site-b, rack: r1, version: 2019, votes: 0, needs: [{ node: dc-b, is: healthy }] }
  cli:    { kind: client, site: east, networks: [client-a], dns: [dc-a, dc-b] }

directory:
  ad:      { domain: lab.example, forest-level: 2016, controllers: [dc-a, dc-b] }
  dns:     { zones: [lab.example], updates: secure, ttl: 5m, scavenging: disabled }
  netbios: { mode: p-node, wins: [dc-a] }
  time:    { source: dc-a, max-skew: 5m }
  accounts:
    CLU-STRETCH: { prestaged: true, ou: "OU=Clusters,DC=lab,DC=example" }

storage:
  array-a:
    kind: iscsi
    portals: [{ network: san-a, address: 10.1.20.250 }, { network: san-a, address: 10.1.20.251 }]
    reservations: scsi3
    cache: { write-back: true, lost-on: power-off }
    luns:
      data1: { size: 50GiB, block: 512e, format: ntfs }
      csv1:  { size: 200GiB, block: 4kn, format: csvfs }
endpoints:
  blob:  { kind: cloud-blob, via: wan, latency: 40ms, network: client-a, address: 10.1.0.9 }
  share: { kind: smb-share, node: dc-b, path: witness }

cluster:
  name: CLU-STRETCH
  members: [a1, a2, b1, b2, b3]
  access-point: ad-and-dns
  addresses: { any-of: [10.1.0.100, 10.2.0.100] }
  release: 2019
  witness: { cloud: blob }
  quorum: { dynamic: true, dynamic-witness: true, lower-priority-node: b2 }
  heartbeat:
    same-subnet:  { every: 1s, missed: 10 }
    cross-subnet: { every: 1s, missed: 20 }
    cross-site:   { every: 1s, missed: 20 }
  resiliency: { level: always, period: 4m, quarantine: { after: 3, within: 1h, for: 2h } }
  security: { intra-cluster: encrypt }
  roles:
    fs[1-${var.fs_count}]:
      kind: file-server
      priority: medium
      owners: { preferred: [a1, a2, b1], possible: [a1, a2, b1, b2] }
      anti-affinity: [file-servers]
      failover: { limit: 2, within: 6h }
      failback: { mode: window, from: 22, to: 5 }
      resources:
        ip-e: { type: ip-address, network: client-a, address: "10.1.0.{110+i}" }
        ip-w: { type: ip-address, network: client-b, address: "10.2.0.{110+i}" }
        name: { type: network-name, name: "FS{i}", depends: ip-e or ip-w, publish: [dns, kerberos], register-all-ips: false, ttl: 5m }
        disk: { type: physical-disk, lun: array-a/data1, only-in: fs1 }
        srv:  { type: file-server, depends: name }
        share: { type: file-share, share: "data{i}", depends: srv, path: "D:/data{i}", continuously-available: true }
    vols:
      resources:
        csv:  { type: cluster-shared-volume, lun: array-a/csv1 }
        name: { type: distributed-network-name, name: SOFS }
    app:
      priority: low
      after: [{ role: fs1, delay: 20s }]
      resources:
        svc:
          type: generic-service
          service: demo-svc
          policy:
            restart: { on-failure: restart-then-failover, limit: 1, within: 15m, delay: 500ms, retry-after: 1h }
            poll: { looks-alive: 5s, is-alive: 60s }
            pending: 3m
            deadlock: 5m
            monitor: separate
            checkpoints: { registry: ["HKLM/Software/Demo"], crypto: [] }

workload:
  - { name: steady-io, from: cli, kind: smb-io, target: "//FS1/data1", rate: 50/s, verify: [no-lost-ack, no-stale-read] }
  - { name: admin,     from: a2,  kind: management-calls, mix: { read: 9, write: 1 }, rate: 5/s, verify: [linearizable] }

invariants:
  use: standard
  except: []
  # What has used up its failovers is tried again after 15 minutes.
  limits: { failover-p99: 20m }

scenario:
  - name: form
    expect: [{ cluster: quorate, within: 90s }, { role: "*", is: online, within: 120s }, { witness: online, within: 60s }]
  - name: lose-a-node
    parallel:
      - fault:  { node: owner-of(fs1), do: power-off, for: 3m }
      - expect: { role: fs1, is: online, within: 60s }
      # The client remembers the old address for up to the five minutes of its DNS record.
      - expect: { workload: steady-io, pause: { at-most: 6m } }
    then: { expect: { node: all, is: up, within: 5m } }
  - name: votes-settle
    expect: { votes: { total: 5, have: 5 }, within: 6m }
  - name: cut-the-wan
    fault: { partition: { between: [site(east), site(west)], networks: [client-a, client-b, hb-a, hb-b] }, for: 4m }
    expect:
      - { cluster: quorate, where: site(east), within: 60s }
      - { role: fs1, is: online, within: 2m }
    then: { expect: { node: all, is: up, within: 10m } }
    explain: "East keeps the witness lease, so it holds the majority; west members stop their groups."
    ask: { text: "The link between the sites breaks. Which nodes keep running?", answer: site(east) }
  - name: storage-trouble
    serial:
      - fault: { path: { array: array-a, portal: 0, from: a1 }, do: drop, for: 60s }
      - fault: { lun: array-a/data1, do: preempt-reservation, by: a2 }
      - fault: { lun: array-a/csv1, do: slow, latency: 900ms, for: 30s }
      - expect: { log: "lost", within: 10s }
      - expect: { role: fs1, is: online, within: 60s }
  - name: directory-trouble
    when: { role: fs1, is: online, for: 30s }
    fault: { directory: dns, do: refuse-updates, for: 2m }
    # The name registers its record when it comes online.
    steps:
      - { do: offline, role: fs1, expect: { role: fs1, is: offline, within: 60s } }
      - do: online
        role: fs1
        expect: { resource: fs1/name, is: online, status-contains: dns, within: 90s }
  - name: rolling-upgrade
    steps:
      - { do: drain, node: b3 }
      - { do: upgrade, node: b3, to: 2022 }
      - run: 15s
      - expect: { node: b3, is: paused, within: 2m }
      - { do: resume, node: b3 }
      - { expect: { cluster: mixed-version, is: false, within: 60s } }
  - name: chaos
    random:
      for: 15m
      seed: inherit
      every: { between: [20s, 5m] }
      pick: { crash: 4, freeze: 2, partition: 4, one-way-partition: 2, clog: 2, clock-jump: 1, lun-offline: 1, witness-unreachable: 2, monitor-kill: 2, swizzle-clog: 1 }
      keep: { site: 1, members: 3 }
      heal: { all: true, then: { expect: [{ cluster: quorate, within: 10m }, { role: "*", is: online, within: 10m }] } }
  # The calls of `admin` are verified only if it has an answer at the end.
  - expect: { node: a2, is: up, within: 10m, for: 5s }

report:
  formats: [junit, tap, libtest-json, html, bundle]
  keep: { logs: always, trace: always, db: on-failure }
