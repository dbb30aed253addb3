# yaml-language-server: $schema=../../schemas/lab-1.schema.json
#
# A web server in containers, with its page on a clustered disk. Watch http://localhost:8080 while
# it fails over. It runs this computer's python3, so no image is pulled.
lab: 6
name: web-server
about: A web server on a clustered disk fails over while a browser watches localhost:8080

vars:
  port: { type: int, default: 8080, min: 1, max: 65535 }

backend: { default: docker }

networks:
  lan: { subnet: 10.10.1.0/24 }

defaults: { networks: [lan] }

nodes:
  n[1-3]: {}

storage:
  san: { kind: iscsi, luns: { www: 64MiB } }

cluster:
  name: CLU1
  address: 10.10.1.100
  heartbeat: { same-subnet: { every: 250ms, missed: 8 } }
  regroup: { tick: 100ms, opening: 1s, halt: 500ms }
  disk-arbitration: { every: 1s }
  roles:
    web:
      ports: ["${var.port}:8080"]
      resources:
        ip: { type: ip-address, address: 10.10.1.101 }
        disk: { type: physical-disk, lun: san/www, mount: /srv/www }
        server:
          type: generic-application
          command: ./serve-page /srv/www 8080
          is-alive: python3 -c "import socket; socket.create_connection(('127.0.0.1', 8080))"
          depends: ip and disk

scenario:
  - { expect: { role: web, is: online }, then: { run: 10s } }
  - fault: { node: owner-of(web), do: power-off }
    expect: { role: web, is: online, node: changed, within: 1m }
  - name: the page names both owners
    expect: { exec: "test $(grep -c started /srv/www/index.html) = 2", node: owner-of(web) }
  - run: 10s
