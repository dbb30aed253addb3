lab: 6
name: ticket-4
about: An alarm since the storage clean-up
include: [file-server.yaml]
scenario:
  - { fault: { lun: san/quorum, do: offline }, run: 90s }
ticket:
  vary: [n1, n2]
  complaint: >-
    Monitoring shows the cluster in red since unused LUNs were deleted. All users can work. May we
    reboot the nodes tonight, and would we survive a crash?
  hints:
    - Validate the cluster, and count its votes.
    - Two nodes need a third vote. Is there a free disk, or a server for a share?
    - Set-ClusterQuorum takes -DiskWitness, -FileShareWitness or -CloudWitness.
  cause: >-
    The witness disk was deleted, so the cluster was one failure away from losing quorum. Without
    any witness it survives the loss of only one particular node. Set-ClusterQuorum names another
    disk, a share or a cloud account.
  repair:
    - { do: quorum, witness: { disk: san/spare } }
  test:
    - name: FS1 survives the loss of any one node
      for-each:
        node: all
        steps:
          - fault: { node: each, do: power-off }
            expect: { resource: [FS1/server, FS1/data, FS1/fs-name], is: online, within: 2m }
          - { fault: { node: each, do: power-on }, expect: { node: all, is: up, within: 5m } }
