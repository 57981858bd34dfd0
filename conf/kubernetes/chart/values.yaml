# The Containerfile makes it. A fixed version is best: "registry.example.com/raftogram:1.2.0".
image: raftogram
imagePullPolicy: IfNotPresent
imagePullSecrets: []

# The voters. 3 tolerate the loss of one, 5 of two. They found the cluster together, so choose at the first start;
# later it cannot be changed here.
replicas: 3

# More pods that serve clients and never vote, behind the service RELEASE-replica: docs/operate/nodes.md#read-replicas.
readReplicas:
  enabled: false # before you switch it off, upgrade with count 0
  count: 2 # can be changed at any time; the volume of a removed replica is deleted
  resources: {} # {}: as the voters'
  config: {} # wins over `config`
  # It adds and removes the members. Without it, use raftogramctl member.
  job:
    enabled: true
    tokenSecret: "" # with logins: a token with the permissions status and operate, under the key "token"
    caSecret: "" # with TLS: the CA, under the key "ca.crt"; "": the system's
    address: "" # a gRPC address of the voters, with TLS, if their certificate does not name RELEASE.NAMESPACE.svc

storage:
  size: 20Gi
  className: "" # "": the cluster's default

resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 2Gi} # at least 1 GiB more than limits.memory, and 512 MiB for previews

# A secret with tls.crt and tls.key: the client ports then speak TLS. raftogramctl in a pod trusts its ca.crt, if it has
# one, or else the system's CAs. For clients' certificates, set config.tls.client_ca_file.
tls:
  secret: ""
  # A name in the certificate, for raftogramctl in a pod. "": the host of config.http.public_url, or else the first of
  # allowedHosts, or else RELEASE.NAMESPACE.svc.
  name: ""

# A secret with tls.crt, tls.key and ca.crt, for TLS between the nodes. The certificate is for all
# pods, with each of their names as DNS name (raftogram-0 ..., raftogram-replica-0 ...), for both server and client.
peerTls:
  secret: "" # "": the chart generates one, for ten years
  mode: required # or "off"; to switch a running cluster over, first "permissive" on all nodes

# Clients have to log in. Without one of these sources, a new release has accounts, and a generated setup code. The
# roles are in config.auth.roles.
auth:
  mode: "" # "off": whoever reaches the service may do everything
  keysSecret: "" # public keys of tokens: KID.pem
  usersSecret: "" # the users file, under the key "users"
  # Passwords need tls.secret, or a proxy in config.http.trusted_proxies that terminates TLS. Unless
  # config.auth.roles is set, the roles are those of roles.yaml, except `backend`.
  accounts:
    # enabled: true
    setupCodeSecret: "" # the code that creates the first admin, under the key "setup-code"

# For files in S3: a secret with AWS's credentials file under the key "credentials", and optionally one with the store's
# CAs under "ca.crt". Set endpoint, bucket and region in config.files.s3. Nodes reload both when they change.
s3:
  credentialsSecret: ""
  caSecret: ""

# Hourly backups (docs/operate/backup.md), to a bucket or to a second volume of each voter. `every`, `verify_every`
# and `keep` are in config.backups.
backups:
  mode: "" # "off": none
  # Encrypts them with this secret's `backup.key`, from age-keygen. They are lost without it, so keep a copy elsewhere.
  # A bucket needs it, or config.backups.unencrypted.
  keySecret: ""
  # As for s3. Set endpoint, bucket and region in config.backups.s3.
  credentialsSecret: ""
  caSecret: ""
  # Or a volume, which a new release without a bucket gets.
  storage:
    size: "" # "": as storage.size
    className: ""

# For mail: a secret with USER:PASSWORD under the key "credentials", and optionally one with the relay's CAs under
# "ca.crt". Set url and from in config.mail, and config.http.public_url.
mail:
  credentialsSecret: ""
  caSecret: ""

# Calls pass through neither an Ingress nor the service. Without one of these two, they fail with guests and between
# networks: docs/operate/calls.md.
calls:
  # Gives each voter a LoadBalancer service for TCP and UDP port 3478. Point POD.DOMAIN at it, such as
  # raftogram-0.calls.example.com. ExternalDNS does that by itself.
  relayDomain: ""
  annotations: {} # of those services
  # Or an outside TURN server: a secret with its shared secret under the key "secret". Set config.calls.turn.urls.
  turnSecret: ""

# Anything else of the configuration: docs/reference/configuration.md. Wins over what the chart writes. An empty
# section counts as absent, and Helm then drops its defaults below too.
config:
  files: {quota: 5GiB, quota_per_user: 1GiB} # a quarter of storage.size: backups and snapshots copy the store
  webhooks: {max_incoming_per_user: 500, max_outgoing_per_user: 100}
  search: {enabled: true}
  slack: {enabled: true} # for bots' API tokens, so it needs auth.accounts.enabled
  limits:
    per_client: {channels_per_day: 200, bytes_per_day: 512MiB} # with logins
#    memory: 1GiB
#  irc: {bind_addr: "0.0.0.0:6697"} # the service gets this port; it speaks TLS with tls.secret
#  http: {allowed_origins: ["https://chat.example.com"]}

# An upgrade fails if the nodes' configuration would lose a setting that is not named here, such as tls or auth.oidc.
removeSettings: []

# More names under which clients reach HTTP, such as those of an Ingress.
allowedHosts: []

service:
  type: ClusterIP
  annotations: {}

# "required": each node on a machine of its own. "preferred": where there are enough.
antiAffinity: required
nodeSelector: {}
tolerations: []
podAnnotations: {}

# true: the pods run without the daemon, and with room in /tmp, to fill new volumes from a backup
# (docs/start/install.md).
maintenance: false
