# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# Sixteen nodes on two networks and eight roles that are spread over them. The number of nodes is
# even, so a disk witness breaks ties. Half of the nodes are lost at once, which is the most that
# eight votes and a witness survive.
lab: 6
name: sixteen-nodes
about:
  title: Sixteen nodes lose half of their number at once
  level: advanced
  objectives: [large memberships, anti-affinity, ranges and templates in lab files]

vars:
  size: { default: 16, type: int, min: 8, max: 64 }
  groups: { default: 8, type: int, min: 1, max: 16 }

defaults: { networks: [lan, interconnect] }

networks:
  lan:          { subnet: 10.80.1.0/24, role: cluster-and-client }
  interconnect: { subnet: 10.80.2.0/24, role: cluster }

nodes:
  "n[1-${var.size}]": {}

storage:
  san:
    kind: iscsi
    luns:
      quorum: 1GiB
      "data[1-${var.groups}]": { size: 50GiB, block: 512e }

cluster:
  name: CLU16
  address: 10.80.1.100
  witness: { disk: san/quorum }
  roles:
    # `{i}` is the number of the role, `{200+i}` counts on from 200.
    "fs[1-${var.groups}]":
      anti-affinity: file-servers
      resources:
        ip:   { type: ip-address, address: "10.80.1.{200+i}" }
        name: { type: network-name, name: "FS{i}", depends: ip }
        disk: { type: physical-disk, lun: "san/data{i}" }
        srv:  { type: file-server, depends: name and disk }

scenario:
  - name: form
    expect:
      - { cluster: quorate, within: 2m }
      - { role: all, is: online, within: 3m }
      - { node: all, is: up, within: 2m }

  - name: lose-half
    fault: { node: "n[9-16]", do: power-off, for: 5m }
    expect:
      - { node: "n[9-16]", is: down, within: 60s }
      - { cluster: quorate, within: 60s }
      - { role: all, is: online, within: 3m }
      - { role: all, owners: { at-most: 1 }, always: true }
    explain: Eight votes and the witness are nine of seventeen.

  - name: everyone-back
    run: 5m
    then:
      expect: { node: all, is: up, within: 5m }

  - name: move-one
    steps:
      - do: move
        role: fs1
        to: n16
      - expect: { role: fs1, is: online, node: n16, within: 60s }
