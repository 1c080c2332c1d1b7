# deploy/docs/kubernetes.md is the guide.

# For a parent chart's `condition: troupe.enabled`. Of the parent's `global` values, only imagePullSecrets is read.
enabled: true

# These four cannot change after the installation.
datacenter: dc1
domain: consul
nameOverride: ""  # replaces "troupe" in names and selectors. Two copies in one parent chart need different ones.
fullnameOverride: ""  # the start of every object's name. Default: RELEASE-troupe, or RELEASE if that contains "troupe".

commonLabels: {}  # for all objects and pods

# true: pods have no runAsUser, runAsGroup or fsGroup, and the cluster must assign a user and an fsGroup, as OpenShift does.
# Choose it at the installation, since the files on the volumes belong to the user.
clusterAssignsUID: false

clusterDomain: cluster.local
logLevel: info

image:
  repository: troupe
  tag: ""  # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []  # names
imagePullSecrets: []  # more of them, as names or as { name: NAME }

# Choose these at the installation. An upgrade that changes them is refused.
tls:
  enabled: true
  # An upgrade renews the agents' certificates once half of this has passed. The CA lasts 10 years.
  certificateDays: 1825
  # More DNS names and IP addresses for the servers' certificate, such as a load balancer's.
  extraNames: []
  extraIPs: []
gossipEncryption:
  enabled: true
acls:
  enabled: true

# The Secrets of a release called troupe, their readers and their keys:
#   troupe-ca          Helm                  ca.crt, ca.key
#   troupe-server      servers               ca.crt, tls.crt, tls.key, gossip-key, and NAME-token for management, recovery, client, dns
#                                            and metrics; with federation also for replication, and with syncCatalog for sync
#   troupe-client      clients               ca.crt, tls.crt, tls.key, gossip-key, client-token, dns-token
#   troupe-metrics     Prometheus            ca.crt, metrics-token
#   troupe-sync        the catalog sync      ca.crt, sync-token
#   troupe-federation  Helm, in a secondary  ca.crt, ca.key, gossip-key, replication-token
#
# Each server's `setup` container creates the ACL tokens whenever they are missing, and a policy troupe-NAME for each unless it exists.
# So to revoke the client, dns, metrics or sync token, replace it: remove its key from troupe-server, run `helm upgrade`, and delete
# the old token once the pods have the new one.
# To replace the gossip key, rotate it with `troupe keyring`, and write the new one to troupe-server and troupe-client before you
# remove the old one.
secrets:
  # false: you provide troupe-server, troupe-client, troupe-metrics and troupe-sync. Tokens are UUIDs; for certificates, see
  # deploy/docs/tls.md. Required with `helm template` and Argo CD, which cannot read the existing Secrets.
  generate: true

server:
  # To add servers, raise this, then run `troupe operator autopilot set-config -min-quorum=N`.
  # To remove one, lower -min-quorum by one, then this. Delete its claim, and wait for `troupe operator raft list-peers` to drop it.
  # Going below three is refused.
  replicas: 3
  # Kubernetes refuses a change of these two. To grow a volume, edit its claim.
  storage:
    size: 10Gi
    className: ""  # default: the cluster's
  # required: one server per node. preferred: they may share one.
  antiAffinity: required
  service:
    type: ClusterIP
    annotations: {}
  serviceAccountAnnotations: {}  # such as eks.amazonaws.com/role-arn, for backups
  resources:
    requests: { cpu: 100m, memory: 256Mi }
  # Agent settings. They go into a ConfigMap, so give secrets as { file: PATH } or { env: NAME }.
  extraConfig: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  podLabels: {}  # cannot replace those of the selector
  podAnnotations: {}
  nodeSelector: {}
  affinity: {}  # in addition to antiAffinity
  tolerations: []
  topologySpreadConstraints: []
  priorityClassName: ""
  terminationGracePeriodSeconds: 30
  # Each key replaces that of the defaults: user and groups 65532, runAsNonRoot, and the runtime's seccomp profile.
  podSecurityContext: {}
  # The same for containers. By default they have a read-only root, no capabilities and no privilege escalation.
  securityContext: {}
  # The probes take initialDelaySeconds, periodSeconds, timeoutSeconds and failureThreshold.
  startupProbe: {}  # by default, 900 attempts 2 s apart for the agent to load its data and listen
  livenessProbe: {}  # by default, a restart after 6 requests 10 s apart without a response
  readinessProbe: {}  # DNS works, there is a leader, and this server votes at its current address

# Values without a comment are as for the servers.
client:
  enabled: true
  # Also serve the API and gRPC on the node's address. Needs the Pod Security level "privileged".
  hostPorts: false
  # Set one of these, or a client's registrations end with its pod. The data includes the services' tokens.
  # Delete it before you install a new, empty datacenter under the same name.
  storage:
    hostPath: ""  # such as /var/lib/troupe-clients, under which NAMESPACE/RELEASE is used. Needs the Pod Security level "privileged".
    claimName: ""  # an existing ReadWriteMany claim with file locks, which the pods' group can write. Each node gets a directory.
  serviceAccountAnnotations: {}
  resources:
    requests: { cpu: 50m, memory: 64Mi }
  extraConfig: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  affinity: {}
  tolerations: []
  topologySpreadConstraints: []
  priorityClassName: ""
  terminationGracePeriodSeconds: 30
  updateStrategy: {}  # of the DaemonSet. Default: one node at a time.
  podSecurityContext: {}
  securityContext: {}
  startupProbe: {}
  livenessProbe: {}
  readinessProbe: {}  # DNS works, and a server is reachable and does not refuse the agent's token

# The leader saves snapshots: see deploy/docs/backups.md.
backups:
  enabled: false
  interval: 1h
  keep: 24  # 0: all
  keepFor: ""  # default: no age limit
  filter: []  # encrypts them, such as [age, -r, PUBLIC_KEY]
  path: ""  # without a bucket. Default: /troupe/data/backups, which is lost with the server's volume.
  s3:
    bucket: ""
    region: ""
    keyPrefix: ""
    endpoint: ""  # default: Amazon's
    encryption: ""  # server-side: AES256 or aws:kms
    kmsKey: ""
    credentialsSecret: ""  # with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Default: the pod's IAM role.

# Registers Kubernetes Services in the catalog: see deploy/docs/reference/kubernetes-sync.md.
syncCatalog:
  enabled: false
  replicas: 2  # one is active
  sourceNamespace: ""  # default: all, with a ClusterRole
  extraArgs: []  # such as -k8s-default-sync. Another -node-name also needs a change of the ACL policy troupe-sync.
  extraEnv: []
  serviceAccountAnnotations: {}
  resources:
    requests: { cpu: 20m, memory: 64Mi }
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  affinity: {}
  tolerations: []
  topologySpreadConstraints: []
  priorityClassName: ""
  terminationGracePeriodSeconds: 30
  podSecurityContext: {}
  securityContext: {}
  livenessProbe: {}  # /live on port 9102
  readinessProbe: {}  # /ready

dns:
  enabled: true
  clusterIP: ""  # default: assigned

federation:
  role: none  # none, primary or secondary
  # In a secondary: the primary's name, and its copy of the primary's federation Secret.
  primaryDatacenter: ""
  secretName: troupe-federation
  # Servers of other datacenters, as HOST or HOST:PORT. A secondary needs at least one.
  join: []
  # Open ports 8300 and 8302 on the servers' nodes and advertise those, where pod addresses are not routable
  # between the clusters. Needs the Pod Security level "privileged".
  hostPorts: false

# These need the Prometheus Operator's resource definitions.
monitoring:
  podMonitor: false  # agents get job="troupe", and the catalog sync job="troupe-sync"
  # TroupeBackupTooOld allows two of backups.interval, and at least 10 minutes.
  # TroupeNoFailureTolerance leaves this datacenter out if it has fewer than three servers.
  # The rules use the servers' telemetry.metrics_prefix, so give the clients the same one.
  alertRules: false
  labels: {}  # by which your Prometheus selects both
  runbookURL: ""  # of a copy of the repository, to which deploy/docs/... is appended
