# yaml-language-server: $schema=../../schemas/lab-1.schema.json
lab: 6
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
  roles:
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
      - { role: web, is: online, site: east, within: 60s }
      - { votes: { total: 5, have: 5 }, within: 60s }
  - run: 10s
  - name: the line breaks
    fault: { partition: { between: [site(east), [site(west), files]] }, for: 3m }
    run: 100s
    expect:
      - { cluster: quorate, where: site(west) }
      - { cluster: not-quorate, where: site(east) }
      - { role: web, is: online, site: west, within: 60s }
    ask:
      text: Site east loses its WAN link. West still reaches the file share witness. Which nodes can own web now?
      answer: site(west)
      hint: Two nodes against two nodes. Who else has a vote?
      try:
        - name: the office is cut off instead
          fault: { partition: { between: [[site(east), site(west)], files] } }
        - { name: all of east loses power, fault: { node: site(east), do: power-off } }
    explain: >-
      Those of west: two nodes and the witness are three of five votes. Being the preferred site does not
      help east against a majority. A witness belongs at a third site, so that it does not fail with
      either one. https://learn.microsoft.com/en-us/windows-server/failover-clustering/deploy-cloud-witness
  - name: the line is back
    run: 3m
    expect: [{ node: ["e*", "w*"], is: up, within: 5m }, { role: web, is: online, site: west }]
    ask:
      text: The link is repaired. Has the role web failed back to east a few minutes later?
      answer: { role: web, site: east }
      hint: What did lesson 5 show?
    explain: >-
      No. It stays on its owner node until somebody moves it, unless it allows failback. https://learn.microsoft.com/en-us/previous-versions/windows/desktop/mscs/failback
