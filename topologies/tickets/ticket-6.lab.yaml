lab: 6
name: ticket-6
about: A node does not come back
include: [file-server.yaml]
scenario:
  - repeat:
      times: 3
      steps: [{ fault: { node: n2, do: crash }, run: 2m }]
ticket:
  vary: [n1, n2]
  complaint: >-
    n2 crashed three times this morning. Its faulty driver has been replaced, but it stays out of
    the cluster. We cannot run on one node for more than 90 minutes.
  deadline: 90m
  hints:
    - Read the state of n2, and its latest events.
    - Start-ClusterNode has a switch for this.
  cause: >-
    After three failures within an hour the cluster quarantined n2 for two hours. Start-ClusterNode
    -ClearQuarantine ends that.
  repair:
    - { do: start, node: n2, clear-quarantine: true }
  test:
    - name: both nodes are up
      expect: { node: [n1, n2], is: up, within: 1m }
    - name: FS1 survives the loss of its node
      fault: { node: owner-of(FS1), do: power-off }
      expect: { resource: [FS1/server, FS1/data, FS1/fs-name], is: online, within: 2m }
