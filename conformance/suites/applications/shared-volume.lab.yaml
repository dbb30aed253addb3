# A cluster shared volume on three nodes, and a plain disk to compare it with, for shared-volumes.sh.
lab: 6
name: shared-volume
networks:
  lan: { subnet: 10.10.1.0/24 }
nodes:
  n[1-3]: { networks: [lan] }
storage:
  san: { kind: iscsi, luns: { data: 1GiB, plain: 1GiB } }
cluster:
  name: CLU1
  address: 10.10.1.100
  heartbeat: { same-subnet: { every: 250ms, missed: 12 } }
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
  disk-arbitration: { every: 1s }
  groups:
    volume:
      owners: { preferred: [n1] }
      resources:
        Volume1: { type: cluster-shared-volume, lun: san/data, mount: /srv/shared }
    plain:
      owners: { preferred: [n2] }
      resources:
        disk: { type: physical-disk, lun: san/plain, mount: /srv/plain }
