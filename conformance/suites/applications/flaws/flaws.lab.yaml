# One drill against server.py, with a design and a flaw of flaws.tsv.
lab: 6
name: flaws
vars:
  design: { default: log }
  flaw: { default: none }
  # A command that delays each write, as the start of a heavy client does.
  delay: { default: 'true' }
backend: { default: local }
networks: { lan: { subnet: 10.10.1.0/24 } }
defaults: { networks: [lan] }
nodes: { "n[1-3]": {}, cli: { kind: client } }
storage:
  san: { kind: iscsi, luns: { data: 128MiB } }
cluster:
  name: CLU1
  address: 10.10.1.100
  members: ["n[1-3]"]
  heartbeat: { same-subnet: { every: 250ms, missed: 8 } }
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
  disk-arbitration: { every: 1s }
  roles:
    db:
      resources:
        ip: { type: ip-address, address: 10.10.1.101 }
        disk: { type: physical-disk, lun: san/data, mount: /srv/data }
        server:
          type: generic-application
          command: ./server.py /srv/data ${var.design} ${var.flaw}
          is-alive: curl -fs --noproxy '*' localhost:8080/health
          depends: ip and disk
workload:
  - name: numbers
    from: cli
    kind: command
    write: ${var.delay}; curl -fsS --noproxy '*' -X POST 10.10.1.101:8080/{n}
    read: curl -fsS --noproxy '*' 10.10.1.101:8080
    verify: no-lost-ack
    timeout: 2s
    settle: 10s
scenario:
  - drill: { role: db, within: 40s }
