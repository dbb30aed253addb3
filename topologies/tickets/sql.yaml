# An availability group on two subnets, with an application that writes to it.
networks:
  east: { subnet: 10.1.0.0/24 }
  west: { subnet: 10.2.0.0/24 }
routers:
  wan: { joins: [east, west] }
nodes:
  SQL1: { networks: [east] }
  SQL2: { networks: [west] }
  web: { kind: client, networks: [west] }
cluster:
  name: SQLCLU
  addresses: { any-of: [10.1.0.100, 10.2.0.100] }
  witness: { cloud: witnessaccount }
  roles:
    AG1:
      resources:
        ip1: { type: IP Address, address: 10.1.0.101 }
        ip2: { type: IP Address, address: 10.2.0.101 }
        listener: { type: Network Name, name: AG1L, depends: ip1 or ip2 }
        ag:
          type: SQL Server Availability Group
          depends: listener
          replicas:
            SQL1: { commit: synchronous, failover: automatic }
            SQL2: { commit: synchronous, failover: automatic }
workload:
  - { name: shop, from: web, kind: sql-writes, target: AG1, every: 1s, verify: no-lost-ack }
