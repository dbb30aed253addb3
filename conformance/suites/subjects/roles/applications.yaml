lab: 6
include: [file-server.yaml]
cluster:
  roles:
    db:
      owners: { preferred: [srv1] }
      resources: { engine: { type: generic-application, command: sleep 86400 } }
    web:
      resources: { site: { type: generic-application, command: sleep 86400 } }
