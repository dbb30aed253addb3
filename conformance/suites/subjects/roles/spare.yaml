lab: 5
include: [nodes.yaml]
directory: { ad: { domain: corp.example } }
