# Frontdesk with a PostgreSQL that CloudNativePG runs. Install that operator first, and replace the
# address of Redis with yours. The operator creates the secret frontdesk-db-app.
#
# Its address has no sslmode, which means `prefer`: Frontdesk uses TLS if the server offers it, but
# does not check the certificate. To demand TLS and check it, name a secret of your own whose address
# ends in ?sslmode=verify-full, and set postgres.tlsSecret.name.
shape: roles
extraObjects:
  - apiVersion: postgresql.cnpg.io/v1
    kind: Cluster
    metadata:
      name: frontdesk-db
      annotations: { helm.sh/resource-policy: keep }
    spec:
      instances: 3
      bootstrap:
        initdb: { database: frontdesk, owner: frontdesk }
      postgresql:
        # A failover must not lose a message that Frontdesk has acknowledged.
        synchronous: { method: any, number: 1 }
        parameters: { max_connections: "200" }
      storage: { size: 20Gi }
postgres:
  maxConnections: 200
  existingSecret: { name: frontdesk-db-app, key: uri }
redis:
  host: redis.example.internal
  existingSecret: { name: frontdesk-redis }
networkPolicy:
  egress:
    enginesAt:
      - podSelector: { matchLabels: { cnpg.io/cluster: frontdesk-db } }
      # The network of Redis.
      - ipBlock: { cidr: 10.30.0.0/24 }
