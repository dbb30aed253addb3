# What a program sees of a mounted disk, through a move, a power-off and a lost reservation.
lab: 6
name: mounted-disk
networks: { lan: { subnet: 10.64.1.0/24 } }
nodes: { "n[1-3]": { networks: [lan] } }
storage: { san: { kind: iscsi, luns: { data: 64MiB } } }
cluster:
  name: CLU1
  address: 10.64.1.100
  heartbeat: { same-subnet: { every: 250ms, missed: 8 } }
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
  disk-arbitration: { every: 1s }
  service-restart: 2s
  groups:
    db:
      owners: { preferred: [n1, n2, n3] }
      resources:
        disk: { type: physical-disk, lun: san/data, mount: /srv/data }
scenario:
  - expect: { group: db, is: online, node: n1, within: 1m }
  - name: only-the-owner-writes
    do: exec
    node: n1
    command: echo cached >/srv/data/moved
    expect: { exec: "touch /srv/data/other", node: n2, exit: 1 }
  - name: a-move-keeps-what-was-not-synced
    do: move
    group: db
    to: n2
    expect:
      - { group: db, is: online, node: n2, within: 1m }
    then:
      - { do: exec, node: n2, command: grep cached /srv/data/moved }
      - { do: exec, node: n1, command: test ! -e /srv/data/moved }
  - name: a-power-off-keeps-only-what-was-synced
    do: exec
    node: n2
    command: cd /srv/data && echo synced >kept && sync kept . && echo cached >lost && touch /dev/shm/lost
    then:
      - { do: exec, node: n1, command: test ! -e /dev/shm/lost }
      - fault: { node: n2, do: power-off }
        expect: { group: db, is: online, node: changed, within: 1m }
      - { do: exec, node: owner-of(db), command: grep synced /srv/data/kept }
      # fuse2fs hands file contents to the disk at once.
      - do: exec
        node: owner-of(db)
        command: grep -q ' /srv/data fuse' /proc/mounts || test ! -s /srv/data/lost
  - name: a-lost-reservation-fails-writes
    fault: { lun: san/data, do: preempt-reservation, by: n2 }
    then:
      do: exec
      node: owner-of(db)
      command: "! dd if=/dev/zero of=/srv/data/fenced bs=4k count=1 conv=fsync"
  - name: a-power-off-empties-shared-memory
    do: heal
    expect: { exec: test ! -e /dev/shm/lost, node: n2, within: 1m }
