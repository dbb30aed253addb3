# Both DLLs count their starts in the cluster database and log the count.
lab: 6
name: dlls
networks:
  lan: { subnet: 10.90.1.0/24, role: cluster-and-client }
nodes:
  n[1-3]: { networks: [lan] }
cluster:
  name: CLU9
  address: 10.90.1.100
  service-restart: 2s
  heartbeat: { same-subnet: { every: 500ms, missed: 10 } }
  resource-types:
    demo 64: { dll: ./x86_64/demo.dll, poll: { is-alive: 1h } }
    demo 32: { dll: ./i686/demo.dll, setup: ./setup.cmd, poll: { looks-alive: 500ms } }
  groups:
    app:
      start: false
      owners: { preferred: [n1, n2, n3] }
      resources:
        ip: { type: ip-address, address: 10.90.1.101 }
        name: { type: network-name, name: APP, depends: ip }
        wide:
          type: demo 64
          properties: { Watched: 1, Greeting: grüß dich, Limit: 7 }
          policy: { restart: { limit: 9 } }
        narrow:
          type: demo 32
          depends: name
          properties: { TestImports: 1 }
          policy: { restart: { limit: 9 }, deadlock: 30s }
scenario:
  - expect: { group: Cluster Group, is: online, within: 60s }
  - expect: { node: all, is: up, within: 60s }
  - { do: move, group: app, to: n1 }
  - { do: online, group: app }
  - expect: { group: app, is: online, node: n1, within: 60s }
  - expect: { log: "start 1 in a 64-bit monitor, grüß dich, limit 7", node: n1 }
  - expect: { log: "start 1 in a 32-bit monitor, hello, limit 3", node: n1 }
  - expect: { log: "narrow: heard that APP came on n1", node: n3, within: 60s }

  - fault: { node: n1, do: power-off, for: 10s }
  - expect: { group: app, is: online, node: n2, within: 60s }
  - expect: { log: start 2 in a 64-bit monitor, node: n2 }
  - expect: { log: start 2 in a 32-bit monitor, node: n2 }
  - expect: { node: all, is: up, within: 60s }

  # A crash and a hang end one host. The other DLL keeps running in the same Wine.
  - { do: exec, node: n2, command: touch narrow.crash }
  - expect: { event: 1146, node: n2, within: 30s }
  - expect: { log: start 3 in a 32-bit monitor, node: n2, within: 60s }
  - { do: exec, node: n2, command: touch narrow.hang }
  - expect: { event: 1230, node: n2, within: 60s }
  - expect: { log: start 4 in a 32-bit monitor, node: n2, within: 60s }
  - { do: exec, node: n2, command: touch wide.signal }
  - expect: { log: start 3 in a 64-bit monitor, node: n2, within: 60s }
  - expect: { group: app, is: online, node: n2, within: 60s }
  - fault: { resource: app/wide, do: fail }
  - expect: { log: start 4 in a 64-bit monitor, node: n2, within: 60s }
  - expect: { group: app, is: online, node: n2, within: 60s }

  - { do: move, group: app, to: n1 }
  - expect: { group: app, is: online, node: n1, within: 60s }
  - expect: { log: start 5 in a 64-bit monitor, node: n1 }
  - expect: { log: start 5 in a 32-bit monitor, node: n1 }
