# For trials, also on a laptop: one process of each role but two gateways, and a PostgreSQL and a Redis
# that lose their data when they stop. Needs cert-manager, or internalTls.mode: none.
#
#   kubectl create namespace frontdesk
#   kubectl -n frontdesk create secret generic frontdesk-token-keys \
#     --from-literal=keys='[{kid="first",secret="'$(openssl rand -base64 32)'"}]'
#   helm -n frontdesk install frontdesk charts/frontdesk -f charts/frontdesk/examples/small.yaml
devEngines:
  enabled: true
tokenKeys:
  existingSecret:
    name: frontdesk-token-keys
routes:
  demo: true
presence:
  replicas: 1
  initialVoters: 1
  storage:
    size: 1Gi
    # Storage of small clusters often supports only this mode.
    accessMode: ReadWriteOnce
sessions: { replicas: 1 }
queueing: { replicas: 1 }
routing: { replicas: 1 }
desk: { replicas: 1 }
courier: { replicas: 1 }
gateway:
  replicas: 2
  connectionsPerPod: 1000
networkPolicy:
  # Prometheus may run in any namespace.
  metricsFrom:
    - namespaceSelector: {}
