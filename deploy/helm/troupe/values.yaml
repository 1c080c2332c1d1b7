# deploy/docs/kubernetes.md is the guide.

# These two cannot change after the installation.
datacenter: dc1
domain: consul

clusterDomain: cluster.local
logLevel: info

image:
  repository: troupe
  tag: ""  # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []  # names

# Choose these at the installation. An upgrade that changes them is refused.
tls:
  enabled: true
  # An upgrade renews the agents' certificates once half of this has passed.
  certificateDays: 1825
  # More DNS names and IP addresses for the servers' certificate, such as a load balancer's.
  extraNames: []
  extraIPs: []
gossipEncryption:
  enabled: true
acls:
  enabled: true

secrets:
  # false: you provide the Secrets. Required with `helm template` and Argo CD, which cannot read the existing ones.
  generate: true

server:
  replicas: 3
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
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  topologySpreadConstraints: []
  priorityClassName: ""

client:
  enabled: true
  # Also serve the API and gRPC on the node's address. Needs the Pod Security level "privileged".
  hostPorts: false
  # Set one of these, or a client's registrations end with its pod.
  storage:
    hostPath: ""  # such as /var/lib/troupe-clients. Needs the Pod Security level "privileged".
    claimName: ""  # an existing ReadWriteMany claim, in which each node gets a directory
  serviceAccountAnnotations: {}
  resources:
    requests: { cpu: 50m, memory: 64Mi }
  extraConfig: {}
  extraEnv: []
  extraVolumes: []
  extraVolumeMounts: []
  podAnnotations: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""

# The leader saves snapshots: see deploy/docs/backups.md.
backups:
  enabled: false
  interval: 1h
  keep: 24  # 0: all
  keepFor: ""  # default: no age limit
  path: ""  # without a bucket. Default: /troupe/data/backups, which is lost with the server's volume.
  s3:
    bucket: ""
    region: ""
    keyPrefix: ""
    endpoint: ""  # default: Amazon's
    encryption: ""  # server-side: AES256 or aws:kms
    kmsKey: ""
    credentialsSecret: ""  # with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Default: the pod's IAM role.

# Registers Kubernetes Services in the catalog: see deploy/docs/kubernetes-sync.md.
syncCatalog:
  enabled: false
  replicas: 2  # one is active
  sourceNamespace: ""  # default: all, with a ClusterRole
  extraArgs: []  # such as -k8s-default-sync
  resources:
    requests: { cpu: 20m, memory: 64Mi }
  nodeSelector: {}
  tolerations: []
  priorityClassName: ""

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
  podMonitor: false
  alertRules: false
  labels: {}  # by which your Prometheus selects both
  runbookURL: ""  # of a copy of the repository, to which deploy/docs/... is appended
