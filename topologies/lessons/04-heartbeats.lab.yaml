# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 2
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
  groups:
    web:
      owners: { preferred: [n1, n2, n3] }
      resources:
        ip:   { type: ip-address, address: 10.30.4.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip }
scenario:
  - name: form
    expect: [{ cluster: quorate, within: 60s }, { group: web, is: online, node: n1, within: 60s }]
  - run: 10s
  - name: a short silence
    fault: { node: n1, do: pause, for: 6s }
    run: 30s
    ask:
      text: A snapshot freezes n1 for 6 seconds. Does web move to another node?
      answer: { group: web, node: changed }
      hint: How many heartbeats may be missed?
      try:
        - { name: it is frozen for 25 seconds, fault: { node: n1, do: pause, for: 25s } }
    explain: >-
      No. Six heartbeats are missed, and 20 may be. Clients wait six seconds, and nothing else happens.
      https://learn.microsoft.com/en-us/troubleshoot/windows-server/high-availability/troubleshoot-cluster-event-id-1135
  - name: a long silence
    fault: { node: n1, do: pause, for: 30s }
    run: 60s
    expect: { group: web, is: online, within: 60s }
    ask:
      text: Now it is frozen for 30 seconds. Does web move?
      answer: { group: web, node: changed }
      hint: What do n2 and n3 know about n1 after 20 seconds?
    explain: >-
      Yes. To the others, frozen looks like dead. They log event 1135, and web starts elsewhere. When
      n1 goes on, it learns that the cluster has gone on without it, ends its service and joins again.
      https://learn.microsoft.com/en-us/windows-server/failover-clustering/system-events
