# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 2
name: a-node-dies
about:
  title: "3. A node dies: where 26 seconds go"
  level: beginner
  objectives: [missed heartbeats in Windows Server 2016, the vote of the witness, why a disk is waited for]
networks: { lan: { subnet: 10.30.3.0/24 } }
nodes: { "n[1-2]": { networks: [lan] } }
storage: { san: { kind: iscsi, luns: { quorum: 1GiB, data: 10GiB } } }
cluster:
  name: CLU1
  address: 10.30.3.100
  generation: 2016
  witness: { disk: san/quorum }
  groups:
    files:
      owners: { preferred: [n1, n2] }
      resources:
        ip:   { type: ip-address, address: 10.30.3.101 }
        name: { type: network-name, name: FILES, depends: ip }
        disk: { type: physical-disk, lun: san/data }
        srv:  { type: file-server, depends: name and disk }
scenario:
  - { name: form, expect: [{ cluster: quorate, within: 60s }, { group: files, is: online, node: n1, within: 60s }] }
  - run: 10s
  - name: silence
    fault: { node: n1, do: power-off }
    run: 11s
    ask:
      text: n1 loses power. How many seconds pass until n2 is sure that it is gone?
      answer: 10
      options: [1, 5, 10, 60]
      hint: The nodes ask each other for a heartbeat every second, and one may get lost.
      try:
        - { name: only the cluster service of n1 dies, fault: { node: n1, do: kill-service } }
    explain: >-
      Ten. Ten heartbeats in a row may be missed on one subnet in Windows Server 2016, which runs here.
      Since 2019 it is 20, and before 2016 it was five: https://learn.microsoft.com/en-us/troubleshoot/windows-server/high-availability/iaas-sql-failover-cluster-network-thresholds
  - name: the witness
    run: 8s
    expect: { cluster: quorate }
    ask:
      text: n2 has one vote of three and needs two. Does it go on?
      answer: { cluster: quorate }
      hint: Who has the third vote?
      try:
        - { name: the witness disk fails as well, fault: { lun: san/quorum, do: offline } }
    explain: >-
      Yes, after six seconds. The witness disk is still reserved for n1. n2 challenges it and waits: a
      living owner would defend the disk by then, so two nodes never believe to have it both.
      https://learn.microsoft.com/en-us/windows-server/failover-clustering/what-is-quorum-witness
  - name: online again
    expect: { group: files, is: online, node: n2, within: 60s }
    ask:
      text: n2 takes the data disk in the same way. Then it waits again before it starts the address. Why?
      answer: n1 may still answer for it
      options: [n1 may still answer for it, the disk is slow, DNS needs time]
      hint: A disk has a reservation that says who owns it. What has an address?
    explain: >-
      n2 cannot see that n1 has no power. If only the network were broken, n1 would still answer for
      the address until it stops. This wait is a safety measure of looksalive, with no source in Windows:
      the report shows it as emulator-wait, and leaves it out of the time that it predicts for Windows.
  - run: 10s
