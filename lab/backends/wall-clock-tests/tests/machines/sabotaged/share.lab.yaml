lab: 6
name: share
networks:
  lan: { subnet: 10.9.0.0/24 }
nodes:
  n[1-3]: { networks: [lan] }
  cli:    { kind: client, networks: [lan] }
storage:
  san: { kind: iscsi, luns: { data: 1GiB } }
cluster:
  name: CLU1
  address: 10.9.0.100
  groups:
    fs1:
      owners: { preferred: [n1, n2] }
      resources:
        ip:    { type: ip-address, address: 10.9.0.101 }
        name:  { type: network-name, name: FS1, depends: ip }
        disk:  { type: physical-disk, lun: san/data }
        srv:   { type: file-server, depends: name and disk }
        share: { type: file-share, share: data, path: 'D:/data', depends: srv }
workload:
  - { name: io, from: cli, kind: smb-io, target: //FS1/data, rate: 50/s,
      verify: [no-lost-ack, no-stale-read] }
scenario:
  - { expect: { group: fs1, is: online, node: n1, within: 3m }, then: { run: 10500ms } }
  - { do: move, group: fs1, to: n2 }
  - { expect: { group: fs1, is: online, node: n2, within: 3m }, then: { run: 30s } }
  # A paused n1 resumes cut off, and is late to learn that it has lost the disk.
  - do: heal
  - fault: { partition: { between: [n1, [n2, n3]] } }
  - { fault: { lun: san/data, do: slow, latency: 900ms, for: 5s }, run: 1m }
  - expect: { workload: io, pause: { at-most: 10m } }
