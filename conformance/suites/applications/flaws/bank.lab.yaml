# A short drill against bank.py, with a check and a checkpoint.
lab: 6
name: bank
include: [flaws.lab.yaml]
vars: { design: { default: no-lost-ack } }
defaults: { env: { DESIGN: "${var.design}" } }
cluster:
  roles: { db: { resources: { server: { command: "./bank.py /srv/data ${var.flaw}" } } } }
workload:
  - name: numbers
    from: cli
    kind: command
    write: curl -fsS --noproxy '*' -X POST 10.10.1.101:8080/{n}
    read: curl -fsS --noproxy '*' 10.10.1.101:8080
    verify: ${var.design}
    timeout: 2s
scenario:
  - drill:
      role: db
      rounds: [power-off]
      record: 2s
      checkpoint: curl -fsS --noproxy '*' -X PUT localhost:8080
      check: curl -fsS --noproxy '*' localhost:8080/check
      within: 30s
