lab: 6
name: app
networks: { lan: { subnet: 10.10.1.0/24 } }
nodes: { "n[1-3]": { networks: [lan] } }
cluster:
  name: CLU1
  address: 10.10.1.100
  heartbeat: { same-subnet: { every: 200ms, missed: 10 } }
  regroup: { early: true }
  roles:
    app:
      resources:
        server: { type: generic-application, command: "sh -c 'touch started; exec sleep 3600'" }
