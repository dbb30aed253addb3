# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 6
name: a-node-dies
about:
  title: "3. A node fails: where the seconds go"
  level: beginner
  objectives: [SameSubnetThreshold, the vote of the witness, the disk challenge]
networks: { lan: { subnet: 10.30.3.0/24 } }
nodes: { "n[1-2]": { networks: [lan] } }
storage: { san: { kind: iscsi, luns: { quorum: 1GiB, data: 10GiB } } }
cluster:
  name: CLU1
  address: 10.30.3.100
  release: 2016
  witness: { disk: san/quorum }
  roles:
    files:
      owners: { preferred: [n1, n2] }
      resources:
        ip:   { type: ip-address, address: 10.30.3.101 }
        name: { type: network-name, name: FILES, depends: ip }
        disk: { type: physical-disk, lun: san/data }
        srv:  { type: file-server, depends: name and disk }
scenario:
  - name: form
    expect: [{ cluster: quorate, within: 60s }, { role: files, is: online, node: n1, within: 60s }]
  - run: 10s
  - name: silence
    fault: { node: n1, do: power-off }
    then:
      - expect: { node: n1, is: up, where: n2, for: 8s }
      - run: 3s
      - expect: { event: 1135, node: n2, within: 2s }
    ask:
      text: n1 loses power. How many seconds pass until n2 removes it from the cluster membership?
      answer: 10
      options: [1, 5, 10, 60]
      hint: The nodes exchange a heartbeat every second, and one may get lost.
      try:
        - { name: only the cluster service of n1 dies, fault: { node: n1, do: kill-service } }
    explain: >-
      Ten. SameSubnetThreshold is 10 heartbeats in Windows Server 2016, which runs here, and
      SameSubnetDelay one second. From 2019 the threshold is 20; before 2016 it was 5. https://learn.microsoft.com/en-us/troubleshoot/windows-server/high-availability/iaas-sql-failover-cluster-network-thresholds
  - name: the witness
    then:
      - expect: { lun: san/quorum, holder: n1, for: 4s }
      - run: 4s
      - expect: [{ cluster: quorate }, { lun: san/quorum, holder: n2 }]
    ask:
      text: n2 has one vote of three and needs two. Does it keep the cluster running?
      answer: { cluster: quorate }
      hint: Who has the third vote?
      try:
        - { name: the witness disk fails as well, fault: { lun: san/quorum, do: offline } }
    explain: >-
      Yes. n2 challenges the reservation of the disk witness and waits for a live owner to defend it, so
      two nodes never both have its vote. The six seconds of that wait are a setting of looksalive. https://learn.microsoft.com/en-us/windows-server/failover-clustering/what-is-quorum-witness
  - name: online again
    expect: [{ role: files, is: online, node: n2, within: 60s }, { lun: san/data, holder: n2, within: 10s }]
    explain: >-
      n2 challenges for the data disk too. looksalive also holds the IP address back: if only the
      network were broken, n1 would answer for it until it stops. This wait is a
      safety measure of looksalive with no source in Windows, and the time predicted for Windows leaves it
      out. The disk challenge is Windows' own: https://learn.microsoft.com/en-us/troubleshoot/windows-server/high-availability/cluster-service-reserves-brings-disk
  - run: 10s
