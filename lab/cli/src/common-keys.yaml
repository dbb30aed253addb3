lab: 6                                # the version of the file format
name: common-keys
networks: { lan: { subnet: 10.0.0.0/24 } }
nodes:
  n[1-3]: { networks: [lan], services: { Billing: billing.exe } }
storage: { san: { kind: iscsi, luns: { data: 1GiB } } }
cluster:
  name: CLU1
  address: 10.0.0.100
  release: 2019
  SameSubnetThreshold: 10             # Windows' properties are keys too
  witness: { cloud: account }         # or \\SERVER\SHARE, { disk: san/LUN }
  roles:
    app:
      PreferredOwners: [n1, n2]
      failback: { mode: immediate }
      anti-affinity: servers
      resources:
        disk: { type: Physical Disk, lun: san/data }
        svc: { type: Generic Service, service: Billing, depends: disk }
        exe: { type: Generic Application, command: app.exe }
        dhcp: { type: DHCP Service, path: 'D:\dhcp', depends: disk }
scenario:                             # each step stands for itself here
  - run: 5m                           # lets time pass
  - fault: { node: n1, do: crash }    # power-off, reboot, freeze, stop-service
  - fault: { nic: n1/lan, do: down, for: 30s }      # pulls a cable
  - fault: { network: lan, impair: { loss: 5% } }   # or `do: down`
  - fault: { partition: { between: [n1, [n2, n3]] } }
  - fault: { lun: san/data, do: offline }
  - fault: { witness: all, do: unreachable }
  - fault: { resource: app/svc, do: fail }          # or hang
  - do: heal                          # ends all faults
  - { do: move, role: app, to: n2 }   # without `to`: online, offline
  - { do: drain, node: n2 }           # pause, resume, stop, evict
  - { do: start, node: n3, force-quorum: true }
  - repeat: { times: 3, steps: [{ do: move, role: app }] }
  - expect:                           # by default, once the cluster is quiet
      - { role: app, is: online, node: [n1, n3] }   # or changed, unchanged
      - { role: app, node: { not: owner-of(Cluster Group) } }
      - { role: app, failovers: { at-most: 1 } }
      - { resource: app/svc, is: failed, once: true }   # a passing state
      - { node: n1, is: up, within: 5m }    # down, paused, quarantined
      - { witness: online, within: 20m }    # a retry can take 15 minutes
      - { cluster: quorate, for: 1m }       # or not-quorate
      - { event: 1135 }
