# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# Four nodes in two rooms and a witness share in a third place. When the rooms lose sight of each
# other each side has two votes; the side that locks the witness file has three of five and goes on.
# A share witness keeps no copy of the cluster database, it only casts a vote.
lab: 6
name: four-node-file-share-witness
about:
  title: A share witness decides an even split of four nodes
  level: intermediate
  objectives: [file share witness, even split, no split brain]

sites:
  room-a: { racks: [r1] }
  room-b: { racks: [r1] }

profiles:
  in-a: { site: room-a, rack: r1, networks: [lan] }
  in-b: { site: room-b, rack: r1, networks: [lan] }

networks:
  lan: { subnet: 10.30.1.0/24, role: cluster-and-client }

nodes:
  a[1-2]: { profile: in-a }
  b[1-2]: { profile: in-b }

storage:
  san: { kind: iscsi, luns: { data: 20GiB } }

endpoints:
  # A file server that the lab does not model any further; it must not be one of the members.
  fsw: { kind: smb-share, network: lan, address: 10.30.1.250, path: clu4-witness }

cluster:
  name: CLU4
  address: 10.30.1.100
  witness: { share: fsw }
  roles:
    fs1:
      owners: { preferred: [a1, a2, b1, b2] }
      resources:
        ip:    { type: ip-address, address: 10.30.1.101 }
        name:  { type: network-name, name: FS1, depends: ip }
        disk:  { type: physical-disk, lun: san/data }
        srv:   { type: file-server, depends: name and disk }
        share: { type: file-share, path: "D:/data", depends: srv }

scenario:
  - name: form
    expect:
      - { cluster: quorate, within: 60s }
      - { role: fs1, is: online, within: 60s }
      - { witness: online, within: 60s }

  - name: rooms-apart
    fault:
      partition: { between: [site(room-a), site(room-b)] }
      for: 3m
    expect:
      - { cluster: quorate, within: 60s }
      - { role: fs1, owners: { at-most: 1 }, always: true }
      - { role: fs1, is: online, within: 90s }
    explain: Two votes against two. The witness can be locked by one side only.

  # The losing side has stopped its service; it joins again once the rooms see each other.
  - name: together-again
    run: 2m
    then:
      expect: { node: all, is: up, within: 5m }

  # Without the witness the four nodes still have a majority of their own.
  - name: witness-gone
    fault: { witness: all, do: unreachable, for: 60s }
    run: 30s
    expect:
      - { cluster: quorate }
      - { role: fs1, is: online }
