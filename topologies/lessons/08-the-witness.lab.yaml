# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 6
name: the-witness
about:
  title: "8. The witness"
  level: intermediate
  objectives: [two nodes need a third vote, the witness votes for one side only]
networks: { lan: { subnet: 10.30.8.0/24 } }
nodes: { "n[1-2]": { networks: [lan] } }
storage: { san: { kind: iscsi, luns: { quorum: 1GiB, data: 10GiB } } }
cluster:
  name: CLU1
  address: 10.30.8.100
  witness: { disk: san/quorum }
  roles:
    files:
      owners: { preferred: [n1, n2] }
      resources:
        ip:   { type: ip-address, address: 10.30.8.101 }
        disk: { type: physical-disk, lun: san/data }
        prog: { type: generic-application, command: sleep 1000000, depends: ip and disk }
scenario:
  - name: form
    expect: [{ cluster: quorate, within: 60s }, { role: files, is: online, node: n1, within: 60s }]
  - run: 10s
  - name: they lose each other
    fault: { partition: { between: [n1, n2] }, for: 60s }
    run: 40s
    expect:
      - { lun: san/quorum, holder: n1 }
      - { event: 1177, node: n2 }
      - { role: files, is: online, node: n1 }
    ask:
      text: The network between n1 and n2 fails. Both have power and reach the disks. How many of them run the cluster?
      answer: 1
      options: [0, 1, 2]
      hint: Each of them has its own vote. Who has the third?
      try:
        - { name: n1 loses power, fault: { node: n1, do: power-off } }
    explain: >-
      One. Only one node can reserve the disk witness. Its owner node, n1, defends it; n2 has one vote of
      three and stops. https://learn.microsoft.com/en-us/windows-server/failover-clustering/what-is-quorum-witness
  - name: together again
    run: 90s
    expect: { node: all, is: up, within: 5m }
  - name: the witness fails
    fault: { lun: san/quorum, do: offline }
    run: 90s
    expect: [{ cluster: quorate }, { votes: { total: 1, have: 1 } }, { event: 1558 }]
    ask:
      text: The disk witness fails. Does the cluster keep running?
      answer: { cluster: quorate }
      hint: Count the votes that are left.
      try:
        - name: n1 loses power as well
          fault: { lun: san/quorum, do: offline }
          then: { fault: { node: n1, do: power-off } }
    explain: >-
      Yes: both nodes are up. A failed witness has no vote, and then only one of the two nodes keeps its
      own. The cluster could not survive the loss of that one, so event 1558 warns you. https://learn.microsoft.com/en-us/windows-server/failover-clustering/system-events
