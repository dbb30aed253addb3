# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# What happens to a resource that keeps failing: it is restarted where it is, as often as its policy
# allows within the window; one failure more and the role fails over to another node. The role
# counts its failovers as well, and stays failed when it has used them up.
lab: 6
name: restart-ladder
about:
  title: A resource fails its way up from restart to failover
  level: intermediate
  objectives: [RestartThreshold and RestartPeriod, failover on resource failure, restart action]

networks:
  lan: { subnet: 10.60.1.0/24, role: cluster-and-client }

nodes:
  n[1-3]: { networks: [lan] }

cluster:
  name: CLU7
  address: 10.60.1.100
  roles:
    app:
      owners: { preferred: [n1, n2, n3] }
      failover: { limit: 2, within: 6h }
      resources:
        ip:   { type: ip-address, address: 10.60.1.101 }
        name: { type: network-name, name: APP1, depends: ip }
        work:
          type: generic-application
          command: sleep 1000000
          depends: name
          policy:
            restart: { on-failure: restart-then-failover, limit: 2, within: 15m, delay: 500ms, retry-after: 1h }
            poll: { looks-alive: 5s, is-alive: 60s }
    # This one never takes its role along: after its restarts it stays failed.
    batch:
      resources:
        job:
          type: generic-application
          command: sleep 1000000
          policy:
            restart: { on-failure: restart, limit: 1, within: 15m }

scenario:
  - name: form
    expect:
      - { cluster: quorate, within: 60s }
      - { role: all, is: online, within: 60s }
      - { role: app, node: n1, within: 60s }

  # LooksAlive asks every 5 s; a false answer leads to IsAlive at once, and that one decides.
  - name: first-and-second-failure-restart-in-place
    repeat:
      times: 2
      steps:
        - fault: { resource: app/work, do: fail }
        - run: 10s
        - expect: { resource: app/work, is: online, within: 30s }
        - expect: { role: app, is: online, node: n1 }

  - name: third-failure-moves-the-group
    fault: { resource: app/work, do: fail }
    expect: { role: app, is: online, node: n2, within: 60s }
    explain: The window of 15 minutes allows two restarts; the third failure fails the group over.

  - name: a-failure-that-stays-where-it-is
    steps:
      - do: fail
        resource: batch/job
      - expect: { resource: batch/job, is: online, within: 30s }
      - do: fail
        resource: batch/job
      - expect: { resource: batch/job, is: failed, within: 30s }
      - expect: { role: app, is: online, node: n2 }
