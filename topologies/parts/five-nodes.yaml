# What the labs that include this file have in common: five members with an array, a file server,
# and a network of their own for heartbeats. It is not a lab by itself.
networks:
  lan: { subnet: 10.50.1.0/24, role: cluster-and-client }
  hb:  { subnet: 10.50.2.0/24, role: cluster }
nodes:
  n[1-5]: { networks: [lan, hb] }
storage:
  san: { kind: iscsi, luns: { quorum: 1GiB, data: 10GiB } }
cluster:
  name: CLU5
  address: 10.50.1.100
  roles:
    fs1:
      kind: file-server
      resources:
        ip:   { type: ip-address, address: 10.50.1.101 }
        name: { type: network-name, name: FS1, depends: ip }
        disk: { type: physical-disk, lun: san/data }
        srv:  { type: file-server, depends: name and disk }
scenario:
  - name: form
    expect:
      - { cluster: quorate, within: 60s }
      - { role: fs1, is: online, within: 60s }
      - { node: all, is: up, within: 60s }
