lab: 6
include: [nodes.yaml]
directory: { ad: { domain: corp.example } }
