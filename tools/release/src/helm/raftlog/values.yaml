# See docs/how-to/kubernetes.md.

# For the condition of a parent chart. This chart ignores it.
enabled: true

# The name of the StatefulSet, its pods and its service. Empty: the name of the release, and then nameOverride if that is set.
# Choose both before the installation: another name is another cluster, with empty volumes.
fullnameOverride: ""
# The label app.kubernetes.io/name. Empty: raftlog.
nameOverride: ""

# The number of nodes. The first three found the cluster, and further ones join it.
replicas: 3
# Confirms that the nodes beyond a lowered number of replicas are drained and removed.
nodesRemoved: false
# Whether the API server refuses fewer replicas without that confirmation, from Kubernetes 1.30 on. The policy is cluster-scoped.
admissionPolicy: true

image:
  repository: raftlog
  # Empty: the chart's version.
  tag: ""
  # Such as sha256:..., to pin the tag.
  digest: ""
  pullPolicy: ""
  pullSecrets: []

# The values that a parent chart shares. This chart reads imageRegistry, which replaces the registry of image.repository, and
# imagePullSecrets.
global: {}

# An existing secret with cluster.pem and admin.password.
keysSecret: raftlog-keys

# zones: each pod has its own machine, pods are spread over the zones, and zones are racks. It needs Kubernetes 1.35.
# hosts: each pod has its own machine, and there are no racks.
# none: pods may share a machine, for development.
spread: zones

# Whether a Kubernetes before 1.35 has the feature gate PodTopologyLabelsAdmission, with which it can use zones too.
podTopologyLabels: false

# The heap is a quarter of the memory limit. The rest is for the page cache. A CPU limit would delay heartbeats.
resources:
  requests: {cpu: "1", memory: 4Gi}
  limits: {memory: 4Gi}

storage:
  size: 100Gi
  # Empty: the default class.
  className: ""
  # Annotations of the volume claims. Like the size and the class, they cannot change later.
  annotations: {}

# Settings of the nodes, such as default.partitions: 12. See docs/reference/configuration.md.
config: {}
# Further variables, in the format of a container's env and envFrom. env is the older name of extraEnv.
extraEnv: []
extraEnvFrom: []

rollout:
  # The time for which a restarted pod must be ready before the next one stops. Clients need it to find the new address.
  minReadySeconds: 30
  # The longest time for which a deleted pod keeps serving while another pod is not ready.
  healthTimeoutSeconds: 300

# Listeners for clients outside of Kubernetes. Each pod gets a service, because clients connect to every node.
external:
  # LoadBalancer or NodePort. Empty: no such listeners.
  type: ""
  # LoadBalancer: the DNS name of a pod's load balancer, such as raftlog-{id}.example.com. Its ports are 19092 and 19401.
  host: ""
  # Annotations of the services. {id} is replaced in them too.
  annotations: {}
  # NodePort: node N is at its machine's address, at these ports plus N.
  kafkaBasePort: 30100
  clientBasePort: 30400

# With an issuer, clients are shown a certificate from cert-manager. Nodes keep using cluster.pem among themselves.
certManager:
  # Such as {kind: ClusterIssuer, name: company-ca}. It must be able to certify names in .svc.
  issuerRef: {}

# A PodMonitor for the Prometheus Operator.
podMonitor:
  # An existing secret with username, password and ca.crt. Empty: no PodMonitor.
  secret: ""
  # The labels by which Prometheus selects it.
  labels: {}

# A CronJob that backs the cluster up to a bucket. See docs/how-to/backup.md.
backup:
  # Such as s3://archive/raftlog. Empty: no CronJob.
  to: ""
  schedule: "0 3 * * *"
  # The number of backups to keep.
  keep: 7
  # An existing secret with backup.profile, the login of a user with --export. Required.
  profileSecret: ""
  # An existing secret with variables, such as AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_ENDPOINT_URL.
  secret: ""
  # An existing account with a role for the bucket. Empty: that of the nodes.
  serviceAccountName: ""
  # Such as [--max-rate, 50MB].
  extraArgs: []
  resources:
    requests: {cpu: 500m, memory: 2Gi}
    limits: {memory: 2Gi}

# The headless service.
service:
  annotations: {}
# The suffix of the cluster's DNS names, for certificates.
clusterDomain: cluster.local

serviceAccount:
  create: false
  # Empty: the name of the StatefulSet if the account is created, and else the namespace's default account.
  name: ""
  # Such as the role for a bucket. They need create: true.
  annotations: {}
  # Whether pods get the account's token. A node does not need it.
  automount: false

# A node runs as any user, and reaches its volume and its keys through fsGroup. A field is removed by null.
podSecurityContext:
  runAsNonRoot: true
  # This group is left out on OpenShift, which assigns one.
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
# The security context of the node's container.
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

# For all objects and pods. No label replaces one of the chart's own.
commonLabels: {}
commonAnnotations: {}
podLabels: {}
podAnnotations: {}

nodeSelector: {}
tolerations: []
# These two are added to the rules of spread.
affinity: {}
topologySpreadConstraints: []
priorityClassName: ""
runtimeClassName: ""

extraVolumes: []
# The mounts of the node's container, and of the backup's.
extraVolumeMounts: []
initContainers: []
extraContainers: []
