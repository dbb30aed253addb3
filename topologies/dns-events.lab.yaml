# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# What the event log says when a DNS server rejects all updates, or only some. The name is online
# all the same. docs/domain.md says which of the numbers are inferred.
lab: 6
name: dns-events
about:
  title: Events about DNS servers that reject updates
  level: advanced
  objectives: [event 1150, event 1196, events 1256 to 1262, events 1206 and 1636]

networks:
  lan: { subnet: 10.85.1.0/24 }
nodes:
  n[1-3]: { networks: [lan] }
directory:
  ad: { domain: corp.example }

cluster:
  name: CLU1
  address: 10.85.1.100
  roles:
    web:
      resources:
        ip: { type: ip-address, address: 10.85.1.101 }
        name: { type: network-name, name: WEB, depends: ip, PublishPTRRecords: 1 }

scenario:
  - expect: { role: web, is: online, within: 2m }

  - name: the server takes no dynamic updates
    fault: { directory: dns, do: disable-updates }
  - { do: move, role: web, expect: { event: 1256, within: 1m } }
  - do: heal

  - name: the server fails to change a record, and to add one
    fault: { directory: dns, do: fail-updates }
  - { do: move, role: web, expect: { event: 1261, within: 1m } }
  - { do: create, resource: web/alias, as: { type: network-name, name: WWW, depends: ip } }
  - { do: online, role: web, expect: { event: 1196, within: 1m } }
  - do: heal

  - name: a name is changed, and its old record may not be deleted
    fault: { directory: dns, do: refuse-deletions }
  - { do: offline, role: web }
  - { do: set, resource: web/name, property: DnsName, value: SHOP }
  - { do: online, role: web, expect: { event: 1259, within: 1m } }
  - do: heal

  - name: the reverse zone may not be changed
    fault: { directory: dns, do: refuse-pointers }
  - { do: move, role: web, expect: { event: 1262, within: 1m } }
  - { do: offline, role: web }
  - { do: delete, resource: web/name, expect: { event: 1150, within: 1m } }

  - name: a month has passed, and the next attempt to register also renews the password
    # Only the simulator can set the clocks of nodes.
    backends: [sim]
    steps:
      - fault: { directory: dns, do: refuse-updates }
      - { do: online, role: web }
      - do: heal
      - fault: { node: all, do: clock-jump, offset: 744h }
      - fault: { directory: ad, do: skew, offset: 744h }
      - expect: { event: 1636, within: 16m }

  - name: after another month the domain controller is down, and the password stays
    backends: [sim]
    steps:
      - fault: { directory: dns, do: refuse-updates }
      - { do: move, role: web }
      - fault: { directory: ad, do: down }
      - fault: { node: all, do: clock-jump, offset: 1488h }
      - expect: [{ event: 1206, within: 16m }, { role: web, is: online }]
