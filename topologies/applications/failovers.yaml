# For `include`: three nodes, a client, a domain controller, a role `db` with a name and a mounted
# disk, and a drill, which `--var rounds=N` repeats. The including lab declares the variable `image`.
vars:
  rounds: { type: int, default: 1, min: 1, max: 100 }
  # Where the application keeps its data. Anywhere but on the mounted disk, it is lost.
  data: { default: /srv/data }

backend: { default: docker }

networks:
  lan: { subnet: 10.10.1.0/24 }

defaults: { image: "${var.image}", networks: [lan] }

nodes:
  n[1-3]: {}
  cli: { kind: client }
  dc: { kind: controller }

directory:
  ad: { domain: corp.example, controllers: [dc] }

storage:
  san: { kind: iscsi, luns: { data: { size: 1GiB, format: ext4 } } }

cluster:
  name: CLU1
  address: 10.10.1.100
  members: ["n[1-3]"]
  # Shorter than the defaults of Windows Server, so that a drill takes two to three minutes.
  heartbeat: { same-subnet: { every: 250ms, missed: 8 } }
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
  disk-arbitration: { every: 1s }
  roles:
    db:
      resources:
        ip: { type: ip-address, address: 10.10.1.101 }
        name: { type: network-name, name: DB, depends: ip }
        disk: { type: physical-disk, lun: san/data, mount: /srv/data }

scenario:
  - repeat:
      times: "${var.rounds}"
      steps:
        - drill: { role: db }
