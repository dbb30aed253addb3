# The two rounds that fail the disk, without crash states.
lab: 4
name: two-rounds
include: [flaws.lab.yaml]
scenario:
  - drill: { role: db, rounds: [write-errors, second-crash], crash-states: 0 }
