lab: 6
include: [nodes.yaml]
cluster:
  roles:
    files:
      owners: { preferred: [srv1] }
      resources:
        disk: { type: physical-disk, lun: san/data }
        ip: { type: ip-address, address: 10.93.1.101 }
        name: { type: network-name, name: FILES, depends: ip }
        server: { type: file-server, depends: name and disk }
