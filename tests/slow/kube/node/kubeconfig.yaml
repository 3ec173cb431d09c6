apiVersion: v1
kind: Config
clusters: [{name: c, cluster: {server: "https://10.200.0.1:6443", certificate-authority: /var/lib/ca.crt}}]
users: [{name: u, user: {client-certificate: /var/lib/USER.crt, client-key: /var/lib/USER.key}}]
contexts: [{name: c, context: {cluster: c, user: u}}]
current-context: c
