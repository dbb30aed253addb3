# Three nodes with everything short, a program, a file server, disks that are free, and a share that
# can be a witness.
lab: 6
name: scripted
networks:
  lan:   { subnet: 10.91.1.0/24, role: cluster-and-client }
  heart: { subnet: 10.91.2.0/24, role: cluster }
nodes:
  n[1-3]: { networks: [lan, heart] }
  files: { networks: [lan] }
storage:
  san: { kind: iscsi, luns: { data: 64MiB, spare: 64MiB, vote: 512MiB } }
endpoints:
  witness: { kind: smb-share, node: files, path: votes }
cluster:
  name: CLU1
  address: 10.91.1.100
  members: [n1, n2, n3]
  service-restart: 1s
  heartbeat:
    same-subnet: { every: 100ms, missed: 30 }
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
  disk-arbitration: { every: 1s }
  groups:
    app:
      resources:
        ip:   { type: ip-address, address: 10.91.1.101 }
        name: { type: network-name, name: APP, depends: ip }
        prog:
          type: generic-application
          command: sleep 3600
          depends: name
          policy: { poll: { looks-alive: 500ms, is-alive: 2s } }
    fs1:
      resources:
        disk: { type: physical-disk, lun: san/data }
