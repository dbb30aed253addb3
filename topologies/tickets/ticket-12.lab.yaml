lab: 6
name: ticket-12
about: Everything is down after the flood
include: [file-server.yaml]
nodes: { n3: {} }
cluster: { members: [n1, n2, n3], witness: none }
scenario:
  - { fault: { node: [n1, n2], do: power-off }, run: 2m }
ticket:
  vary: [n1, n2, n3]
  complaint: >-
    Water has destroyed n1 and n2. The storage and n3 are fine, but the manager cannot even connect.
    We need FS1 today.
  hints:
    - One of three votes is no majority.
    - You know that the other nodes are dead. How do you tell the cluster?
    - Start-ClusterNode has a switch for this.
    - A cluster that forms waits 2 minutes for the last owner of each role.
  cause: >-
    n3 had no quorum. Start-ClusterNode -ForceQuorum starts it alone, which is safe only because the
    others cannot run. Roles first wait 2 minutes for their last owner
    (ClusterGroupWaitDelay).
  repair:
    - { do: start, node: n3, force-quorum: true }
  test:
    - name: FS1 serves its files
      expect: { resource: [FS1/server, FS1/data, FS1/fs-name], is: online, within: 4m }
    - name: FS1 comes back after a failure of its server
      fault: { resource: FS1/server, do: fail }
      expect: { resource: [FS1/server, FS1/data, FS1/fs-name], is: online, within: 2m }
