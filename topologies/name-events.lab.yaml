# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# What the event log says when a network name cannot keep its computer object or its DNS records in
# order. None of these stops a name that is online. docs/domain.md says which of the numbers
# are inferred.
lab: 6
name: name-events
about:
  title: Events about computer objects and DNS records
  level: advanced
  objectives: [events 1149 to 1213, event 1589, events 1683 to 1687, renaming and deleting a name]

networks:
  lan: { subnet: 10.82.1.0/24 }
nodes:
  n[1-3]: { networks: [lan] }
directory:
  ad: { domain: corp.example }

cluster:
  name: CLU1
  address: 10.82.1.100
  roles:
    fs[1-3]:
      failover: { limit: 0 }
      resources:
        ip: { type: ip-address, address: "10.82.1.10{i}" }
        name: { type: network-name, name: "FS{i}", depends: ip }
    web[4-5]:
      resources:
        ip: { type: ip-address, address: "10.82.1.10{i}" }
        name:
          { type: network-name, name: "WEB{i}", depends: ip, PublishPTRRecords: 1, DeleteVcoOnResCleanup: 1 }

scenario:
  - expect: [{ role: "*", is: online, within: 2m }, { role: Cluster Group, is: online, within: 2m }]

  - name: objects are disabled
    fault: { directory: ad, do: disable, account: FS1 }
  - fault: { directory: ad, do: disable, account: CLU1 }
  - expect: [{ event: 1686, within: 3m }, { event: 1687, within: 3m }]
  - do: heal

  - name: a name gets another address while DNS loses updates
    fault: { directory: dns, do: lose-updates }
  - { do: offline, role: fs3 }
  - { do: set, resource: fs3/ip, property: Address, value: 10.82.1.113 }
  - { do: online, role: fs3 }
  - expect: { event: 1589, within: 3m }
  - do: heal

  - name: names are deleted while DNS refuses updates
    fault: { directory: dns, do: refuse-updates }
  - { do: offline, role: fs1 }
  - { do: delete, resource: fs1/name }
  - { do: offline, role: web4 }
  - { do: delete, resource: web4/name }
  - expect: [{ event: 1151, within: 1m }, { event: 1149, within: 1m }]
  - do: heal

  - name: names are deleted while no domain controller answers
    fault: { directory: ad, do: down }
  - { do: offline, role: fs2 }
  - { do: delete, resource: fs2/name }
  - { do: offline, role: web5 }
  - { do: delete, resource: web5/name }
  - expect: [{ event: 1197, within: 1m }, { event: 1192, within: 1m }, { event: 1683, within: 3m }]

  - name: a new name finds no domain controller either
    do: create
    resource: fs2/name
    as: { type: network-name, name: FS6, depends: ip }
  - { do: online, role: fs2, fails: true }
  - expect: { event: 1212, within: 1m }
  - do: heal
  - { do: online, role: fs2 }

  - name: it is renamed to the name of another object
    do: offline
    resource: fs2/name
  - { do: set, resource: fs2/name, property: DnsName, value: FS1 }
  - { do: online, resource: fs2/name, fails: true }
  - expect: { event: 1213, within: 1m }

  - name: objects are deleted
    fault: { directory: ad, do: delete, account: FS3 }
  - fault: { directory: ad, do: delete, account: CLU1 }
  - expect: [{ event: 1684, within: 3m }, { event: 1685, within: 3m }]
