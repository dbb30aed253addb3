lab: 6
name: ticket-3
about: Sessions break every night
include: [file-server.yaml]
scenario:
  - { do: set, property: SameSubnetThreshold, value: 5 }
  # Noticing the silence and winning the witness disk take up to 12.6 s.
  - { fault: { node: n1, do: freeze, for: 13s }, run: 2m }
ticket:
  vary: [n1, n2]
  complaint: >-
    Every night the backup takes a snapshot of each node, which halts it for about 12 seconds. Since
    last month all open files break at that time.
  hints:
    - Look for event 1135.
    - How long does this cluster wait for heartbeats?
    - Get-Cluster | Format-List *Subnet* shows the settings. Assign a new value.
  cause: >-
    SameSubnetThreshold had been lowered to 5, so five silent seconds removed a node. The default of
    20 outlasts the snapshot, and still finds a dead node soon.
  repair:
    - { do: set, property: SameSubnetThreshold, value: 20 }
  test:
    - name: FS1 serves its files
      expect: { resource: [FS1/server, FS1/data, FS1/fs-name], is: online, within: 2m }
    - name: no node is removed during a snapshot
      fault: { node: owner-of(FS1), do: freeze, for: 12s }
      run: 30s
      expect: [{ node: all, is: up, within: 35s }, { role: FS1, node: unchanged }]
    - name: FS1 survives the loss of its node
      fault: { node: owner-of(FS1), do: power-off }
      expect: { resource: [FS1/server, FS1/data, FS1/fs-name], is: online, within: 2m }
