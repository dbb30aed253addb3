# The cluster that the labs of failover-test.sh add their roles to.
name: stand-in
networks:
  front: { subnet: 10.93.1.0/24, role: cluster-and-client }
  back: { subnet: 10.93.2.0/24, role: cluster }
nodes:
  srv[1-2]: { networks: [front, back], memory: 16GiB }
storage: { san: { kind: iscsi, luns: { data: 512MiB } } }
endpoints:
  share: { kind: smb-share, network: front, address: 10.93.1.8, path: votes }
cluster: { name: CLU7, address: 10.93.1.100, generation: 2022, witness: { share: share } }
