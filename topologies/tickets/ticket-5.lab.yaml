lab: 6
name: ticket-5
about: One of three nodes took everything down
include: [file-server.yaml]
nodes: { n3: {} }
cluster: { members: [n1, n2, n3], witness: none }
scenario:
  - { do: set, node: [n2, n3], property: NodeWeight, value: 0 }
  - { fault: { node: n1, do: power-off, for: 1m }, run: 4m }
ticket:
  vary: [n1, n2, n3]
  complaint: >-
    When n1 crashed, all roles stopped, although two of three nodes were fine. It is back now. This
    must not happen again.
  hints:
    - Look for event 1177.
    - Which nodes have a vote?
    - Get-ClusterNode | Format-Table Name, NodeWeight shows it. Assign a new value.
  cause: >-
    n2 and n3 had NodeWeight 0, so n1 had the only vote. A majority that survives any one loss needs
    three votes.
  repair:
    - { do: set, node: [n2, n3], property: NodeWeight, value: 1 }
  test:
    - name: FS1 survives the loss of any one node
      for-each:
        node: all
        steps:
          - fault: { node: each, do: power-off }
            expect: { resource: [FS1/server, FS1/data, FS1/fs-name], is: online, within: 2m }
          - { fault: { node: each, do: power-on }, expect: { node: all, is: up, within: 5m } }
