lab: 6
include: [nodes.yaml]
cluster:
  roles:
    vol:
      resources: { csv: { type: cluster-shared-volume, lun: san/data } }
    web:
      resources:
        vm: { type: virtual-machine, memory: 4GiB, volume: vol/csv, migration-time: 2s }
