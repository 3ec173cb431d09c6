# Additions to production.yaml for up to 5,000 agents, or 100,000 chats at once. These sizes are
# extrapolated. The handbook's page "Size a cluster" says from what, and what PostgreSQL and Redis need.
#
#   helm install … -f production.yaml -f large.yaml
presence: &medium
  resources: { requests: { cpu: 250m, memory: 256Mi } }
queueing: *medium
routing: *medium
desk: *medium
sessions: &large
  resources: { requests: { cpu: 500m, memory: 512Mi } }
courier: *large
gateway:
  # One site may use four fifths of these. Six gateways must hold all chats when the seventh fails.
  connectionsPerPod: 25000
  resources: { requests: { cpu: 500m, memory: 512Mi } }
  drain: { clientsPerSecond: 625 }
  autoscaling:
    minReplicas: 7
    maxReplicas: 14
    targetConnections: 15000
