# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# A virtual server registers its name in dynamic DNS. A name server that refuses or is silent costs
# a warning: the name stays online, and clients find it where they found it before.
lab: 6
name: name-not-registered
about:
  title: A name server that refuses updates leaves the virtual server online, with a warning
  level: intermediate
  objectives: [dynamic updates, HostRecordTTL, events 1257 and 1258]

networks:
  lan: { subnet: 10.80.1.0/24, role: cluster-and-client }

nodes:
  n[1-3]: { networks: [lan] }

directory:
  ad: { domain: corp.example }
  dns: { updates: any }

cluster:
  name: CLU8
  address: 10.80.1.100
  roles:
    fs1:
      resources:
        ip: { type: ip-address, address: 10.80.1.101 }
        name:
          type: network-name
          name: FS1
          depends: ip
          properties: { HostRecordTTL: 300, PublishPTRRecords: 1 }

scenario:
  - name: form
    expect:
      - { cluster: quorate, within: 60s }
      - { role: fs1, is: online, within: 60s }
      - { dns: fs1.corp.example, resolves: 10.80.1.101, within: 60s }

  - name: refuse
    fault: { directory: dns, do: refuse-updates }
  - name: fail-over-meanwhile
    do: move
    role: fs1
    expect:
      - { role: fs1, is: online, within: 60s }
      - { event: 1257, within: 60s }
      - { dns: FS1, resolves: 10.80.1.101, within: 60s }
  - name: heal
    do: heal

  - name: silent
    fault: { directory: dns, do: down }
    expect:
      - { dns: FS1, resolves: none }
  - name: fail-over-again
    do: move
    role: fs1
    expect:
      - { role: fs1, is: online, within: 60s }
      - { event: 1258, within: 60s }
  - name: back
    do: heal
    expect:
      - { dns: FS1, resolves: 10.80.1.101, within: 60s }
