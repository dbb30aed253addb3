lab: 6
name: sql-instance
about: A SQL Server failover cluster instance is moved, and survives a crash
networks:
  lan: { subnet: 10.0.0.0/24 }
nodes:
  SQL[1-2]: { networks: [lan] }
  web: { kind: client, networks: [lan] }
storage:
  san: { kind: iscsi, luns: { data: 500GiB } }
cluster:
  name: SQLCLU
  address: 10.0.0.100
  witness: \\FS01\witness
  roles:
    DB1:
      resources:
        disk: { type: Physical Disk, lun: san/data }
        ip: { type: IP Address, address: 10.0.0.101 }
        name: { type: Network Name, name: DB1, depends: ip }
        sql: { type: SQL Server, depends: disk and name }
# Assumptions: put in the times from your ERRORLOG.
times: { sql-server-start: 15s, database-recovery: 5s }
workload:
  - { name: app, from: web, kind: sql-writes, target: DB1 }
scenario:
  - do: move
    role: DB1
    expect: { workload: app, pause: { at-most: 30s } }
  - fault: { node: owner-of(DB1), do: crash }
    expect:
      - { role: DB1, is: online, node: changed }
      - { workload: app, pause: { at-most: 60s } }
