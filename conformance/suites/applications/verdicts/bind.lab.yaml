# All nodes share a folder of this computer at /var/lib/store.
lab: 6
name: bind
include: [store.lab.yaml]
vars: { data: { default: /var/lib/store }, shared: { default: "." } }
defaults: { binds: ["${var.shared}:/var/lib/store"] }
