# yaml-language-server: $schema=../schemas/lab-1.schema.json
#
# Heartbeats run on every network that the cluster may use. While one of them carries them nobody is
# lost, so a cut cable between the nodes moves nothing. The addresses of roles live on the network
# for clients; the other one is for the cluster alone.
lab: 6
name: two-networks
about:
  title: One of two networks is cut and nothing moves
  level: beginner
  objectives: [heartbeat networks, network roles]

networks:
  clients:   { subnet: 10.50.1.0/24, role: cluster-and-client, metric: 70000 }
  heartbeat: { subnet: 10.50.2.0/24, role: cluster, metric: 30000 }

nodes:
  n[1-2]: { networks: [clients, heartbeat] }

storage:
  san: { kind: iscsi, luns: { quorum: 1GiB, data: 10GiB } }

cluster:
  name: CLU6
  address: 10.50.1.100
  witness: { disk: san/quorum }
  roles:
    fs1:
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

  - name: cut-the-heartbeat-network
    fault: { network: heartbeat, do: down, for: 90s }
    # Long enough for detection, regroup and failover, if there were any.
    run: 60s
    expect:
      - { node: all, is: up }
      - { role: fs1, is: online, node: unchanged }
    explain: The clients network still carries heartbeats.

  - name: it-comes-back
    run: 60s
    then:
      expect: { node: all, is: up, for: 30s }

  # A bad network is not a lost one: some heartbeats get through.
  - name: lossy
    fault: { network: heartbeat, impair: { loss: 20%, delay: 5ms, jitter: 2ms }, for: 60s }
    run: 60s
    expect:
      - { node: all, is: up }
      - { role: fs1, is: online, node: unchanged }
