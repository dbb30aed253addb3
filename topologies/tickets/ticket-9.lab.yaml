lab: 6
name: ticket-9
about: The file server stopped with the old archive
include: [file-server.yaml]
cluster:
  roles:
    FS1:
      resources:
        archive: { type: Physical Disk, lun: san/spare }
        server: { depends: data and fs-name and archive }
scenario:
  - { fault: { lun: san/spare, do: offline }, run: 2m }
ticket:
  vary: [n1, n2]
  complaint: >-
    The storage team has removed an archive that nobody has used for years. Since then FS1 is down,
    although its data is on another disk.
  hints:
    - Why does the resource of the file server stay offline?
    - A resource that fails also takes its role with it.
    - See Get-ClusterResourceDependency, Remove-ClusterResourceDependency, Remove-ClusterResource.
  cause: >-
    The file server still depended on the archive disk. Remove the dependency, and then the disk,
    whose failures would go on moving the role.
  repair:
    - { do: depend, resource: FS1/server, provider: archive, remove: true }
    - { do: delete, resource: FS1/archive, run: 30s }
  test:
    - name: FS1 serves its files
      expect: { resource: [FS1/server, FS1/data, FS1/fs-name], is: online, within: 2m }
    - { name: FS1 can be moved without an error, do: move, role: FS1 }
    - name: FS1 survives the loss of its node
      fault: { node: owner-of(FS1), do: power-off }
      expect: { resource: [FS1/server, FS1/data, FS1/fs-name], is: online, within: 2m }
