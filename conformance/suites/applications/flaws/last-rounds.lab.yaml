# The last three of the default rounds, without crash states.
lab: 6
name: last-rounds
include: [flaws.lab.yaml]
scenario:
  - drill: { role: db, rounds: [write-errors, write-errors, second-crash], crash-states: 0 }
