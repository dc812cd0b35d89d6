# How to use these: docs/operating/kubernetes-nodes.md.

image:
  # Such as REGISTRY/countersign.
  repository: ''
  # The default is the chart's appVersion.
  tag: ''
  # Such as sha256:4f2a...; it wins over the tag.
  digest: ''
  pullSecrets: []

# The address of the web page, such as https://countersign.example.com. Keep it for good: passkeys work only there.
url: ''
# What `countersign init --invite URL` prints. It is needed only until the cluster exists.
invitation: ''
# The name of a Secret whose key `clientSecret` has the client secret of the login.
loginSecret: ''

# Leads from `url` to the nodes. Turn it off to route to the Services with something else.
ingress:
  enabled: true
  className: ''
  annotations: {}
  # The Secret with the certificate. Without it, the controller uses its default one.
  tlsSecret: ''

# One address for the command lines and pipelines outside Kubernetes.
loadBalancer:
  enabled: false
  annotations: {}
  sourceRanges: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]

# The number of pods. A node is added or removed only by an approved change.
replicas: 3
# These two cannot change after the installation.
storage:
  size: 20Gi
  className: ''
resources:
  requests: { cpu: 500m, memory: 512Mi }
  limits: { memory: 2Gi }
# With ScheduleAnyway, a pod starts even if it must share a machine while another machine has none.
whenUnsatisfiable: DoNotSchedule
priorityClassName: ''
podAnnotations: {}
# For the nodes' container. Each key of docs/reference/configuration.md has a variable.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

# These apply to all pods of the chart.
nodeSelector: {}
tolerations: []
# On OpenShift, which assigns the ids itself, set this to 0.
userId: 1000

networkPolicy:
  enabled: true
  # The peers of a NetworkPolicy that may reach the page, such as the ingress controller's namespace. Empty allows all.
  pageFrom: []

# Needs the Secret RELEASE-backup: docs/operating/backup.md#kubernetes.
backup:
  enabled: false
  schedule: 17 * * * *
  # `countersign status` reports a backup that gets older.
  maxAge: 3h
  storage:
    size: 20Gi
    className: ''
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 2Gi }

# A ServiceMonitor and alert rules for the Prometheus Operator, and a dashboard for Grafana's sidecar.
monitoring:
  enabled: false
  # The labels by which your Prometheus selects them.
  labels: {}

# Needs the Secret RELEASE-edge: docs/guides/kubernetes-services.md#start-while-the-nodes-are-down.
edge:
  enabled: false
  replicas: 2
  # In a private cluster: the service as which the edges read.
  as: ''
  storage:
    size: 5Gi
    className: ''
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 1Gi }

# Needs the Secrets RELEASE-courier and RELEASE-courier-NAME: docs/operating/federation.md#keep-the-courier-running.
courier:
  enabled: false
  # Its id in this cluster.
  as: courier
  # The name of each followed cluster, with the courier's id there. That is empty for a public one.
  follows: {}
  resources:
    requests: { cpu: 50m, memory: 128Mi }
    limits: { memory: 1Gi }

# The admission webhook, in the namespace RELEASE-admission: docs/operating/kubernetes-admission.md#install.
admission:
  enabled: false
  # Makes the API server ask it. Turn this on last.
  register: false
  # The CA of the webhook's certificate, in PEM.
  ca: ''
  # The ranges from which the API servers call.
  apiServers: []
  monitoringNamespace: monitoring
  # In a private cluster: the service as which the webhook reads.
  as: ''
  # False if the admission policy has no `releases`.
  configMaps: true
  extraArgs: []
  storage:
    size: 5Gi
    className: ''
  resources:
    requests: { cpu: 100m, memory: 256Mi }
    limits: { memory: 1Gi }
