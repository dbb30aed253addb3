# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 6
name: heartbeats
about:
  title: "4. Heartbeats: late is not dead"
  level: beginner
  objectives: [a short silence does no harm, a long one is a failure]
networks: { lan: { subnet: 10.30.4.0/24 } }
nodes: { "n[1-3]": { networks: [lan] } }
cluster:
  name: CLU1
  address: 10.30.4.100
  roles:
    web:
      owners: { preferred: [n1, n2, n3] }
      resources:
        ip:   { type: ip-address, address: 10.30.4.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip }
scenario:
  - name: form
    expect: [{ cluster: quorate, within: 60s }, { role: web, is: online, node: n1, within: 60s }]
  - run: 10s
  - name: a short silence
    fault: { node: n1, do: freeze, for: 6s }
    expect: { node: n1, is: up, where: [n2, n3], for: 30s }
    then:
      expect: [{ role: web, is: online, node: n1 }, { role: web, failovers: 0 }]
    ask:
      text: A snapshot freezes n1 for 6 seconds. Does the role web fail over?
      answer: { role: web, node: changed }
      hint: How many heartbeats may be missed?
      try:
        - { name: it is frozen for 25 seconds, fault: { node: n1, do: freeze, for: 25s } }
    explain: >-
      No. Six heartbeats are missed, and SameSubnetThreshold is 20. Clients wait six seconds, and nothing
      else happens. https://learn.microsoft.com/en-us/troubleshoot/windows-server/high-availability/troubleshoot-cluster-event-id-1135
  - name: a long silence
    fault: { node: n1, do: freeze, for: 30s }
    run: 100s
    expect:
      - { event: 1135, node: n2 }
      - { role: web, is: online, node: n2 }
      - { node: n1, is: up, within: 2m }
    ask:
      text: Now it is frozen for 30 seconds. Does web fail over?
      answer: { role: web, node: changed }
      hint: What do n2 and n3 know about n1 after 20 seconds?
    explain: >-
      Yes. To the others, frozen looks like dead. They log event 1135, and web fails over to n2. When n1
      runs again, it finds that it was removed, restarts its cluster service and rejoins. https://learn.microsoft.com/en-us/windows-server/failover-clustering/system-events
