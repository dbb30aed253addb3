# The crash states alone: no round comes before them.
lab: 6
name: short
include: [flaws.lab.yaml]
scenario:
  - drill: { role: db, rounds: [], crash-states: 9 }
