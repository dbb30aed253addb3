lab: 6
name: ticket-1
about: The file server did not fail over
include: [file-server.yaml]
scenario:
  - { do: own, resource: FS1/data, node: n2, remove: true }
  - { fault: { node: n1, do: power-off }, run: 1m }
ticket:
  vary: [n1, n2]
  complaint: >-
    Nobody can reach FS1 since n1 lost its power supply. The new one comes tomorrow.
  hints:
    - PRINT runs on n2, so the cluster works. What keeps FS1 away from there?
    - A role can run only on a node that all of its resources allow.
    - Get-ClusterOwnerNode -Resource shows those nodes, and Set-ClusterOwnerNode sets them.
  cause: >-
    n2 was not a possible owner of the disk of FS1, so the role had nowhere to go. Add it with
    Set-ClusterOwnerNode.
  repair:
    - { do: own, resource: FS1/data, node: n2, run: 30s }
  test:
    - name: FS1 serves its files
      expect: { resource: [FS1/server, FS1/data, FS1/fs-name], is: online, within: 2m }
    - name: FS1 comes back after a failure of its server
      fault: { resource: FS1/server, do: fail }
      expect: { resource: [FS1/server, FS1/data, FS1/fs-name], is: online, within: 2m }
    - name: n1 joins when it has power again
      fault: { node: n1, do: power-on }
      expect: { node: n1, is: up, within: 5m }
    - name: FS1 then survives the loss of its node
      fault: { node: owner-of(FS1), do: power-off }
      expect: { resource: [FS1/server, FS1/data, FS1/fs-name], is: online, within: 2m }
