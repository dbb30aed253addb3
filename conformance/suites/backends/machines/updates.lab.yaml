# A database in containers, whose image and keys the part `updates` of machines.sh changes.
lab: 6
name: updates
vars:
  option: { default: "" }
  colour: { default: red }
  port: { type: int, default: 15432 }
backend: { default: docker }
networks:
  lan: { subnet: 10.20.1.0/24 }
defaults: { networks: [lan] }
nodes:
  n[1-3]: { build: database }
  app: { kind: client, image: looksalive-test-app, env: { COLOUR: "${var.colour}" }, env-files: app.env }
storage:
  san: { kind: iscsi, luns: { data: 2GiB } }
cluster:
  name: CLU1
  address: 10.20.1.100
  members: ["n[1-3]"]
  disk-arbitration: { every: 1s }
  roles:
    db:
      ports: ["${var.port}:5432"]
      resources:
        ip: { type: ip-address, address: 10.20.1.101 }
        disk: { type: physical-disk, lun: san/data, mount: /srv/data }
        postgres:
          type: generic-application
          command: /start-postgres /srv/data ${var.option}
          user: postgres
          env: { COLOUR: "${var.colour}" }
          is-alive: pg_isready -h 127.0.0.1
          depends: ip and disk
