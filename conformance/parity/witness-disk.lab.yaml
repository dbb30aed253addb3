# Two nodes and a disk witness. The witness's owner loses power, so the other one is one vote short
# and takes the witness over.
lab: 6
name: witness-disk
about:
  title: Parity of arbitration for the witness (half a minute on the wall clock)
  level: advanced
  objectives: [trace parity]
networks:
  lan:   { subnet: 10.93.1.0/24, role: cluster-and-client }
  heart: { subnet: 10.93.2.0/24, role: cluster }
nodes:
  n[1-2]: { networks: [lan, heart] }
storage:
  san: { kind: iscsi, luns: { quorum: 512MiB, data: 64MiB } }
cluster:
  name: CLU1
  address: 10.93.1.100
  witness: { disk: san/quorum }
  quorum: { dynamic: false, dynamic-witness: false }
  heartbeat: { same-subnet: { every: 100ms, missed: 15 } }
  groups:
    fs1:
      resources:
        disk: { type: physical-disk, lun: san/data }
scenario:
  - expect: { group: "*", is: online, within: 30s }
  - run: 2s
  - fault: { node: coordinator, do: power-off, for: 40s }
  - expect: { cluster: quorate, within: 30s }
  - expect: { group: "*", is: online, within: 30s }
  - run: 12s
