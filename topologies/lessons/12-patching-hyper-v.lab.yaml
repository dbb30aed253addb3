# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 6
name: patching-hyper-v
about:
  title: "12. Patching a Hyper-V cluster"
  level: intermediate
  objectives: [drain by free memory, live migration, a paused node stays paused, resume with failback]
networks: { lan: { subnet: 10.30.12.0/24 } }
nodes: { "n[1-3]": { networks: [lan], memory: 16GiB } }
cluster:
  name: CLU1
  address: 10.30.12.100
  roles:
    big:
      owners: { preferred: [n2] }
      resources: { vm: { type: virtual-machine, memory: 14GiB } }
    web:
      owners: { preferred: [n1, n2, n3] }
      resources: { vm: { type: virtual-machine, memory: 4GiB, migration-time: 5s } }
scenario:
  - name: form
    expect:
      - { node: all, is: up, within: 60s }
      - { role: web, is: online, node: n1, within: 2m }
      - { role: big, is: online, node: n2, within: 2m }
    explain: >-
      Each node has 16 GiB of memory. The virtual machine big takes 14 GiB, web 4 GiB. A node is patched
      once it is drained. https://learn.microsoft.com/en-us/powershell/module/failoverclusters/suspend-clusternode
  - run: 10s
  - name: drain
    do: drain
    node: n1
    then:
      - expect: { role: web, is: online, node: n3, within: 1m }
      - expect: { vm: web/vm, is: running, boots: 1 }
    ask:
      text: n1 is drained for patching. The preferred owners of web are n1, n2 and n3. Which node owns web afterwards?
      answer: owner-of(web)
      hint: How much memory does n2 have left?
      try:
        - { name: n1 loses power instead, fault: { node: n1, do: power-off } }
    explain: >-
      n3, because n2 has only 2 GiB free. A drain live migrates the virtual machine, so its guest does not
      restart. https://techcommunity.microsoft.com/t5/failover-clustering/configuring-how-vms-are-moved-when-a-node-is-drained/ba-p/371848
  - run: 10s
  - name: restart
    fault: { node: n1, do: reboot }
    run: 2m
    expect: [{ node: n1, is: paused }, { role: web, is: online, node: n3 }]
    ask:
      text: n1 installs its updates and restarts. Is it Up two minutes later, ready to own roles?
      answer: { node: n1, is: up }
      hint: Who ends the maintenance?
    explain: >-
      No. It rejoins the cluster as Paused, and takes no roles until it is resumed. https://learn.microsoft.com/en-us/powershell/module/failoverclusters/resume-clusternode
  - name: resume
    do: resume
    node: n1
    failback: true
    then:
      - expect: { role: web, is: online, node: n1, within: 1m }
      - expect: { vm: web/vm, is: running, boots: 1 }
    ask:
      text: End the maintenance, so that n1 owns web again.
      task: true
      answer: { role: web, is: online, node: n1, within: 1m }
      hint: A node can fail its roles back when it is resumed.
    explain: >-
      Resume-ClusterNode n1 -Failback Immediate brings back the roles that were drained, and the guest
      has still not restarted. Then the next node is drained. https://learn.microsoft.com/en-us/powershell/module/failoverclusters/resume-clusternode
  - run: 10s
