# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 2
name: two-sites
about:
  title: "9. Two sites lose each other"
  level: advanced
  objectives: [heartbeats between sites, a witness at a third place, a name with two addresses]
sites: { east: { preferred: true }, west: {} }
networks:
  lan-e:  { subnet: 10.31.1.0/24, site: east }
  lan-w:  { subnet: 10.32.1.0/24, site: west }
  office: { subnet: 10.33.1.0/24 }
routers: { wan: { joins: [lan-e, lan-w, office], link: { delay: 9ms } } }
nodes:
  e[1-2]: { site: east, networks: [lan-e] }
  w[1-2]: { site: west, networks: [lan-w] }
  files:  { networks: [office] }
endpoints: { share: { kind: smb-share, node: files, path: witness } }
cluster:
  name: CLU1
  members: ["e[1-2]", "w[1-2]"]
  addresses: { any-of: [10.31.1.100, 10.32.1.100] }
  witness: { share: share }
  groups:
    web:
      owners: { preferred: ["e[1-2]", "w[1-2]"] }
      resources:
        ip-e: { type: ip-address, network: lan-e, address: 10.31.1.110 }
        ip-w: { type: ip-address, network: lan-w, address: 10.32.1.110 }
        name: { type: network-name, name: WEB, depends: ip-e or ip-w }
        prog: { type: generic-application, command: sleep 1000000, depends: name }
scenario:
  - name: form
    expect:
      - { node: ["e*", "w*"], is: up, within: 60s }
      - { group: web, is: online, site: east, within: 60s }
      - { votes: { total: 5, have: 5 }, within: 60s }
  - run: 10s
  - name: the line breaks
    fault: { partition: { between: [site(east), [site(west), files]] }, for: 3m }
    run: 100s
    expect: { group: web, is: online, within: 60s }
    ask:
      text: The line of site east breaks. West still reaches the witness in the office. Which nodes could run web now?
      answer: site(west)
      hint: Two nodes against two nodes. Who else has a vote?
      try:
        - name: the office is cut off instead
          fault: { partition: { between: [[site(east), site(west)], files] } }
        - { name: all of east loses power, fault: { node: site(east), do: power-off } }
    explain: >-
      Those of west: two nodes and the witness are three of five votes. That east is preferred does not
      help it against a majority. A witness belongs to a third place, because at one of the two sites it
      would fall with it: https://learn.microsoft.com/en-us/windows-server/failover-clustering/deploy-cloud-witness
  - name: the line is back
    run: 3m
    expect: { node: ["e*", "w*"], is: up, within: 5m }
    ask:
      text: The line is repaired. Is web back in the east a few minutes later?
      answer: { group: web, site: east }
      hint: What was so in lesson 5?
    explain: No. It stays where it is until somebody moves it, or until its failback says so.
