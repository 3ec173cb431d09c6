# Additions to production.yaml for about 100,000 chats at once. The handbook's page "Size a cluster"
# says what PostgreSQL and Redis need.
#
#   helm install … -f production.yaml -f large.yaml
presence: &medium
  resources: { requests: { cpu: 250m, memory: 256Mi } }
queueing: *medium
routing: *medium
sessions:
  resources: { requests: { cpu: 500m, memory: 512Mi } }
gateway:
  connectionsPerPod: 20000
  resources: { requests: { cpu: 500m, memory: 512Mi } }
  drain: { clientsPerSecond: 500 }
  autoscaling:
    minReplicas: 7
    maxReplicas: 14
    targetConnections: 15000
