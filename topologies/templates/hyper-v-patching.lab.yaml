lab: 6
name: hyper-v-patching
about: Each host is drained and restarted, and no guest notices
networks:
  lan: { subnet: 10.0.0.0/24 }
nodes:
  HV[1-3]: { networks: [lan], memory: 128GiB }
storage:
  san: { kind: iscsi, luns: { quorum: 1GiB, vms: 2TiB } }
cluster:
  name: HVCLU
  address: 10.0.0.100
  witness: { disk: san/quorum }
  roles:
    volume:
      resources:
        csv: { type: cluster-shared-volume, lun: san/vms }
    vm[1-9]:
      resources:
        vm: { type: Virtual Machine, memory: 16GiB, volume: volume/csv, migration-time: 10s }
scenario:
  - expect:
      - { cluster: quorate, always: true }
      - { role: "vm*", is: online, always: true }
  - for-each:
      node: all
      steps:
        - { do: drain, node: each }
        - fault: { node: each, do: reboot }
        - expect: { node: each, is: paused }
        - { do: resume, node: each, failback: true }
  - expect: { vm: "vm*", boots: 1 }
