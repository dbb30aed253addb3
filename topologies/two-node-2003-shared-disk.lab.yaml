# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# A server cluster of Windows Server 2003 with a quorum disk. Whoever owns the disk is the cluster.
# When the nodes lose each other, the owner defends its SPC-2 reservation by renewing it every three
# seconds; the other one resets the disk, waits seven seconds, and stops if the owner was there.
lab: 6
name: two-node-2003-shared-disk
about:
  title: The quorum disk of 2003, challenged by reset and defended by reserve
  level: intermediate
  objectives: [quorum disk, challenge and defence, reserve and release]

networks:
  lan: { subnet: 10.50.1.0/24, role: cluster-and-client }
  san: { subnet: 10.50.9.0/24, role: none }

nodes:
  n[1-2]: { networks: [lan, san] }

storage:
  san:
    kind: iscsi
    portals: [{ network: san, address: 10.50.9.250 }]
    luns: { quorum: 1GiB, data: 10GiB }

cluster:
  name: CLU2003
  address: 10.50.1.100
  release: 2003
  witness: { disk: san/quorum }
  quorum: { model: shared-disk }
  roles:
    fs1:
      resources:
        ip:    { type: ip-address, address: 10.50.1.101 }
        name:  { type: network-name, name: FS1, depends: ip }
        disk:  { type: physical-disk, lun: san/data }
        share: { type: file-share, path: "F:/data", depends: name and disk }

scenario:
  - name: form
    expect:
      - { cluster: quorate, within: 60s }
      - { role: fs1, is: online, within: 60s }
      - { lun: san/quorum, holder: coordinator, within: 60s }

  # Nothing but the disk is left between the nodes: the owner defends, the other one stops.
  - name: lose-each-other
    fault: { network: lan, do: down }
    expect:
      - { role: fs1, owners: { at-most: 1 }, for: 60s }
      - { cluster: quorate }
  - name: meet-again
    do: heal
    then:
      expect: { node: all, is: up, within: 5m }

  # The owner dies. The other node cannot know whether it lives, so it resets the quorum disk and
  # waits all the same: ten seconds until the disk is its own.
  - name: lose-the-owner
    fault: { node: owner-of(fs1), do: power-off }
    expect:
      - { role: fs1, is: online, node: changed, within: 90s }
      - { cluster: quorate }
  - name: back
    do: heal
    then:
      expect: { node: all, is: up, within: 5m }
