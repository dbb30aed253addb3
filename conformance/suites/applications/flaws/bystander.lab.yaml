# The fault hits a node that does not run the server, and the move unmounts the disk cleanly.
lab: 6
name: bystander
include: [flaws.lab.yaml]
cluster: { roles: { db: { owners: { preferred: [n1, n2] } } } }
scenario:
  - { expect: { role: db, is: online, node: n1, within: 1m }, then: { run: 2s } }
  - { fault: { node: n3, do: power-off }, run: 3s }
  - { do: move, role: db, to: n2 }
