lab: 6
name: ticket-2
about: The file server stays down after a small failure
include: [file-server.yaml]
scenario:
  - { do: set, resource: FS1/server, property: RestartThreshold, value: 0 }
  - { do: set, role: FS1, property: FailoverThreshold, value: 0 }
  - { fault: { resource: FS1/server, do: fail }, run: 70s }
ticket:
  vary: [n1, n2]
  complaint: >-
    FS1 is down again. We start it by hand every time, and then it works for days. Is the cluster
    not meant to do that?
  hints:
    - Read the events that follow the failure.
    - Compare the properties of FS1 and its resources with those of PRINT.
    - Get-ClusterGroup and Get-ClusterResource show them with Format-List *. Assign a new value.
  cause: >-
    RestartThreshold of the resource and FailoverThreshold of the role were both 0, so the cluster
    neither restarted nor moved it. Raising either one helps.
  repair:
    - { do: set, resource: FS1/server, property: RestartThreshold, value: 3 }
    - { do: online, role: FS1 }
  test:
    - name: FS1 serves its files
      expect: { resource: [FS1/server, FS1/data, FS1/fs-name], is: online, within: 2m }
    - run: 6h  # The failure of the set-up no longer counts.
    - name: FS1 comes back after a failure of its server
      fault: { resource: FS1/server, do: fail }
      expect: { resource: [FS1/server, FS1/data, FS1/fs-name], is: online, within: 2m }
