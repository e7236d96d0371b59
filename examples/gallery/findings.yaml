# Each finding shows in `faultline run --system SYSTEM BROKEN SHOW`, under a headline that contains TITLE.
# RIGHT has the settings that prevent it, if there are any.
nats-lazy-fsync:
  system: ./nats.mjs
  source: https://github.com/nats-io/nats-server/issues/7564
  version: 2.10.27
  broken: --set sync=2m
  right: --set sync=always
  show: --plan nats-power.yaml
  title: Lost write
nats-corrupt-file:
  system: ./nats.mjs
  source: https://github.com/nats-io/nats-server/issues/7549
  version: 2.10.27
  broken: --set sync=always --faults stop,bit-flip,kill
  show: --plan nats-flip.yaml
  title: Lost write
consul-node-id:
  system: ./consul.ts
  source: https://github.com/hashicorp/consul/issues/3489
  version: 1.7.3
  broken: --set id=file
  right: --set id=config
  show: --faults power --duration 4s --seed 1
  title: Failed to setup node ID
etcd-locks:
  system: etcd
  source: https://github.com/etcd-io/etcd/issues/11457
  version: 3.4.23
  broken: --place simulated --workload lock --set workloadOptions.guard=none
  right: --place simulated --workload lock --set workloadOptions.guard=fence --faults partition,kill,pause --nodes 3 --duration 10s --rate 10
  show: --plan etcd-pause.yaml
  title: a lock holder outlived its lease
consul-stale-reads:
  system: ./consul.ts
  source: https://developer.hashicorp.com/consul/api-docs/v1.9.x/features/consistency
  version: 1.7.3
  broken: --set reads=stale
  right: --set reads=consistent
  show: --faults partition --duration 4s --seed 1
  title: Stale read
valkey-failover:
  system: ./valkey.ts
  source: https://valkey.io/topics/cluster-spec
  version: 9.1.0
  broken: ""
  show: --faults partition --target leaders --duration 6s --fault-interval 5s --seed 1
  title: Lost write
galera-lost-commits:
  system: ./galera.ts
  source: https://jepsen.io/blog/2026-03-16-mariadb-galera-cluster-12.1.2
  version: 10.11.19
  broken: --set flush=0
  right: --set flush=1 --plan galera-power.yaml
  show: --plan galera-power.yaml --seed 1
  title: Lost commit
galera-lost-updates:
  system: ./galera.ts
  source: https://jira.mariadb.org/browse/MDEV-38977
  version: 10.11.19
  broken: --set snapshot=false
  show: --plan galera-updates.yaml
  title: Lost update
rabbitmq-mirrored-queue:
  system: ./rabbitmq.ts
  source: https://aphyr.com/posts/315-call-me-maybe-rabbitmq
  version: 3.10.8
  broken: --set queue=classic
  right: --set queue=quorum --set partitions=ignore --set faultDuration=5 --fault-interval 1s --timeout 5s
  show: --plan rabbitmq-split.yaml
  title: Lost write
sentinel-failover:
  system: ./sentinel.ts
  source: https://aphyr.com/posts/283-jepsen-redis
  version: 7.0.15
  broken: ""
  show: --plan sentinel-split.yaml
  title: Lost write
kubernetes-time-travel:
  system: ./kube-operator.ts
  source: https://github.com/kubernetes/kubernetes/issues/59848
  version: 1.34.3
  broken: --set lists=any
  right: --set lists=consistent --plan kube-restart.yaml
  show: --plan kube-restart.yaml
  title: went back in time
