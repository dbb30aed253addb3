# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# A virtual server lives in the domain: its computer object, its NetBIOS names, its records. Each
# trouble of the domain has its own symptom: some fail the name, some only warn, some are repaired.
lab: 6
name: domain-troubles
about:
  title: What a network name does when its domain is in trouble
  level: advanced
  objectives: [computer objects, CNO and VCO, passwords, NetBIOS names, events 1194 to 1258]

networks:
  lan: { subnet: 10.81.1.0/24, role: cluster-and-client }

nodes:
  n[1-3]: { networks: [lan] }
  dc: { networks: [lan] }

directory:
  ad: { domain: corp.example, controllers: [dc] }
  netbios: { mode: p-node }

cluster:
  name: CLU9
  address: 10.81.1.100
  members: [n1, n2, n3]
  release: 2012r2
  roles:
    fs1:
      failover: { limit: 0 }
      resources:
        ip: { type: ip-address, address: 10.81.1.101 }
        name: { type: network-name, name: FS1, depends: ip }

scenario:
  - name: form
    expect:
      - { cluster: quorate, within: 60s }
      - { role: fs1, is: online, within: 60s }
      - { dns: FS1, resolves: 10.81.1.101, within: 60s }

  - name: password-out-of-step
    fault: { directory: ad, do: change-password, account: FS1 }
  - name: is-repaired
    do: move
    role: fs1
    expect:
      - { role: fs1, is: online, node: changed, within: 60s }

  - name: object-is-gone
    fault: { directory: ad, do: delete, account: FS1 }
  - name: is-created-again
    do: move
    role: fs1
    expect:
      - { role: fs1, is: online, node: changed, within: 60s }

  - name: names-are-not-kept
    fault: { directory: netbios, do: down }
  - name: the-name-moves-all-the-same
    do: move
    role: fs1
    expect:
      - { role: fs1, is: online, node: changed, within: 60s }
  - name: heal-netbios
    do: heal

  - name: take-offline
    do: offline
    role: fs1
    expect:
      - { role: fs1, is: offline, within: 60s }
  - name: somebody-takes-the-name
    fault: { directory: netbios, do: take-name, account: FS1 }
  - name: stays-away
    do: online
    role: fs1
    fails: true
    expect:
      - { resource: fs1/name, is: failed, within: 120s }
      - { event: 1214, within: 60s }
  - name: heal-name
    do: heal
  - name: comes-back
    do: online
    role: fs1
    expect:
      - { role: fs1, is: online, within: 60s }

  - name: object-is-disabled
    fault: { directory: ad, do: disable, account: FS1 }
    expect:
      - { role: fs1, is: online, within: 5s }
  - name: fails-where-it-goes
    do: move
    role: fs1
    fails: true
    expect:
      - { resource: fs1/name, is: failed, within: 120s }
      - { event: 1207, within: 60s }
  - name: heal-object
    do: heal
  - name: back-again
    do: online
    role: fs1
    expect:
      - { role: fs1, is: online, within: 60s }

  - name: controller-is-down
    fault: { node: dc, do: power-off, for: 10m }
  - name: nobody-answers
    do: move
    role: fs1
    fails: true
    expect:
      - { resource: fs1/name, is: failed, within: 120s }
