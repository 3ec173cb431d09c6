# All values of the chart. The comments follow the convention of helm-docs.

# -- For `condition: frontdesk.enabled` in a parent chart. This chart itself does not read it.
enabled: true

# @section -- Shape
# -- How Frontdesk runs. `single`: one pod with a volume, and no database server. `nodes`: three pods that each run all roles, on PostgreSQL and Redis. `roles`: a workload for each role. The chart rejects values that the shape would ignore.
shape: single
# -- Only during a move to the next shape: the previous one, `single` or `nodes`. The handbook's page "Move to the next shape" has the steps.
moveFrom: ""
# -- Let the API server reject a change of the shape that skips a move, also by a rollback or by Argo CD. This creates two objects outside the namespace.
shapeGuard: true

# @section -- Values that a parent chart shares with all its charts
global:
  # -- Mirror for all images, such as `images.example`. It replaces each image's own registry.
  imageRegistry: ""
  # -- Secrets with the login at registries, as names or as `{name: …}`. The pods also use `image.pullSecrets`.
  imagePullSecrets: []
  # -- Storage class of the volumes that name none.
  storageClass: ""

# @section -- Names and image
# -- Replaces the chart's name (`frontdesk`) in the names and labels of objects. Do not change it after the first install.
nameOverride: ""
# -- Replaces the beginning of all object names; at most 24 characters. Do not change it after the first install.
fullnameOverride: ""

image:
  # -- Registry of Frontdesk's image, such as `images.example`. The images of `devEngines` and `relay` have theirs in their names.
  registry: ""
  # -- Name of the image. The `Dockerfile` in Frontdesk's repository builds it.
  repository: frontdesk
  # -- Tag of the image. Empty: the chart's `appVersion`.
  tag: ""
  # -- Digest of the image (`sha256:…`). If you set it, the tag is ignored.
  digest: ""
  # -- When nodes pull the image: `Always`, `IfNotPresent` or `Never`.
  pullPolicy: IfNotPresent
  # -- Secrets with the login at the registry: `[{name: …}]`.
  pullSecrets: []

# @section -- All pods and objects
# -- More labels for all objects and pods, such as a cost centre.
commonLabels: {}
# -- More annotations for all objects, and for the pods with Frontdesk's image.
commonAnnotations: {}
# -- More annotations for the pods with Frontdesk's image. Those of a role or of `jobs` are added.
podAnnotations: {}
# -- More environment variables of all roles, such as `HTTPS_PROXY`. A role's own variable replaces one of the same name.
extraEnv: []
# -- ConfigMaps and Secrets whose entries become environment variables of all roles.
extraEnvFrom: []
# -- More volumes of all roles.
extraVolumes: []
# -- Where these volumes are mounted.
extraVolumeMounts: []
# -- Node selector of all pods. That of a role or of `jobs` replaces it.
nodeSelector: {}
# -- Tolerations of all pods. Those of a role or of `jobs` replace them.
tolerations: []
# -- Affinity of all pods. That of a role replaces it.
affinity: {}

serviceAccount:
  # -- Create a service account for the pods. It has no permissions, and its token is not mounted.
  create: true
  # -- Name of the service account. With `create: false`, name an existing one. Empty: the release's name, or `default` with `create: false`.
  name: ""
  # -- Annotations of the service account, such as an identity at your cloud provider.
  annotations: {}

# On OpenShift, set all three to `null`: the cluster then chooses the IDs.
runAs:
  # -- User ID of the processes. It must not be 0 (root).
  user: 65532
  # -- Group ID of the processes.
  group: 65532
  # -- Group ID that owns the volumes.
  fsGroup: 65532

# -- `false` gives each pod a user namespace of its own. Kubernetes supports this by default from version 1.33 on.
hostUsers: true

jobs:
  # -- Priority class of the pods that run only once: hooks and `helm test`. Empty: hooks have that of the voters.
  priorityClassName: ""
  # -- Node selector of these pods.
  nodeSelector: {}
  # -- Tolerations of these pods.
  tolerations: []
  # -- More labels of these pods, such as one that keeps the proxy of a service mesh out.
  podLabels: {}
  # -- More annotations of these pods.
  podAnnotations: {}

hooks:
  # -- Let the new image check the new settings before an install or upgrade changes anything.
  checkSettings: true
  # -- Turn a new data format on after the rollout, which rules out a rollback to an older format. With `false`, run `frontdesk ctl format activate` when you trust the version.
  activateFormat: false
  # -- Requests and limits of CPU and memory of each hook.
  resources:
    requests: { cpu: 10m, memory: 32Mi }
    limits: { memory: 128Mi }

# How an upgrade replaces the pods of each role. Voters are always replaced one by one.
rollout:
  # -- Extra pods of each role, as a number or a percentage. With 0, an upgrade needs no free room; then set `rollout.maxUnavailable` to 1.
  maxSurge: 1
  # -- Pods of each role that may be missing meanwhile.
  maxUnavailable: 0
  # -- Seconds that a new pod must be ready before the next one is replaced.
  minReadySeconds: 10
  # -- Seconds without progress after which a rollout counts as failed.
  progressDeadlineSeconds: 900

probes:
  # -- Times of the startup probe. A voter may need minutes to load a snapshot.
  startup: { periodSeconds: 2, timeoutSeconds: 3, failureThreshold: 300 }
  # -- Times of the readiness probe. A `presence` pod is ready only while it is a voter and has a leader.
  readiness: { periodSeconds: 2, timeoutSeconds: 3, failureThreshold: 7 }
  # -- Times of the liveness probe. It does not depend on other processes.
  liveness: { periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 }

# -- More Kubernetes objects to install with the release. A map is installed as it is, also with the templates of other tools. A string is a Helm template.
extraObjects: []

# @section -- Network and logs
# -- DNS domain of the Kubernetes cluster. Do not change it after the first install: the addresses of the voters contain it.
clusterDomain: cluster.local
# -- Address family of the pods: `IPv4`, or `IPv6` if the cluster has only IPv6.
ipFamily: IPv4

ports:
  # -- Port of the gateways for clients: HTTP, WebSocket and gRPC.
  clients: 8080
  # -- Port for connections between Frontdesk's processes: gRPC with mutual TLS.
  peers: 7100
  # -- Port for health checks and metrics: HTTP without TLS.
  health: 9090

log:
  # -- Log level, also for single parts: `warn,frontdesk_gateway=debug`.
  level: info,openraft=error
  # -- `json` or `text`.
  format: json

# @section -- PostgreSQL and Redis
postgres:
  # -- The server's `max_connections`. The chart rejects values whose pods could open more. Three nodes need 72, and the shape `roles` needs 138.
  maxConnections: 100
  # -- Address and login: `postgresql://USER:PASSWORD@HOST:PORT/DATABASE?sslmode=verify-full`. Several hosts, separated by commas, are tried until one accepts writes. The chart stores the address in a secret.
  url: ""
  existingSecret:
    # -- Instead of `postgres.url`: name of a secret that contains this address.
    name: ""
    # -- Key of the address in this secret.
    key: url
    # -- Key of a second address in this secret, which gives the roles `desk` and `courier` a database of their own. Set it before the first installation.
    deskKey: ""
  passwordSecret:
    # -- Secret with the password, if the address has none. Frontdesk reads a changed password without a restart.
    name: ""
    # -- Key of the password in this secret.
    key: password
    # -- Key of the password for the second address, `postgres.existingSecret.deskKey`.
    deskKey: ""
  tlsSecret:
    # -- Secret with the authority that signed the server's certificate (`ca.crt`), if it is not a public one. The address must contain `sslmode=verify-full`.
    name: ""
    # -- `true` if the server asks for a client certificate. The same secret must contain it (`tls.crt`, `tls.key`).
    clientCertificate: false

redis:
  # -- Host name or IP address of the server. It must run Redis 7 or later.
  host: ""
  # -- Port of the server, and of cluster nodes that are listed without a port.
  port: 6379
  # -- Instead of `redis.host`: addresses of Redis Sentinels, each as `HOST` or `HOST:PORT`.
  sentinels: []
  # -- Name under which the Sentinels monitor the server.
  sentinelMaster: mymaster
  # -- Instead of `redis.host`: some nodes of a Redis Cluster, each as `HOST` or `HOST:PORT`.
  cluster: []
  # -- Use TLS, also to the Sentinels.
  tls: false
  existingSecret:
    # -- Secret with the password. Empty: no password. To use another user than the default one, set `settings.redis.username`.
    name: ""
    # -- Key of the password in this secret.
    key: password
    # -- Key of the Sentinels' password in this secret, if they ask for one.
    sentinelKey: ""
  tlsSecret:
    # -- Secret with the authority that signed the servers' certificates (`ca.crt`), if it is not a public one. `redis.tls` must be `true`.
    name: ""
    # -- `true` if the servers ask for a client certificate. The same secret must contain it (`tls.crt`, `tls.key`).
    clientCertificate: false

# @section -- First site, keys, OpenID, email and files
setup:
  # -- Id of a site that the first start creates, such as `shop`. Empty: you create the site with the set-up link.
  site: ""
  existingSecret:
    # -- With `setup.site`: secret with the first administrator. Without it: secret with the token of the set-up link. Empty: the chart generates a token.
    name: ""
    # -- Key of the token, which has 24 characters or more.
    key: token
    # -- Key of the administrator's email address.
    emailKey: email
    # -- Key of the administrator's password.
    passwordKey: password
    # -- Key of the site's document. Empty: the site starts with the defaults.
    documentKey: ""

encryption:
  existingSecret:
    # -- Secret with the text that encrypts secrets in the database: 32 characters or more. Empty: the chart generates one, and keeps it after an uninstall.
    name: ""
    # -- Key of the text in this secret.
    key: secret

tokenKeys:
  existingSecret:
    # -- Secret with the keys that sign the tokens of visitors and agents. Empty: the chart generates one, and keeps it after an uninstall.
    name: ""
    # -- Key in this secret. Its content is a list such as `[{kid="2026-11",secret="…"}]`, where `secret` is the base64 form of 32 bytes or more. Gateways sign with the first key and accept all. They use a changed list after one or two minutes.
    key: keys

# Secrets for the sign-in with OpenID. The other settings are in `settings.gateway.oidc`.
oidc:
  existingSecret:
    # -- Secret with Frontdesk's client secret at the OpenID provider. The other settings of the provider are in `settings.gateway.oidc`.
    name: ""
    # -- Key of the client secret in this secret.
    key: client-secret
  caSecret:
    # -- Secret with the authority that signed the provider's certificate (`ca.crt`), if it is not a public one.
    name: ""

# Mail servers. The other settings are in `settings.courier`.
email:
  existingSecret:
    # -- Secret with the URLs of the mail servers. Empty: Frontdesk sends and reads no email.
    name: ""
    # -- Key of the SMTP server's URL in this secret. Empty: Frontdesk sends no email.
    smtpKey: smtp-url
    # -- Key of the IMAP mailbox's URL in this secret. Empty: Frontdesk reads no mailbox.
    imapKey: ""

# The operator's API, with which a platform creates a site for each of its sellers.
operatorKey:
  # -- Name and key of a secret with the first operator's key. Without a name, the API is off.
  existingSecret: { name: "", key: key }

# The TURN server for calls. Its public addresses are in `settings.desk.relay.urls`.
relay:
  # -- Name and key of the secret that Frontdesk shares with the relay.
  existingSecret: { name: "", key: secret }
  # -- Run coturn behind a load balancer, on port 3478 for UDP and TCP.
  enabled: false
  # -- Image of coturn.
  image: coturn/coturn:4.18.0
  # -- Annotations of the load balancer's Service.
  serviceAnnotations: {}
  # -- Requests and limits of CPU and memory.
  resources:
    requests: { cpu: 100m, memory: 64Mi }
    limits: { memory: 512Mi }

# Secrets for files in a bucket. The other settings are in `settings.attachments.s3`.
attachments:
  s3:
    existingSecret:
      # -- Secret with the credentials for the bucket, in the format of the AWS tools (`aws_access_key_id = …`, `aws_secret_access_key = …`). Empty: the pods use the identity that their environment gives them (IRSA, EKS Pod Identity or the node's role).
      name: ""
      # -- Key of the credentials in this secret.
      key: credentials
    caSecret:
      # -- Secret with the authority that signed the store's certificate (`ca.crt`), if it is not a public one.
      name: ""

# @section -- Certificates between processes
internalTls:
  # -- Where the certificates for connections between processes come from: `generated` (by the chart, valid for ten years), `certManager`, `existingSecret` or `none`. **With `none`, everybody who reaches the port `ports.peers` has full access.**
  mode: generated
  # -- For the mode `existingSecret`: secret with `tls.crt`, `tls.key` and `ca.crt`, for the name `frontdesk.internal`.
  existingSecret: ""
  certManager:
    # -- Issuer of cert-manager. Empty (recommended): the chart creates an authority for this release alone. The processes accept every certificate that the authority has signed.
    issuerRef: {}
    # -- How long a certificate is valid.
    duration: 2160h
    # -- A certificate is renewed this long before it expires.
    renewBefore: 720h

# @section -- Settings of Frontdesk
# Sections of Frontdesk's settings file. The handbook explains their keys. The chart itself sets
# addresses, the limit of connections, and how gateways stop.
settings:
  # -- `[telemetry]`: `traces` with `endpoint`, `sample_ratio`, `accept_traceparent` and `queue_spans`.
  telemetry: {}
  # -- `[cluster]`: `drain_seconds`, `node_ttl_seconds`.
  cluster: {}
  # -- `[postgres]`: numbers of connections and timeouts.
  postgres: {}
  # -- `[redis]`: user names, channel prefix and timeouts.
  redis: {}
  # -- `[attachments]`: `s3` with `bucket`, `region`, `endpoint`, `prefix`, `path_style` and `allow_http`.
  attachments: {}
  # -- `[gateway]`: limits for clients, and `oidc` for the sign-in with OpenID.
  gateway: {}
  # -- `[sessions]`: request queues, memory and snapshots.
  sessions: {}
  # -- `[queueing]`: `site_groups`, `reconcile_secs`.
  queueing: {}
  # -- `[routing]`: `reconcile_secs`.
  routing: {}
  # -- `[desk]`: limits for sign-ins, the cost of a password hash, `relay` with `urls`, `virus_scanner` as `HOST:PORT`, and `erasure_log` with `s3` or `folder`. Without `erasure_log`, the bucket for files keeps the ids of erasures.
  desk: {}
  # -- `[courier]`: `public_url` for links and channels (by default the first host of `routes`), the networks that webhooks and models may be in, `check_secs`.
  courier: {}
  # -- `[assistant]`: `model_folder`, a folder of `assistant.extraVolumeMounts` with an embedding model. Without it, each pod downloads the default model when a site turns it on.
  assistant: {}

# @section -- Processes
# The one pod of the shape `single`.
single:
  storage:
    # -- Size of the volume, which holds the databases, uploaded files and, by default, seven backups.
    size: 10Gi
    # -- Storage class of the volume. Empty: the cluster's default. SQLite needs block storage or a local disk, not NFS.
    className: ""
  # -- `[backup]` of the settings: `enabled`, `interval_hours`, `keep`, `before_upgrade`, and `folder` or `s3`.
  backup: {}
  # -- Seconds that the process has to stop before Kubernetes kills it.
  gracePeriodSeconds: 30
  # -- Requests and limits of CPU and memory. The built-in embedding model adds about 330Mi.
  resources:
    requests: { cpu: 250m, memory: 256Mi }
    limits: { memory: 1Gi }
  # -- Disruption budget: `minAvailable` or `maxUnavailable`. Empty: none, because it would block the drain of the pod's host.
  podDisruptionBudget: {}
  # -- Priority class of the pod.
  priorityClassName: ""
  # -- Node selector of the pod.
  nodeSelector: {}
  # -- Tolerations of the pod.
  tolerations: []
  # -- Affinity of the pod.
  affinity: {}
  # -- Annotations of the StatefulSet.
  annotations: {}
  # -- More labels of the pod.
  podLabels: {}
  # -- More annotations of the pod.
  podAnnotations: {}
  # -- More environment variables.
  extraEnv: []
  # -- ConfigMaps and Secrets whose entries become environment variables.
  extraEnvFrom: []
  # -- More volumes.
  extraVolumes: []
  # -- Where these volumes are mounted.
  extraVolumeMounts: []
  # -- More init containers. With `restartPolicy: Always`, they keep running beside the process.
  extraInitContainers: []
  # -- More containers in the pod.
  extraContainers: []

# The pods of the shape `nodes`. They are the `presence` pods, so their other values are in that section.
nodes:
  # -- Requests and limits of CPU and memory. The built-in embedding model adds about 330Mi to each.
  resources:
    requests: { cpu: 500m, memory: 512Mi }
    limits: { memory: 2Gi }

presence:
  # -- Number of voters: 1, 3 or 5. Change it only with `helm upgrade` or a full sync of Argo CD, because the hooks remove surplus voters first.
  replicas: 3
  # -- Number of voters at the first install. **Never change it afterwards.**
  initialVoters: 3
  # -- Let an upgrade pass although a voter is down. Kubernetes then replaces no voter, so delete the pods that need the new values. Set it back when all voters are ready.
  repair: false
  storage:
    # -- Size of each voter's volume, which holds the Raft log and its snapshots.
    size: 2Gi
    # -- Storage class of these volumes. Empty: the cluster's default. The storage must keep confirmed writes through a power failure.
    className: ""
    # -- Access mode of these volumes: `ReadWriteOncePod` or `ReadWriteOnce`.
    accessMode: ReadWriteOncePod
  priorityClass:
    # -- Create a priority class for the voters, unless `presence.priorityClassName` names one. It is an object outside the namespace.
    create: true
    # -- Its priority, which must be above that of the other roles. On a full node, a voter displaces any pod with a lower one. Kubernetes rejects a later change.
    value: 1000
  scaleGuard:
    # -- Let the API server reject changes of the number of voters that do not come from Helm (such as `kubectl scale`), every change of `initialVoters`, and every step of a rollout that would cost the quorum. This creates admission policies, which are objects outside the namespace.
    enabled: true
  voterHooks:
    # -- Run a hook before and after each upgrade or rollback. The first removes surplus voters, the second waits for new ones.
    enabled: true
    # -- Seconds that each of these hooks may take. Helm waits no longer than its own `--timeout`, which is 5 minutes by default.
    deadlineSeconds: 240
  # -- Seconds that a voter has to stop before Kubernetes kills it.
  gracePeriodSeconds: 30
  # -- Requests and limits of CPU and memory.
  resources:
    requests: { cpu: 100m, memory: 128Mi }
    limits: { memory: 512Mi }
  # -- Disruption budget: `minAvailable` or `maxUnavailable`, or `enabled: false`. Empty: as many voters may be away as leave a majority.
  podDisruptionBudget: {}
  spread:
    # -- Spread the pods evenly over zones: if possible (`ScheduleAnyway`), or strictly (`DoNotSchedule`).
    zones: ScheduleAnyway
    # -- Spread the voters over hosts. With `DoNotSchedule`, each voter needs a host of its own, so that one failed host stops only one voter.
    hosts: DoNotSchedule
  # -- Priority class of the pods.
  priorityClassName: ""
  # -- Node selector of the pods.
  nodeSelector: {}
  # -- Tolerations of the pods.
  tolerations: []
  # -- Affinity of the pods.
  affinity: {}
  # -- Annotations of the Deployment or StatefulSet.
  annotations: {}
  # -- More labels of the pods.
  podLabels: {}
  # -- More annotations of the pods.
  podAnnotations: {}
  # -- More environment variables.
  extraEnv: []
  # -- ConfigMaps and Secrets whose entries become environment variables.
  extraEnvFrom: []
  # -- More volumes.
  extraVolumes: []
  # -- Where these volumes are mounted.
  extraVolumeMounts: []
  # -- More init containers. With `restartPolicy: Always`, they keep running beside the process.
  extraInitContainers: []
  # -- More containers in each pod.
  extraContainers: []

sessions:
  # -- Number of `sessions` processes. They store and order the messages of conversations.
  replicas: 2
  # -- Seconds that a process has to stop before Kubernetes kills it. It first hands its shards over to other processes.
  gracePeriodSeconds: 45
  # -- Requests and limits of CPU and memory. A conversation in memory takes about 3 KiB, full request queues take 100 MiB.
  resources:
    requests: { cpu: 250m, memory: 256Mi }
    limits: { memory: 1Gi }
  autoscaling:
    # -- `cpu` adjusts the number of pods to their CPU usage, instead of `replicas`. `none` does not.
    kind: none
    # -- Lowest number of pods.
    minReplicas: 2
    # -- Highest number of pods.
    maxReplicas: 4
    # -- Average CPU usage to aim for, in percent of the request.
    targetCpuPercent: 80
  # -- Disruption budget: `minAvailable` or `maxUnavailable`, or `enabled: false`. Empty: one of several pods may be away.
  podDisruptionBudget: {}
  spread:
    # -- Spread the pods evenly over zones: if possible (`ScheduleAnyway`), or strictly (`DoNotSchedule`).
    zones: ScheduleAnyway
    # -- Spread the pods evenly over hosts: if possible (`ScheduleAnyway`), or strictly (`DoNotSchedule`).
    hosts: ScheduleAnyway
  # -- Priority class of the pods.
  priorityClassName: ""
  # -- Node selector of the pods.
  nodeSelector: {}
  # -- Tolerations of the pods.
  tolerations: []
  # -- Affinity of the pods.
  affinity: {}
  # -- Annotations of the Deployment or StatefulSet.
  annotations: {}
  # -- More labels of the pods.
  podLabels: {}
  # -- More annotations of the pods.
  podAnnotations: {}
  # -- More environment variables.
  extraEnv: []
  # -- ConfigMaps and Secrets whose entries become environment variables.
  extraEnvFrom: []
  # -- More volumes.
  extraVolumes: []
  # -- Where these volumes are mounted.
  extraVolumeMounts: []
  # -- More init containers. With `restartPolicy: Always`, they keep running beside the process.
  extraInitContainers: []
  # -- More containers in each pod.
  extraContainers: []

queueing:
  # -- Number of `queueing` processes. They keep the queues of waiting visitors.
  replicas: 2
  # -- Seconds that a process has to stop before Kubernetes kills it. It first hands its shards over to other processes.
  gracePeriodSeconds: 45
  # -- Requests and limits of CPU and memory.
  resources:
    requests: { cpu: 100m, memory: 128Mi }
    limits: { memory: 512Mi }
  autoscaling:
    # -- `cpu` adjusts the number of pods to their CPU usage, instead of `replicas`. `none` does not.
    kind: none
    # -- Lowest number of pods.
    minReplicas: 2
    # -- Highest number of pods.
    maxReplicas: 4
    # -- Average CPU usage to aim for, in percent of the request.
    targetCpuPercent: 80
  # -- Disruption budget: `minAvailable` or `maxUnavailable`, or `enabled: false`. Empty: one of several pods may be away.
  podDisruptionBudget: {}
  spread:
    # -- Spread the pods evenly over zones: if possible (`ScheduleAnyway`), or strictly (`DoNotSchedule`).
    zones: ScheduleAnyway
    # -- Spread the pods evenly over hosts: if possible (`ScheduleAnyway`), or strictly (`DoNotSchedule`).
    hosts: ScheduleAnyway
  # -- Priority class of the pods.
  priorityClassName: ""
  # -- Node selector of the pods.
  nodeSelector: {}
  # -- Tolerations of the pods.
  tolerations: []
  # -- Affinity of the pods.
  affinity: {}
  # -- Annotations of the Deployment or StatefulSet.
  annotations: {}
  # -- More labels of the pods.
  podLabels: {}
  # -- More annotations of the pods.
  podAnnotations: {}
  # -- More environment variables.
  extraEnv: []
  # -- ConfigMaps and Secrets whose entries become environment variables.
  extraEnvFrom: []
  # -- More volumes.
  extraVolumes: []
  # -- Where these volumes are mounted.
  extraVolumeMounts: []
  # -- More init containers. With `restartPolicy: Always`, they keep running beside the process.
  extraInitContainers: []
  # -- More containers in each pod.
  extraContainers: []

routing:
  # -- Number of `routing` processes. They offer waiting conversations to agents.
  replicas: 2
  # -- Seconds that a process has to stop before Kubernetes kills it. It first hands its shards over to other processes.
  gracePeriodSeconds: 45
  # -- Requests and limits of CPU and memory.
  resources:
    requests: { cpu: 100m, memory: 128Mi }
    limits: { memory: 512Mi }
  autoscaling:
    # -- `cpu` adjusts the number of pods to their CPU usage, instead of `replicas`. `none` does not.
    kind: none
    # -- Lowest number of pods.
    minReplicas: 2
    # -- Highest number of pods.
    maxReplicas: 4
    # -- Average CPU usage to aim for, in percent of the request.
    targetCpuPercent: 80
  # -- Disruption budget: `minAvailable` or `maxUnavailable`, or `enabled: false`. Empty: one of several pods may be away.
  podDisruptionBudget: {}
  spread:
    # -- Spread the pods evenly over zones: if possible (`ScheduleAnyway`), or strictly (`DoNotSchedule`).
    zones: ScheduleAnyway
    # -- Spread the pods evenly over hosts: if possible (`ScheduleAnyway`), or strictly (`DoNotSchedule`).
    hosts: ScheduleAnyway
  # -- Priority class of the pods.
  priorityClassName: ""
  # -- Node selector of the pods.
  nodeSelector: {}
  # -- Tolerations of the pods.
  tolerations: []
  # -- Affinity of the pods.
  affinity: {}
  # -- Annotations of the Deployment or StatefulSet.
  annotations: {}
  # -- More labels of the pods.
  podLabels: {}
  # -- More annotations of the pods.
  podAnnotations: {}
  # -- More environment variables.
  extraEnv: []
  # -- ConfigMaps and Secrets whose entries become environment variables.
  extraEnvFrom: []
  # -- More volumes.
  extraVolumes: []
  # -- Where these volumes are mounted.
  extraVolumeMounts: []
  # -- More init containers. With `restartPolicy: Always`, they keep running beside the process.
  extraInitContainers: []
  # -- More containers in each pod.
  extraContainers: []

desk:
  # -- Number of `desk` processes. They keep configuration, accounts and the audit log, and check passwords. Each check takes a processor core for 20 ms, and 19 MiB of memory.
  replicas: 2
  # -- Seconds that a process has to stop before Kubernetes kills it.
  gracePeriodSeconds: 30
  # -- Requests and limits of CPU and memory.
  resources:
    requests: { cpu: 100m, memory: 128Mi }
    limits: { memory: 512Mi }
  autoscaling:
    # -- `cpu` adjusts the number of pods to their CPU usage, instead of `replicas`. `none` does not.
    kind: none
    # -- Lowest number of pods.
    minReplicas: 2
    # -- Highest number of pods.
    maxReplicas: 4
    # -- Average CPU usage to aim for, in percent of the request.
    targetCpuPercent: 80
  # -- Disruption budget: `minAvailable` or `maxUnavailable`, or `enabled: false`. Empty: one of several pods may be away.
  podDisruptionBudget: {}
  spread:
    # -- Spread the pods evenly over zones: if possible (`ScheduleAnyway`), or strictly (`DoNotSchedule`).
    zones: ScheduleAnyway
    # -- Spread the pods evenly over hosts: if possible (`ScheduleAnyway`), or strictly (`DoNotSchedule`).
    hosts: ScheduleAnyway
  # -- Priority class of the pods.
  priorityClassName: ""
  # -- Node selector of the pods.
  nodeSelector: {}
  # -- Tolerations of the pods.
  tolerations: []
  # -- Affinity of the pods.
  affinity: {}
  # -- Annotations of the Deployment or StatefulSet.
  annotations: {}
  # -- More labels of the pods.
  podLabels: {}
  # -- More annotations of the pods.
  podAnnotations: {}
  # -- More environment variables.
  extraEnv: []
  # -- ConfigMaps and Secrets whose entries become environment variables.
  extraEnvFrom: []
  # -- More volumes.
  extraVolumes: []
  # -- Where these volumes are mounted.
  extraVolumeMounts: []
  # -- More init containers. With `restartPolicy: Always`, they keep running beside the process.
  extraInitContainers: []
  # -- More containers in each pod.
  extraContainers: []

courier:
  # -- Number of `courier` processes. They send email and webhooks, read email, and keep the search index. They share a site's lists, search and webhooks, but one process sends its email.
  replicas: 2
  # -- Seconds that a process has to stop before Kubernetes kills it.
  gracePeriodSeconds: 45
  # -- Requests and limits of CPU and memory.
  resources:
    requests: { cpu: 100m, memory: 128Mi }
    limits: { memory: 1Gi }
  autoscaling:
    # -- `cpu` adjusts the number of pods to their CPU usage, instead of `replicas`. `none` does not.
    kind: none
    # -- Lowest number of pods.
    minReplicas: 2
    # -- Highest number of pods.
    maxReplicas: 4
    # -- Average CPU usage to aim for, in percent of the request.
    targetCpuPercent: 80
  # -- Disruption budget: `minAvailable` or `maxUnavailable`, or `enabled: false`. Empty: one of several pods may be away.
  podDisruptionBudget: {}
  spread:
    # -- Spread the pods evenly over zones: if possible (`ScheduleAnyway`), or strictly (`DoNotSchedule`).
    zones: ScheduleAnyway
    # -- Spread the pods evenly over hosts: if possible (`ScheduleAnyway`), or strictly (`DoNotSchedule`).
    hosts: ScheduleAnyway
  # -- Priority class of the pods.
  priorityClassName: ""
  # -- Node selector of the pods.
  nodeSelector: {}
  # -- Tolerations of the pods.
  tolerations: []
  # -- Affinity of the pods.
  affinity: {}
  # -- Annotations of the Deployment or StatefulSet.
  annotations: {}
  # -- More labels of the pods.
  podLabels: {}
  # -- More annotations of the pods.
  podAnnotations: {}
  # -- More environment variables.
  extraEnv: []
  # -- ConfigMaps and Secrets whose entries become environment variables.
  extraEnvFrom: []
  # -- More volumes.
  extraVolumes: []
  # -- Where these volumes are mounted.
  extraVolumeMounts: []
  # -- More init containers. With `restartPolicy: Always`, they keep running beside the process.
  extraInitContainers: []
  # -- More containers in each pod.
  extraContainers: []

assistant:
  # -- `false` switches the assistant off in every shape: the team gets all questions, and agents get no suggestions.
  enabled: true
  # -- Number of `assistant` processes. They match questions with articles, and call models. The built-in embedding model adds about 330Mi to each.
  replicas: 2
  # -- Seconds that a process has to stop before Kubernetes kills it.
  gracePeriodSeconds: 30
  # -- Requests and limits of CPU and memory.
  resources:
    requests: { cpu: 100m, memory: 128Mi }
    limits: { memory: 1Gi }
  autoscaling:
    # -- `cpu` adjusts the number of pods to their CPU usage, instead of `replicas`. `none` does not.
    kind: none
    # -- Lowest number of pods.
    minReplicas: 2
    # -- Highest number of pods.
    maxReplicas: 4
    # -- Average CPU usage to aim for, in percent of the request.
    targetCpuPercent: 80
  # -- Disruption budget: `minAvailable` or `maxUnavailable`, or `enabled: false`. Empty: one of several pods may be away.
  podDisruptionBudget: {}
  spread:
    # -- Spread the pods evenly over zones: if possible (`ScheduleAnyway`), or strictly (`DoNotSchedule`).
    zones: ScheduleAnyway
    # -- Spread the pods evenly over hosts: if possible (`ScheduleAnyway`), or strictly (`DoNotSchedule`).
    hosts: ScheduleAnyway
  # -- Priority class of the pods.
  priorityClassName: ""
  # -- Node selector of the pods.
  nodeSelector: {}
  # -- Tolerations of the pods.
  tolerations: []
  # -- Affinity of the pods.
  affinity: {}
  # -- Annotations of the Deployment or StatefulSet.
  annotations: {}
  # -- More labels of the pods.
  podLabels: {}
  # -- More annotations of the pods.
  podAnnotations: {}
  # -- More environment variables.
  extraEnv: []
  # -- ConfigMaps and Secrets whose entries become environment variables.
  extraEnvFrom: []
  # -- More volumes.
  extraVolumes: []
  # -- Where these volumes are mounted.
  extraVolumeMounts: []
  # -- More init containers. With `restartPolicy: Always`, they keep running beside the process.
  extraInitContainers: []
  # -- More containers in each pod.
  extraContainers: []

# @section -- Gateways
gateway:
  # -- Number of gateways. They accept the connections of browsers and apps. With autoscaling, this number is ignored.
  replicas: 2
  # -- Highest number of connections of one gateway. Further clients are asked to come back later.
  connectionsPerPod: 10000
  # -- Addresses of the proxies in front of the gateways, such as `[10.20.0.0/16]`. The gateways accept `X-Forwarded-For` only from these. The chart's routes need this value, because otherwise all clients would share the proxy's rate limits.
  trustedProxies: []
  # How a gateway stops. The steps follow each other in this order.
  drain:
    # -- Seconds that a stopping gateway still accepts clients, so that load balancers notice the stop.
    preStopSeconds: 15
    # -- How many clients the gateway then asks each second to reconnect to another gateway.
    clientsPerSecond: 500
    # -- Seconds that the gateway then waits for these clients to leave. After that, it disconnects those who are still there.
    stragglerSeconds: 10
    # -- Seconds that the gateway then waits for the last connections to close.
    stopGraceSeconds: 10
    # -- Seconds after which Kubernetes kills the gateway. All of these steps must fit into this time.
    gracePeriodSeconds: 75
  tls:
    # -- Let the gateways themselves use TLS for clients. Usually the proxy in front of them does.
    enabled: false
    # -- Secret with the certificate (`tls.crt`, `tls.key`).
    existingSecret: ""
    certManager:
      # -- Instead of a secret: issuer of cert-manager that signs a certificate.
      issuerRef: {}
      # -- Names in this certificate, such as `[chat.example.com]`.
      dnsNames: []
  service:
    # -- Type of the gateways' two services: `ClusterIP`, `NodePort` or `LoadBalancer`. Only the first gets a load balancer, which also serves gRPC.
    type: ClusterIP
    # -- Port of the service for HTTP and WebSocket.
    port: 80
    # -- Port of the service for gRPC.
    grpcPort: 80
    # -- Protocol between proxy and gateway for HTTP and WebSocket. With `gateway.tls.enabled`, it is always `https`.
    appProtocol: kubernetes.io/ws
    # -- Protocol between proxy and gateway for gRPC. With `gateway.tls.enabled`, it is always `https`.
    grpcAppProtocol: kubernetes.io/h2c
    # -- `SingleStack`, `PreferDualStack` or `RequireDualStack`. Empty: the cluster's default.
    ipFamilyPolicy: ""
    # -- Class of the load balancer.
    loadBalancerClass: ""
    # -- Networks from which the load balancer accepts clients. Empty: all.
    loadBalancerSourceRanges: []
    # -- `Local` keeps the clients' addresses, which the rate limits need. Empty: `Local`, or `Cluster` with `gateway.trustedProxies`.
    externalTrafficPolicy: ""
    # -- Annotations of the service for HTTP and WebSocket.
    annotations: {}
    # -- Annotations of the service for gRPC.
    grpcAnnotations: {}
  autoscaling:
    # -- Autoscaler that adjusts the number of gateways: `none`, `cpu` (by their CPU usage), or by their connections `hpa` (needs the custom metrics API) or `keda`.
    kind: none
    # -- Lowest number of gateways.
    minReplicas: 2
    # -- Highest number of gateways.
    maxReplicas: 20
    # -- With `cpu`: average CPU usage to aim for, in percent of the request.
    targetCpuPercent: 80
    # -- Average number of connections per gateway to aim for. Keep it below 70 % of `gateway.connectionsPerPod`: one site may use 80 %, and Kubernetes acts only a tenth above the target.
    targetConnections: 6000
    # -- A gateway is removed only after fewer gateways have been enough for this many seconds.
    scaleDownWindowSeconds: 900
    # -- Seconds between the removals of two gateways.
    scaleDownPeriodSeconds: 300
    keda:
      # -- Address of Prometheus, such as `http://prometheus-operated.monitoring:9090`.
      prometheusAddress: ""
      # -- `TriggerAuthentication` with the login at Prometheus: `{name: …}`.
      authenticationRef: {}
      # -- More metadata of KEDA's Prometheus trigger, such as `{authModes: bearer}`.
      triggerMetadata: {}
  # -- Requests and limits of CPU and memory. An idle connection takes about 3 KiB, one with a chat 6 KiB.
  resources:
    requests: { cpu: 250m, memory: 256Mi }
    limits: { memory: 1Gi }
  # -- Disruption budget: `minAvailable` or `maxUnavailable`, or `enabled: false`. Empty: one of several pods may be away.
  podDisruptionBudget: {}
  spread:
    # -- Spread the pods evenly over zones: if possible (`ScheduleAnyway`), or strictly (`DoNotSchedule`).
    zones: ScheduleAnyway
    # -- Spread the pods evenly over hosts: if possible (`ScheduleAnyway`), or strictly (`DoNotSchedule`).
    hosts: ScheduleAnyway
  # -- Priority class of the pods.
  priorityClassName: ""
  # -- Node selector of the pods.
  nodeSelector: {}
  # -- Tolerations of the pods.
  tolerations: []
  # -- Affinity of the pods.
  affinity: {}
  # -- Annotations of the Deployment or StatefulSet.
  annotations: {}
  # -- More labels of the pods.
  podLabels: {}
  # -- More annotations of the pods.
  podAnnotations: {}
  # -- More environment variables.
  extraEnv: []
  # -- ConfigMaps and Secrets whose entries become environment variables.
  extraEnvFrom: []
  # -- More volumes.
  extraVolumes: []
  # -- Where these volumes are mounted.
  extraVolumeMounts: []
  # -- More init containers. With `restartPolicy: Always`, they keep running beside the process.
  extraInitContainers: []
  # -- More containers in each pod.
  extraContainers: []

# @section -- Access for clients
# Clients never reach the health checks through these routes.
routes:
  # -- Serve a demo shop at `/demo/`, with the chat of your first site.
  demo: false
  gatewayApi:
    # -- Create an HTTPRoute for HTTP, WebSocket and gRPC.
    enabled: false
    # -- `Gateway` objects that the routes belong to: `[{name: …, namespace: …, sectionName: …}]`.
    parentRefs: []
    # -- Host names of the routes, such as `[chat.example.com]`.
    hostnames: []
    # -- Other host names for gRPC, which then gets a GRPCRoute of its own.
    grpcHostnames: []
    # -- Annotations of both routes.
    annotations: {}
    # -- How long a request may take. `0s` means no limit: a WebSocket connection is one long request.
    requestTimeout: 0s
    # -- `envoy-gateway` adds a policy without which Envoy Gateway ends gRPC streams after 15 s. Use `other` for all other controllers. `routes.gatewayApi.grpcHostnames` needs one of the two.
    controller: ""
    backendTls:
      # -- With `gateway.tls.enabled`, create a BackendTLSPolicy for each service, so that the proxy uses TLS, too. This needs Gateway API 1.4. With `false`, configure this in your controller yourself.
      enabled: true
      # -- Name that the proxy expects in the gateways' certificate. Empty: the first name without `*` in `gateway.tls.certManager.dnsNames`, `routes.gatewayApi.hostnames` and `routes.ingress.hosts`.
      hostname: ""
      # -- ConfigMap with the authority that signed this certificate (`ca.crt`). Empty: the proxy trusts the public authorities that it knows.
      caConfigMap: ""
  ingress:
    # -- Create two Ingresses, one for HTTP and one for gRPC. If your cluster supports the Gateway API, prefer `routes.gatewayApi`.
    enabled: false
    # -- Your ingress controller: `nginx`, `haproxy`, `traefik`, `alb` or `other`. The chart adds the annotations that it needs. Empty: the one that `routes.ingress.className` names.
    controller: ""
    # -- Ingress class.
    className: ""
    # -- Host names, such as `[chat.example.com]`.
    hosts: []
    # -- Certificates: `[{secretName: …, hosts: […]}]`.
    tls: []
    # -- More annotations. They override those of the chart.
    annotations: {}
    # -- Seconds after which the controller closes a silent connection. It must be at least twice the ping interval (`settings.gateway.ping_interval_seconds`, 25 by default).
    idleTimeoutSeconds: 3600

# @section -- Network policies
networkPolicy:
  # -- Create network policies that restrict who reaches which port of the pods.
  enabled: true
  # -- Sources from which clients may connect to the gateways, such as the namespace of your proxy. Empty: all.
  clientsFrom: []
  # -- Sources that may read metrics and health checks: Prometheus, and load balancers that check the pods themselves, such as an AWS ALB.
  metricsFrom:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring
  egress:
    # -- Also restrict the connections that the pods open: to DNS, to each other, to the ports of all addresses in these values, and to the ports below.
    enabled: true
    # -- Ports of DNS.
    dnsPorts: [53]
    # -- Ports of an outgoing proxy whose address is in a secret or in `extraEnvFrom`. The chart itself reads the port of a plain `HTTPS_PROXY` in `extraEnv`.
    proxyPorts: []
    # -- Ports of PostgreSQL. The chart cannot read an address in a secret, so list its port here.
    postgresPorts: [5432]
    # -- Ports of Redis servers that only the Sentinels or the cluster know.
    redisPorts: []
    # -- Ports of the OpenID provider, if `settings.gateway.oidc` names one.
    oidcPorts: [443]
    # -- Ports of the object store, if `settings.attachments.s3` names one. Add 80 if the pods get their identity from EKS Pod Identity or from their node.
    filesPorts: [443]
    # -- Ports of mail servers, of the receivers of webhooks, and of their proxy. Only couriers may connect to them.
    courierPorts: [443, 465, 587, 993]
    # -- Addresses that couriers may reach on these ports: `[{ipBlock: {cidr: …}}]`. Empty: any address.
    courierTargets: []
    # -- Ports of models, of the model hub, and of their proxy. Only assistants may connect to them.
    assistantPorts: [443]
    # -- Addresses that assistants may reach on these ports: `[{ipBlock: {cidr: …}}]`. Empty: any address.
    assistantTargets: []
    # -- Ports of the trace collector, if `settings.telemetry` names one.
    tracePorts: [4317]
    # -- Addresses of PostgreSQL and Redis: `[{ipBlock: {cidr: …}}]`. Empty: any address with these ports.
    enginesAt: []

# @section -- Monitoring
monitoring:
  adminToken:
    existingSecret:
      # -- Secret with the admin token, which gives access to debug pages and log levels on the port `ports.health`. The token has 16 characters or more. Empty: nobody has access.
      name: ""
      # -- Key of the token in this secret.
      key: token
  serviceMonitor:
    # -- Create a ServiceMonitor, with which the Prometheus operator collects the metrics.
    enabled: false
    # -- Labels by which the Prometheus operator finds the ServiceMonitor.
    labels: {}
    # -- Time between two collections.
    interval: 30s
    # -- How long a collection may take.
    scrapeTimeout: 10s
    # -- Prometheus rules that change or drop metrics.
    metricRelabelings: []
  rules:
    # -- Create recording rules and alerts for the Prometheus operator.
    enabled: false
    # -- Labels by which the Prometheus operator finds the rules.
    labels: {}
    # -- Names of alerts that you do not want, such as `[FrontdeskWaitsLong]`.
    disabled: []
    objectives:
      # -- Percentage of messages that must be acknowledged within a second, over 30 days.
      messages: 99.9
      # -- Percentage of waiting chats that must be offered promptly while a suitable agent is free.
      offers: 99.5
      # -- Percentage of API calls that must succeed.
      api: 99.9
    # -- `FrontdeskCertificateExpires` fires this many hours before a certificate expires. Keep it below the time at which you renew.
    certificateHours: 168
    # -- More labels of each alert, such as a team.
    alertLabels: {}
    # -- Address where you have published the folder `services/docs/operate/runbook`, followed by `/`. Each alert then links to its section (`runbook_url`).
    runbookBase: ""
  dashboards:
    # -- Create four Grafana dashboards, as ConfigMaps.
    enabled: false
    # -- Labels by which Grafana's sidecar finds the dashboards.
    labels:
      grafana_dashboard: "1"
    # -- Annotations of these ConfigMaps, such as Grafana's folder.
    annotations: {}

# @section -- Trials and tests
devEngines:
  # -- Install a PostgreSQL and a Redis **for trials only**. They have no password, and their data is lost when their pod stops. Only pods of this release can reach them.
  enabled: false
  # -- Image of PostgreSQL.
  postgresImage: postgres:16
  # -- Image of Redis.
  redisImage: redis:7

tests:
  # -- Create the pod for `helm test`. It chats through all gateways, over WebSocket and gRPC, and checks that every message arrives. The shape `single` has none.
  enabled: true
  tls:
    # -- With `gateway.tls.enabled`: name that `helm test` expects in the gateways' certificate. Empty: as in `routes.gatewayApi.backendTls.hostname`.
    name: ""
    # -- ConfigMap with the authority that signed this certificate (`ca.crt`). Empty: `routes.gatewayApi.backendTls.caConfigMap`. If that is empty, too, the tests trust public authorities and the `ca.crt` in the certificate's secret.
    caConfigMap: ""
  # -- Requests and limits of CPU and memory.
  resources:
    requests: { cpu: 100m, memory: 64Mi }
    limits: { memory: 256Mi }
