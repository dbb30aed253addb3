# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# The smallest cluster that survives the loss of a node: two nodes have one vote each, so neither
# has a majority alone. The witness disk is the third vote. Whoever reserves it after the split
# goes on, the other one stops.
lab: 6
name: two-node-disk-witness
about:
  title: Two nodes and a disk witness lose the owner and fail over
  level: beginner
  objectives: [failure detection, disk witness, failover]

networks:
  lan: { subnet: 10.10.1.0/24, role: cluster-and-client }

nodes:
  n[1-2]: { networks: [lan] }             # n1 and n2; their addresses come from the subnet

storage:
  san: { kind: iscsi, luns: { quorum: 1GiB, data: 10GiB } }

cluster:
  name: CLU1
  address: 10.10.1.100
  witness: { disk: san/quorum }
  roles:
    fs1:
      resources:
        ip:   { type: ip-address, address: 10.10.1.101 }
        name: { type: network-name, name: FS1, depends: ip }
        disk: { type: physical-disk, lun: san/data }
        srv:  { type: file-server, depends: name and disk }

scenario:
  - name: form
    expect:
      - { cluster: quorate, within: 60s }
      - { role: fs1, is: online, within: 60s }
      - { witness: online, within: 60s }

  # The survivor notices after 20 missed heartbeats (20 s), takes the witness disk away from the
  # dead owner by a challenge that lasts some seconds, then does the same for the data disk.
  - name: lose-the-owner
    fault: { node: owner-of(fs1), do: power-off }
    expect:
      - { role: fs1, is: online, node: changed, within: 60s }
      - { cluster: quorate, within: 60s }
      - { role: fs1, owners: { at-most: 1 }, always: true }
    explain: The survivor has its own vote and the witness, two of three.

  # Both nodes back: nothing moves, because failback is `never` unless a role says otherwise.
  - name: repair
    do: heal
    then:
      expect: { node: all, is: up, within: 5m }
