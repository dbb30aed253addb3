# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# No majority, disk only: nodes have no say, whoever owns the quorum disk runs the cluster. Two of
# three nodes may die at once, but the disk may not: it is a single point of failure, which is why
# Microsoft no longer recommends this model.
lab: 6
name: three-node-disk-only
about:
  title: Disk-only quorum survives all nodes but one, and not the disk
  level: intermediate
  objectives: [disk-only quorum, single point of failure]

networks:
  lan: { subnet: 10.40.1.0/24, role: cluster-and-client }

nodes:
  n[1-3]: { networks: [lan] }

storage:
  san: { kind: iscsi, luns: { quorum: 1GiB, data: 10GiB } }

cluster:
  name: CLU5
  address: 10.40.1.100
  witness: { disk: san/quorum }
  quorum: { model: disk-only }
  roles:
    fs1:
      owners: { preferred: [n1, n2, n3] }
      resources:
        ip:   { type: ip-address, address: 10.40.1.101 }
        name: { type: network-name, name: FS1, depends: ip }
        disk: { type: physical-disk, lun: san/data }
        srv:  { type: file-server, depends: name and disk }

scenario:
  - name: form
    expect:
      - { cluster: quorate, within: 60s }
      - { role: fs1, is: online, node: n1, within: 60s }

  # With node majority one vote of three would be the end. Here the disk is all that counts.
  - name: lose-two-at-once
    fault: { node: [n1, n2], do: power-off }
    expect:
      - { cluster: quorate, within: 60s }
      - { role: fs1, is: online, node: n3, within: 90s }

  - name: both-back
    do: heal
    then:
      expect: { node: all, is: up, within: 5m }

  # The disk goes away for good: the last word of the only voter.
  - name: lose-the-disk
    fault: { lun: san/quorum, do: offline }
    expect: { cluster: not-quorate, within: 5m }
