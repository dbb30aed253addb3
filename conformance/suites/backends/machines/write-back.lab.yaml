# Outside a drill, an own disk keeps what the kernel of a real server would have written back.
lab: 6
name: write-back
networks: { lan: { subnet: 10.20.1.0/24 } }
nodes:
  app: { networks: [lan], own-disk: /srv/own }
scenario:
  - { do: exec, node: app, command: echo text >/srv/own/old }
  - run: 35s
  - { do: exec, node: app, command: echo text >/srv/own/new }
  - { fault: { node: app, do: power-off, for: 2s }, run: 5s }
  - expect: { exec: grep text /srv/own/old, node: app, within: 1m }
  - expect: { exec: test ! -s /srv/own/new, node: app }
