lab: 6
name: availability-group
about: An availability group survives the loss of a site, and loses no commit
sites: { east: {}, west: {} }
networks:
  east-lan: { subnet: 10.1.0.0/24, site: east }
  west-lan: { subnet: 10.2.0.0/24, site: west }
routers:
  wan: { joins: [east-lan, west-lan], link: { delay: 5ms } }
nodes:
  SQL1: { site: east, networks: [east-lan] }
  SQL2: { site: west, networks: [west-lan] }
  web: { kind: client, site: west, networks: [west-lan] }
cluster:
  name: SQLCLU
  addresses: { any-of: [10.1.0.100, 10.2.0.100] }
  witness: { cloud: witnessaccount }
  roles:
    AG1:
      resources:
        ip1: { type: IP Address, address: 10.1.0.101 }
        ip2: { type: IP Address, address: 10.2.0.101 }
        # Without register-all-ips, clients keep the old address for up to 20 minutes.
        listener: { type: Network Name, name: AG1L, depends: ip1 or ip2, register-all-ips: true }
        ag:
          type: SQL Server Availability Group
          depends: listener
          replicas:
            SQL1: { commit: synchronous, failover: automatic }
            SQL2: { commit: synchronous, failover: automatic }
workload:
  - { name: app, from: web, kind: sql-writes, target: AG1, multi-subnet-failover: true,
      verify: no-lost-ack }
scenario:
  - fault: { site: east, do: power-off }
    expect:
      - { role: AG1, is: online, node: SQL2 }
      - { workload: app, pause: { at-most: 60s } }
