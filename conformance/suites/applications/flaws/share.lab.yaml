# A drill of a role that has only a file share.
lab: 6
name: share
backend: { default: local }
networks: { lan: { subnet: 10.10.1.0/24 } }
defaults: { networks: [lan] }
nodes: { "n[1-3]": {}, cli: { kind: client } }
storage:
  san: { kind: iscsi, luns: { data: 128MiB } }
cluster:
  name: CLU1
  address: 10.10.1.100
  members: ["n[1-3]"]
  heartbeat: { same-subnet: { every: 250ms, missed: 8 } }
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
  disk-arbitration: { every: 1s }
  roles:
    files:
      resources:
        ip: { type: ip-address, address: 10.10.1.102 }
        name: { type: network-name, name: FILES, depends: ip }
        disk: { type: physical-disk, lun: san/data }
        share: { type: file-share, path: 'D:\share', depends: name and disk }
workload:
  - name: files
    from: cli
    kind: command
    write: smbclient -N //10.10.1.102/share -c 'put /etc/passwd {n}'
    read: smbclient -N //10.10.1.102/share -c ls >list && sed -n 's/^  \([0-9]*\) .*/\1/p' list
    verify: no-lost-ack
    timeout: 2s
scenario:
  - drill: { role: files }
