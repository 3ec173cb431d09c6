# test_sync.py adds this to the handbook's values for Argo CD.
internalTls: { mode: existingSecret, existingSecret: gitops-tls }
postgres:
  url: postgresql://frontdesk@postgres.frontdesk-engines/gitops
  existingSecret: { name: "" }
  passwordSecret: { name: gitops-login }
redis: { existingSecret: { name: gitops-login } }
setup: { site: "", existingSecret: { name: frontdesk-keys, documentKey: "" } }
# No other step uses this access mode.
presence: { storage: { accessMode: ReadWriteOnce } }
routes: { ingress: { enabled: true, controller: traefik, hosts: [localhost, proxy.frontdesk] } }
# One gateway keeps all budgets, and has the weight of two. The proxy runs on the node.
gateway: { replicas: 1, trustedProxies: [10.244.0.1], resources: { requests: { cpu: 160m } } }
settings: { gateway: { limits: { network_visitor_tokens_per_minute: 60 } } }
