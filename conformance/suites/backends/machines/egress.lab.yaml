# Machines with a way out, a machine without one, and a network that `a` is not on.
lab: 6
name: egress
vars: { subnet: { default: 10.20.2.0/24 } }
backend: { default: docker }
networks:
  lan: { subnet: 10.20.1.0/24 }
  back: { subnet: "${var.subnet}" }
defaults: { networks: [lan] }
nodes:
  a: { kind: client, egress: true }
  b: { kind: client, egress: true, networks: [lan, back], cmd: python3 -m http.server 80 }
  closed: { kind: client }
  dc: { kind: controller }
directory:
  ad: { domain: corp.example, controllers: [dc] }
