# An availability group, and a virtual machine on Storage Spaces Direct, for products.ps1 and
# patching.ps1.
lab: 6
name: products
networks:
  lan: { subnet: 10.91.1.0/24 }
nodes:
  n[1-3]:
    networks: [lan]
    memory: 8GiB
    updates: { KB100: { restart: true }, KB200: { title: Definitions }, KB300: { fails: true } }
storage:
  pool: { kind: spaces-direct, repair-time: 5s, luns: { data: 64MiB } }
cluster:
  name: CLU1
  address: 10.91.1.100
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
  disk-arbitration: { every: 1s }
  groups:
    vol:
      owners: { preferred: [n1] }
      resources: { csv: { type: cluster-shared-volume, lun: pool/data } }
    web:
      resources: { vm: { type: virtual-machine, volume: vol/csv, memory: 2GiB } }
    orders:
      resources:
        ag:
          type: SQL Server Availability Group
          catch-up: 1s
          replicas: { n1: {}, n2: {}, n3: { commit: asynchronous } }
