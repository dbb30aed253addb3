lab: 6
name: stretch-cluster
about: SQL Server on a replicated disk survives the loss of a site, and loses no commit
sites: { east: {}, west: {} }
networks:
  east-lan: { subnet: 10.1.0.0/24, site: east }
  west-lan: { subnet: 10.2.0.0/24, site: west }
routers:
  wan: { joins: [east-lan, west-lan], link: { delay: 2ms } }
nodes:
  E[1-2]: { site: east, networks: [east-lan] }
  W[1-2]: { site: west, networks: [west-lan] }
  web: { kind: client, networks: [west-lan] }
storage:
  san:
    kind: sas
    luns:
      data: { size: 500GiB, replication: { source: site(east), destination: site(west) } }
cluster:
  name: SQLCLU
  addresses: { any-of: [10.1.0.100, 10.2.0.100] }
  witness: { cloud: witnessaccount }
  roles:
    DB1:
      owners: { preferred: [E1, E2] }
      resources:
        disk: { type: Physical Disk, lun: san/data }
        ip1: { type: IP Address, address: 10.1.0.101 }
        ip2: { type: IP Address, address: 10.2.0.101 }
        name: { type: Network Name, name: DB1, depends: ip1 or ip2, register-all-ips: true }
        sql: { type: SQL Server, depends: disk and name }
workload:
  - { name: app, from: web, kind: sql-writes, target: DB1, multi-subnet-failover: true,
      verify: no-lost-ack }
scenario:
  - fault: { site: east, do: power-off }
    expect:
      - { role: DB1, is: online, site: west }
      - { replicated-disk: san/data, source: site(west), is: behind }
      - { workload: app, pause: { at-most: 90s } }
