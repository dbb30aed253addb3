lab: 6
name: file-server
about: A share survives the loss of its node, and loses no write
networks:
  lan: { subnet: 10.0.0.0/24 }
nodes:
  NODE[1-2]: { networks: [lan] }
  pc: { kind: client, networks: [lan] }
storage:
  san: { kind: iscsi, luns: { quorum: 1GiB, data: 100GiB } }
cluster:
  name: FSCLU
  address: 10.0.0.100
  witness: { disk: san/quorum }
  roles:
    FS1:
      resources:
        disk: { type: Physical Disk, lun: san/data }
        ip: { type: IP Address, address: 10.0.0.101 }
        name: { type: Network Name, name: FS1, depends: ip }
        server: { type: File Server, depends: disk and name }
        # Without continuous availability, a failover loses the server's cached writes.
        docs: { type: File Share, path: 'E:\Docs', depends: server, continuously-available: true }
workload:
  - { name: user, from: pc, kind: smb-io, target: '\\FS1\docs', verify: no-lost-ack }
scenario:
  - fault: { node: owner-of(FS1), do: power-off }
    expect:
      - { role: FS1, is: online, node: changed }
      - { workload: user, pause: { at-most: 60s } }
