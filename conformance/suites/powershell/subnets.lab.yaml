lab: 6
name: subnets
networks: { east: { subnet: 10.91.1.0/24 }, west: { subnet: 10.91.2.0/24 } }
routers: { wan: { joins: [east, west] } }
nodes:
  n1: { networks: [east] }
  n2: { networks: [west] }
  pc: { kind: client, networks: [east] }
cluster:
  name: CLU1
  roles:
    web:
      owners: { preferred: [n1] }
      resources:
        ip-east: { type: ip-address, address: 10.91.1.101 }
        ip-west: { type: ip-address, address: 10.91.2.101 }
        name: { type: network-name, name: WEB, depends: ip-east or ip-west }
