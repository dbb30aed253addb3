# yaml-language-server: $schema=../schemas/lab-1.schema.json
lab: 6
name: replica-site-loss
about:
  title: A synchronous copy takes over from a lost site, and no write is lost
  level: advanced
  objectives:
    - synchronous replication loses no acknowledged write
    - the site that returns becomes the destination, and has to catch up
sites: { east: {}, west: {} }
networks:
  lan: { subnet: 10.1.0.0/24 }
nodes:
  e[1-2]: { site: east, networks: [lan] }
  w[1-2]: { site: west, networks: [lan] }
  web: { kind: client, networks: [lan] }
storage:
  san:
    kind: sas
    luns:
      data:
        size: 100GiB
        replication: { source: site(east), destination: site(west), catch-up: 1m }
cluster:
  name: CLU1
  address: 10.1.0.100
  witness: { cloud: witnessaccount }
  roles:
    DB1:
      owners: { preferred: [e1, e2] }
      resources:
        disk: { type: Physical Disk, lun: san/data }
        ip: { type: IP Address, address: 10.1.0.101 }
        name: { type: Network Name, name: DB1, depends: ip }
        sql: { type: SQL Server, depends: disk and name }
workload:
  - { name: app, from: web, kind: sql-writes, target: DB1, verify: no-lost-ack }
scenario:
  - name: both nodes of the source lose power
    fault: { site: east, do: power-off }
    expect:
      - { role: DB1, is: online, site: west }
      - { replicated-disk: san/data, source: site(west), is: behind }
  - name: the site returns as the destination
    do: heal
    expect:
      - { replicated-disk: san/data, is: catching-up, once: true }
      - { replicated-disk: san/data, source: site(west), is: in-sync }
  - name: once it is in sync, it can take the role back
    do: move
    role: DB1
    to: e1
    run: 5s
    expect: { replicated-disk: san/data, source: site(east), is: in-sync }
