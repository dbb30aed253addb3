# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# An array without power takes every disk away at once, and the reservations that protect them.
# The cluster must live through it, and fence the disks again before it uses them.
lab: 6
name: array-power-loss
about:
  title: The array loses its power; the cluster keeps quorum and takes its disks back
  level: intermediate
  objectives: [quorum without the witness, loss of reservations, damaged cluster database]
include: parts/five-nodes.yaml

cluster:
  witness: { disk: san/quorum }

+scenario:
  - name: power-goes
    fault: { array: san, do: power-off, for: 140s }
    run: 130s
    expect:
      - { role: fs1, is: failed }
      - { cluster: quorate, for: 15s }
    explain: >-
      Five nodes have five votes, so nobody needs the witness disk. I/O waits for a minute
      (MaxRequestHoldTime). Then the file server tries every node without success, and stays failed.

  - name: power-returns
    do: online
    role: fs1
    expect:
      - { role: fs1, is: online, within: 2m }
      - { lun: san/data, holder: owner-of(fs1), within: 60s }

  # A node whose database cannot be read does not start its cluster service. The others go on.
  - name: damaged-database
    fault: { database: n5, do: corrupt }
    then:
      - fault: { node: n5, do: kill-service }
      - run: 2m
      - expect:
          - { node: n5, is: down }
          - { cluster: quorate }

  # An old copy of the database does no harm: a node that joins gets the newest one.
  - name: old-database
    fault: { database: n4, do: stale }
    then:
      - fault: { node: n4, do: kill-service }
      - expect: { node: n4, is: up, for: 10s, within: 3m }

report:
  formats: [html]
