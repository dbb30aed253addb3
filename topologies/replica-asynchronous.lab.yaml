# yaml-language-server: $schema=../schemas/lab-1.schema.json
lab: 6
name: replica-asynchronous
about:
  title: After the loss of its source, an asynchronous copy waits for an administrator
  level: advanced
  objectives:
    - an asynchronous copy lacks the latest writes
    - forcing it to be the source gives those writes up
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
      vms:
        size: 1TiB
        replication: { source: site(east), destination: site(west), mode: asynchronous }
cluster:
  name: CLU1
  address: 10.1.0.100
  witness: { cloud: witnessaccount }
  roles:
    volume:
      owners: { preferred: [e1, e2] }
      resources:
        csv: { type: cluster-shared-volume, lun: san/vms }
scenario:
  - run: 30s
  - name: the volume waits
    fault: { site: east, do: power-off }
    expect:
      - { cluster: quorate }
      - { role: volume, is: failed }
      - { replicated-disk: san/vms, source: site(east) }
  - name: an administrator brings it online
    steps:
      - { do: force-source, lun: san/vms, to: site(west) }
      - { do: online, role: volume }
      - expect:
          - { role: volume, is: online, site: west }
          - { replicated-disk: san/vms, source: site(west), is: behind }
          - { log: lost acknowledged writes }
