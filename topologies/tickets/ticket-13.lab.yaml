lab: 6
name: ticket-13
about: The second site has old data
sites: { east: {}, west: {} }
networks:
  lan: { subnet: 10.0.0.0/24 }
nodes:
  n1: { site: east, networks: [lan] }
  n2: { site: west, networks: [lan] }
storage:
  san:
    kind: sas
    luns:
      data: { size: 100GiB, replication: { source: site(east), destination: site(west) } }
cluster:
  name: CLU1
  address: 10.0.0.100
  witness: { cloud: witnessaccount }
  roles:
    FILES:
      PreferredOwners: [n1]
      resources:
        data: { type: Physical Disk, lun: san/data }
        ip: { type: IP Address, address: 10.0.0.101 }
        name: { type: Network Name, name: FILES, depends: ip }
        server: { type: File Server, depends: data and name }
scenario:
  - { do: pause, node: n2 }
  - { do: stop, node: n2, run: 1m }
ticket:
  vary: [n1, n2]
  complaint: >-
    Since the maintenance in the west, our monitoring says that the copy of FILES there is behind.
    The east loses its power tonight. Will the west take over?
  hints:
    - Look at the disk in the picture. A copy that is behind takes over only by force.
    - A copy catches up only through a member of the cluster in its site.
    - Look at the state of the node again once it has joined.
  cause: >-
    After the maintenance n2 was left stopped and paused. Stopped, it received no writes, so its copy
    fell behind. Paused, it would not have taken the role even with a copy that is in sync.
  repair:
    - { do: start, node: n2 }
    - { do: resume, node: n2, run: 30s }
  test:
    - name: FILES survives the loss of its source
      run: 30s
      then:
        fault: { node: owner-of(FILES), do: power-off }
        expect: { role: FILES, is: online, node: changed, within: 2m }
