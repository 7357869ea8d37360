# docs/operate/kubernetes.md has the recipes. A value marked "fixed" cannot change after the installation.

# The chart reads imageRegistry, imagePullSecrets, storageClass and defaultStorageClass.
# imagePullSecrets adds to image.pullSecrets; an entry is a name or {name: NAME}.
global: {}

image:
  # Required. No image is published: build docker/Dockerfile, and push it to your registry.
  repository: ""
  # Whether global.imageRegistry replaces the registry in `repository`. By default it does, unless
  # the installed release has ignored it so far.
  useGlobalRegistry: null
  # The default is the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets.
  pullSecrets: []

# The number of nodes. Each is a broker, and its id is the number of its pod.
replicas: 3
# Fixed. The first 1, 3 or 5 nodes are controllers too. With 0, a new cluster gets 3, or 1 if it has fewer nodes.
controllers: 0
# Fixed. The default follows from the namespace and the name of the release.
clusterId: ""
# Fixed.
clusterDomain: cluster.local

# Settings of all nodes, by their names in Kafka, such as `num.partitions: 6`.
# A new installation has auto.create.topics.enable=false.
# Put numbers of 16 digits or more in quotes, because Helm rounds them.
config: {}

tls:
  # Fixed. Encrypts the connections of clients and between nodes.
  enabled: true
  # A Secret with tls.crt, tls.key and ca.crt. Without it, the chart makes a CA and a certificate.
  existingSecret: ""

auth:
  # Fixed. Clients log in with SCRAM-SHA-512, and all users but `admin` need ACLs.
  enabled: true
  # The users besides `admin`. A user that you remove from this list is deleted.
  users: []
  # A Secret with a password under the name of each user, of `admin` and of `moldau-node`. Without it, the chart makes one.
  existingSecret: ""

# Access from outside of Kubernetes, with one Service for each node.
external:
  enabled: false
  # NodePort or LoadBalancer.
  type: NodePort
  # The name or IPv4 address at which clients reach a node. "{id}" stands for the id of the node.
  host: ""
  # Instead of `host`: one name or address for each node.
  hosts: []
  # With NodePort, node 0 has this port, node 1 the next one, and so on.
  firstNodePort: 30092
  # The port of each LoadBalancer.
  port: 9095
  loadBalancerSourceRanges: []
  # Annotations of the Services. "{id}" works here too.
  annotations: {}
  # Allows access from outside without TLS or without authentication.
  allowInsecure: false

# Shares the console through the Service NAME-console.
console:
  # The address that users open, such as https://kafka.example.com. Without it, nothing is shared.
  url: ""
  # Without auth.enabled: lets every visitor use the cluster.
  allowAnonymous: false
  # Accepts passwords over plain HTTP.
  allowHttp: false
  serviceAnnotations: {}
  # An Ingress for the host of `url`.
  ingress:
    enabled: false
    className: ""
    # A Secret with the certificate for the host. The default is the controller's certificate.
    tlsSecret: ""
    annotations: {}

# Spreads the pods over zones, and sets broker.rack so that replicas are spread too.
zones:
  enabled: false
  # With "preferred", a pod also starts if that makes the zones uneven.
  spread: required
  # Before Kubernetes 1.35: the zone of each node's volume, in the order of the pods.
  names: []

# Topics, schemas and ACLs that the nodes create if they are missing, before they become ready.
# A change of these values restarts the nodes one by one.
apply:
  # The text of a file for `moldau apply`, as from --set-file apply.file=topics.yaml.
  file: ""
  # The texts of the schema files that it names, by their file names. They need --schema-registry in extraArgs.
  schemas: {}

# A bash script that runs after each installation and upgrade, for example to create topics and
# ACLs with /etc/moldau/admin. It must be safe to run repeatedly, and twice at the same time.
setupScript: ""

# The Jobs that check an upgrade, store the users and run setupScript.
jobs:
  # Whether an ordinary Job stores the users and runs setupScript before the release is ready.
  # By default it does if this chart is a dependency.
  early: null
  podAnnotations: {}
  podLabels: {}

# Fixed. The volume of each node.
persistence:
  size: 10Gi
  # The default is the global class, or else that of the cluster. "-" means no class.
  storageClass: ""

# Tiered storage and backup; see docs/operate/buckets.md.
tier:
  # As for `moldau start --tier`, such as s3://bucket/prefix?region=eu-west-1. Once it is set, keep the bucket and the prefix.
  url: ""
  # A Secret with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Without it, the nodes need a role.
  existingSecret: ""
# An existing ServiceAccount for the nodes, such as one with an AWS role.
serviceAccountName: ""

# An upgrade begins only if the cluster is healthy, and if the brokers that it removes have no replicas.
upgradeCheck:
  enabled: true
  waitSeconds: 120

# For the recovery after the loss of most controllers.
recovery:
  # Pods run without starting their nodes.
  maintenance: false
  # Set this after `quorum recover`, and keep it.
  recovered: false

# A PodMonitor for the Prometheus Operator.
podMonitor:
  enabled: false
  labels: {}

# A console or schema registry that is used may take half of limits.memory, at least 256Mi and at most 1Gi.
# The option --console-memory-mb sets another limit.
resources:
  requests:
    cpu: 250m
    memory: 512Mi
terminationGracePeriodSeconds: 120
# How long the DNS of Kubernetes can answer with the old address of a pod. With several controllers,
# a node is not ready before that, so that the others can reach it when the next node stops.
dnsCacheSeconds: 30

# With "required", no two nodes run on one machine. With "preferred", they do if there is no other machine.
# By default a new installation gets "required", and an existing one stays as it is.
antiAffinity: ""
# Replaces antiAffinity.
affinity: {}
nodeSelector: {}
tolerations: []
topologySpreadConstraints: []
priorityClassName: ""
podAnnotations: {}
podLabels: {}

# On OpenShift, set fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  fsGroup: 1000
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
securityContext:
  readOnlyRootFilesystem: true
  allowPrivilegeEscalation: false
  capabilities:
    drop: [ALL]

# More options of `moldau start`, and more entries in the lists of the nodes' pods.
extraArgs: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
