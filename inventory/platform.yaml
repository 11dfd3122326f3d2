# Your platform's settings; docs/reference/settings.md explains them. The values below are the defaults. To change one, remove the #
# before it and before its section, run `sudo keybuzz setup`, then deploy its module.

#domain: keybuzz.io
#network: 10.0.0.0/16

#hosts:
#  timeZone: Europe/Paris
#  resolvers: [185.12.64.1, 185.12.64.2]
#  sshFrom: []
#  manualRestart: []
#  sysctl: {}
#  sshd: {}

#loadBalancers:
#  internal: { name: lb-haproxy, address: 10.0.0.10 }
#  mariadb: { name: lb-mariadb, address: 10.0.0.20 }
#  public:
#    - { name: lb-keybuzz-1, address: 10.0.0.5 }
#    - { name: lb-keybuzz-2, address: 10.0.0.6 }

#postgresql:
#  cluster: keybuzz-pg
#  store: raft
#  version: distribution
#  synchronous: true
#  database: keybuzz

#redis:
#  cluster: kb-redis-master

#rabbitmq:
#  cluster: keybuzz-queue
#  vhost: keybuzz

#mariadb:
#  cluster: keybuzz-galera
#  database: erpnext
#  gcache: 1G
#  otherNodes: []

#minio:
#  drivesPerNode: 1

#k3s:
#  pods: 10.42.0.0/16
#  services: 10.43.0.0/16

# Before you can deploy an app, it needs `image: registry.example.org/name:tag@sha256:<64 digits>`.
# To release through Git, add `git: { url: 'git@git.example.org:ops/manifests.git', branch: main, path: k8s }` (docs/apps.md).
#apps:
#  platform-api: { port: 8080, health: /healthz, replicas: 2, host: platform-api.keybuzz.io }
#  platform: { port: 3000, health: /, replicas: 2, host: platform.keybuzz.io }

# URLs that are requested on their host, and alert unless they return `status` (default: 200). For example:
# vault-01: [{ address: 'https://localhost:8200/v1/sys/health', status: 200 }]
#urls: {}

# exclude lists sources that are not backed up. For an off-site copy, add its restic repository, such as
# offSite: rest:https://backups.example.com:8000/keybuzz
#backup:
#  exclude: []

#downloads:
#  base: ''
#  pins: {}
