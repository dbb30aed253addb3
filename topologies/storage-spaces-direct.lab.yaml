# yaml-language-server: $schema=../schemas/lab-1.schema.json
lab: 6
name: storage-spaces-direct
about:
  title: Storage Spaces Direct repairs before the next node may be paused, and has its own quorum
  level: intermediate
  objectives:
    - why patching has to wait for the repair
    - two copies and three copies
    - a cluster with quorum whose pool has none
networks:
  lan: { subnet: 10.10.1.0/24, role: cluster-and-client }
nodes:
  n[1-4]: { networks: [lan] }
endpoints:
  fsw: { kind: smb-share, network: lan, address: 10.10.1.250 }
storage:
  pool:
    kind: spaces-direct
    repair-time: 30s
    luns: { safe: { size: 1GiB, copies: 3 }, cheap: { size: 1GiB, copies: 2 } }
cluster:
  name: CLU1
  address: 10.10.1.100
  witness: { share: fsw }
  roles:
    safe:  { resources: { csv: { type: cluster-shared-volume, lun: pool/safe } } }
    cheap: { resources: { csv: { type: cluster-shared-volume, lun: pool/cheap } } }
scenario:
  - name: the pool is healthy
    expect:
      - { node: all, is: up, within: 2m }
      - { role: [safe, cheap], is: online, within: 2m }
      - { pool: pool, is: healthy, within: 10s }
  - name: after a node's restart the next one cannot be paused until the repair has ended
    steps:
      - fault: { node: n4, do: stop-service, for: 20s }
      - expect: { virtual-disk: pool/safe, is: degraded, within: 20s }
      - expect: { virtual-disk: pool/safe, is: in-service, within: 2m }
      - { do: drain, node: n3, refused: 5987 }
      - expect: { virtual-disk: pool/safe, is: healthy, within: 1m }
      - { do: drain, node: n3 }
      - { do: resume, node: n3 }
  - name: three copies outlive two nodes, and two copies do not
    steps:
      - fault: { node: [n3, n4], do: power-off }
      - expect: { virtual-disk: pool/cheap, is: detached, within: 1m }
      - expect: { volume: safe/csv, is: direct, node: owner-of(safe), within: 2m }
      - expect: { pool: pool, is: degraded }
  - name: one more drive that votes, and the pool has lost its quorum although the cluster has not
    steps:
      - fault: { array: pool, do: fail-drives, on: n2, count: 1 }
      - expect: [{ pool: pool, is: read-only, within: 10s }, { cluster: quorate }]
      - expect: { role: safe, is: failed, within: 3m }
