  # Steps for the PostgreSQL lab: its array pauses, clients wait, and nothing fails.
  - run: 5s
  - fault: { path: { array: san }, do: drop, for: 10s }
    run: 20s
    expect:
      - { role: db, is: online, failovers: 0 }
      - { workload: rows, pause: { at-least: 9s, at-most: 15s } }
  # Only another node can show that the writes have reached the disk.
  - fault: { node: owner-of(db), do: power-off }
    expect: { role: db, is: online, node: changed }
