# A sound cluster of two nodes, which fixes.ps1 gives one weakness after the other.
lab: 6
name: weak
networks:
  lan:   { subnet: 10.91.1.0/24 }
  heart: { subnet: 10.91.2.0/24, role: cluster }
nodes:
  n[1-2]: { networks: [lan, heart] }
  files: { networks: [lan] }
storage:
  san: { kind: iscsi, luns: { data: 1GiB } }
endpoints:
  witness: { kind: smb-share, node: files, path: votes }
cluster:
  name: CLU1
  address: 10.91.1.100
  members: [n1, n2]
  witness: { share: witness }
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
  groups:
    app:
      owners: { preferred: [n1] }
      resources: { prog: { type: generic-application, command: sleep 3600 } }
    other:
      owners: { preferred: [n2] }
      resources: { tool: { type: generic-application, command: sleep 3600 } }
    vol:
      resources: { csv: { type: cluster-shared-volume, lun: san/data } }
