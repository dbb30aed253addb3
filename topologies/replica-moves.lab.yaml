# yaml-language-server: $schema=../schemas/lab-1.schema.json
lab: 6
name: replica-moves
about:
  title: Only a move to the other site turns the direction of a replicated shared volume
  level: advanced
  objectives:
    - the source is where the volume's coordinator is
    - nodes of the other site reach the volume through the coordinator
sites: { east: {}, west: {} }
networks:
  lan: { subnet: 10.1.0.0/24 }
nodes:
  e[1-2]: { site: east, networks: [lan] }
  w[1-2]: { site: west, networks: [lan] }
storage:
  san:
    kind: sas
    luns:
      vms: { size: 1TiB, replication: { source: site(east), destination: site(west) } }
cluster:
  name: CLU1
  address: 10.1.0.100
  witness: { cloud: witnessaccount }
  roles:
    volume:
      owners: { preferred: [e1, e2] }
      resources:
        csv: { type: cluster-shared-volume, lun: san/vms }
    vm1:
      resources:
        vm: { type: Virtual Machine, volume: volume/csv }
scenario:
  - name: a move inside the site
    do: move
    role: volume
    to: e2
    expect:
      - { replicated-disk: san/vms, source: site(east), is: in-sync }
      - { volume: volume/csv, node: site(west), is: block-redirected }
  - name: a move to the other site
    do: move
    role: volume
    to: w1
    expect:
      - { replicated-disk: san/vms, source: site(west), is: in-sync }
      - { volume: volume/csv, node: site(east), is: block-redirected, within: 30s }
      - { volume: volume/csv, node: site(west), is: direct, within: 30s }
      - { vm: vm1/vm, is: running, boots: 1 }
