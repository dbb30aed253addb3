lab: 6
name: sql-in-azure
about: A SQL Server instance behind an Azure load balancer survives a crash
networks:
  vnet: { subnet: 10.0.0.0/24, load-balancer: true }
nodes:
  SQL[1-2]: { networks: [vnet] }
  web: { kind: client, networks: [vnet] }
storage:
  shared: { kind: sas, luns: { data: 500GiB } }
cluster:
  name: SQLCLU
  address: 10.0.0.100
  witness: { cloud: account }
  SameSubnetThreshold: 40
  roles:
    DB1:
      resources:
        disk: { type: Physical Disk, lun: shared/data }
        ip: { type: IP Address, address: 10.0.0.101, properties: { ProbePort: 59999 } }
        name: { type: Network Name, name: DB1, depends: ip }
        sql: { type: SQL Server, depends: disk and name }
workload:
  - { name: app, from: web, kind: sql-writes, target: DB1 }
scenario:
  - do: move
    role: DB1
    expect: { workload: app, pause: { at-most: 40s } }
  - fault: { node: owner-of(DB1), do: crash }
    expect:
      - { role: DB1, is: online, node: changed }
      - { workload: app, pause: { at-most: 90s } }
