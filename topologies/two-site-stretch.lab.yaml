lab: 6
name: two-site-stretch
about:
  title: Two sites behind a router lose each other, and the witness at a third place decides
  level: advanced
  objectives:
    - a route is lost later across sites than inside one
    - the side that the witness votes for goes on, the other one stops
    - a name depends on an address of either site
sites:
  east: { preferred: true }
  west: {}
networks:
  client-e: { subnet: 10.1.0.0/24, site: east, role: cluster-and-client }
  client-w: { subnet: 10.2.0.0/24, site: west, role: cluster-and-client }
  office:   { subnet: 10.3.0.0/24, role: cluster-and-client }
  hb-e:     { subnet: 10.1.10.0/24, site: east, role: cluster }
  hb-w:     { subnet: 10.2.10.0/24, site: west, role: cluster }
routers:
  wan:
    joins: [client-e, client-w, office, hb-e, hb-w]
    link: { delay: 9ms, jitter: 1ms }
nodes:
  e[1-2]: { site: east, networks: [client-e, hb-e] }
  w[1-2]: { site: west, networks: [client-w, hb-w] }
  files:  { networks: [office] }
endpoints:
  share: { kind: smb-share, node: files, path: witness }
cluster:
  name: CLU-STRETCH
  members: ["e[1-2]", "w[1-2]"]
  addresses: { any-of: [10.1.0.100, 10.2.0.100] }
  witness: { share: share }
  roles:
    app:
      owners: { preferred: ["e[1-2]", "w[1-2]"] }
      resources:
        ip-e: { type: ip-address, network: client-e, address: 10.1.0.110 }
        ip-w: { type: ip-address, network: client-w, address: 10.2.0.110 }
        name: { type: network-name, name: APP, depends: ip-e or ip-w }
        prog: { type: generic-application, command: sleep 1000000, depends: name }
scenario:
  - name: form
    expect:
      - { cluster: quorate, within: 60s }
      - { role: app, is: online, site: east, within: 60s }
      - { dns: APP, resolves: 10.1.0.110, within: 60s }
      - { votes: { total: 5, have: 5, need: 3 }, within: 60s }
  - name: cut-the-wan
    fault: { partition: { between: [site(east), [site(west), files]] }, for: 3m }
    expect:
      - { cluster: quorate, where: site(west), within: 90s }
      - { cluster: not-quorate, where: site(east), within: 90s }
      - { role: app, is: online, site: west, within: 2m }
      - { dns: APP, resolves: 10.2.0.110, within: 2m }
      - { role: app, owners: { at-most: 1 }, always: true }
    ask:
      text: East is the preferred site. The witness share stays with west. Which site keeps running?
      answer: site(west)
    explain: West and the witness have three of five votes; two are not a majority, preferred or not.
  - name: heal
    run: 3m
    expect: { node: ["e*", "w*"], is: up, within: 5m }
