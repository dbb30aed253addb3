lab: 6
name: quarantine
about:
  title: A node that leaves three times within an hour is kept out until somebody lets it in
  level: intermediate
  objectives:
    - unplanned departures are counted, planned ones are not
    - a quarantined node wants to join and may not
    - an administrator ends the quarantine
networks:
  lan: { subnet: 10.10.1.0/24, role: cluster-and-client }
nodes:
  n[1-5]: { networks: [lan] }
cluster:
  name: CLU1
  address: 10.10.1.100
  resiliency: { quarantine: { after: 3, for: 2h } }
  roles:
    app:
      owners: { preferred: [n1] }
      resources:
        ip:   { type: ip-address, address: 10.10.1.101 }
        prog: { type: generic-application, command: sleep 1000000, depends: ip }
scenario:
  - name: form
    expect: [{ node: all, is: up, within: 60s }, { role: app, is: online, within: 60s }]
  - name: a planned stop does not count
    steps:
      - { do: stop, node: n5 }
      - run: 30s
      - { do: start, node: n5 }
      - expect: { node: n5, is: up, within: 60s }
  - name: two unplanned departures are forgiven
    repeat:
      times: 2
      steps:
        - fault: { node: n5, do: crash }
        - run: 30s
        - expect: { node: n5, is: up, within: 2m }
  - name: the third one is not
    fault: { node: n5, do: crash }
    then:
      - run: 2m
      - expect:
          - { node: n5, is: quarantined }
          - { event: 1672, node: n1 }
          - { event: 1676, node: n5 }
          - { role: app, is: online }
      - run: 1h
      - expect: { node: n5, is: quarantined }
  - name: an administrator lets it in
    do: start
    node: n5
    clear-quarantine: true
    then:
      expect:
        - { node: n5, is: up, within: 60s }
        - { votes: { total: 5, have: 5 }, within: 60s }
