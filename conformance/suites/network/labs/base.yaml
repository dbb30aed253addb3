# What the labs of real-network.sh share.
lab: 6
networks:
  lan: { subnet: 10.10.1.0/24 }
defaults: { networks: [lan] }
nodes:
  n[1-3]: {}
  cli: { kind: client }
cluster:
  name: CLU1
  address: 10.10.1.100
  members: ["n[1-3]"]
  heartbeat:
    same-subnet: { every: 300ms, missed: 10 }
  disk-arbitration: { every: 1s }
  groups:
    db:
      resources:
        ip: { type: ip-address, address: 10.10.1.101, properties: { EnableNetBIOS: 1 } }
        name: { type: network-name, name: DB, depends: ip }
