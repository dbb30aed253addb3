lab: 6
name: fix-quorum-2003
about:
  title: The quorum disk of a cluster of 2003 is gone, and its administrator names another one
  level: advanced
  objectives:
    - without its quorum disk a cluster of 2003 ends and does not form again
    - /fixquorum brings the cluster's own name and address online, and nothing else
    - another disk becomes the quorum disk while the cluster runs
networks:
  lan: { subnet: 10.10.1.0/24, role: cluster-and-client }
nodes:
  n[1-2]: { networks: [lan] }
storage:
  san: { kind: iscsi, luns: { quorum: 1GiB, spare: 1GiB } }
cluster:
  name: CLU1
  address: 10.10.1.100
  release: 2003
  witness: { disk: san/quorum }
  roles:
    app:
      resources:
        ip:   { type: ip-address, address: 10.10.1.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip }
scenario:
  - name: form
    expect: [{ cluster: quorate, within: 60s }, { role: app, is: online, within: 60s }]
  - name: lose the quorum disk
    fault: { lun: san/quorum, do: offline }
    expect: { cluster: not-quorate, within: 2m }
    ask:
      text: The unit with the quorum disk is lost, both nodes are well. Does the cluster go on?
      answer: { cluster: quorate }
    explain: Whoever owns the quorum disk is the cluster, and now nobody can.
  - name: start without it
    do: start
    node: n1
    switch: /fixquorum
    then:
      - expect: { cluster: quorate, where: n1, within: 2m }
      - run: 2m
      - expect: { role: app, is: offline }
    ask:
      text: n1 is started with /fixquorum. Is the group of the program online after a while?
      answer: { role: app, is: online }
    explain: Only the cluster's own address and name come online; the rest is left to people.
  - name: name another disk
    do: quorum
    witness: { disk: san/spare }
    then:
      - expect: { lun: san/spare, holder: n1, within: 1m }
  - name: bring the program back
    do: online
    role: app
    expect: { role: app, is: online, within: 1m }
  - name: the new disk counts
    fault: { node: n1, do: power-off }
    expect: { role: app, is: online, node: changed, within: 3m }
