# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 6
name: a-program-fails
about:
  title: "2. A program fails"
  level: beginner
  objectives: [LooksAlive and IsAlive, restart before failover]
networks: { lan: { subnet: 10.30.2.0/24 } }
nodes: { "n[1-3]": { networks: [lan] } }
cluster:
  name: CLU1
  address: 10.30.2.100
  roles:
    web:
      owners: { preferred: [n1, n2, n3] }
      resources:
        ip:   { type: ip-address, address: 10.30.2.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip, policy: { restart: { within: 15m } } }
scenario:
  - name: form
    expect: [{ cluster: quorate, within: 60s }, { role: web, is: online, node: n1, within: 60s }]
  - run: 10s
  - name: it fails once
    fault: { resource: web/prog, do: fail }
    run: 30s
    expect:
      - { role: web, is: online, node: n1 }
      - { role: web, failovers: 0 }
      - { log: LooksAlive of web/prog fails, node: n1 }
      - { log: IsAlive of web/prog fails, node: n1 }
    ask:
      text: The program of the role web crashes on n1. Which node owns web half a minute later?
      answer: owner-of(web)
      hint: What is quicker, a restart or a failover?
    explain: >-
      Still n1. Here a poll finds the failure: LooksAlive, the quick check, suspects it, and IsAlive,
      the thorough one, decides. Then the resource is restarted where it was, which is quicker than a failover. https://learn.microsoft.com/en-us/archive/blogs/roplatforms/looksaliveisalive-pending-timeout
  - name: it fails again
    fault: { resource: web/prog, do: fail }
    run: 30s
    expect: [{ role: web, is: online, node: n2 }, { role: web, failovers: 1 }]
    ask:
      text: It crashes again, within 15 minutes. Which node owns web now?
      answer: owner-of(web)
      hint: This resource gets one restart within 15 minutes on one node.
      try:
        - { name: its address fails instead, fault: { resource: web/ip, do: fail } }
    explain: >-
      n2. The resource has used up its restarts (RestartThreshold within RestartPeriod), so the whole
      role fails over. https://learn.microsoft.com/en-us/previous-versions/windows/desktop/mscs/resources-restartthreshold
