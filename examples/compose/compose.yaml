x-etcd: &etcd
  image: ${ETCD_IMAGE:-quay.io/coreos/etcd:v3.5.17}
  entrypoint:
    [
      etcd,
      --data-dir=/data,
      "--listen-client-urls=http://0.0.0.0:2379",
      "--listen-peer-urls=http://0.0.0.0:2380",
    ]
  environment:
    ETCD_INITIAL_CLUSTER: red=http://red:2380,green=http://green:2380,blue=http://blue:2380
    ETCD_HEARTBEAT_INTERVAL: 50
    ETCD_ELECTION_TIMEOUT: 500
  volumes: [/data]
  expose: [2379]

services:
  red:
    <<: *etcd
    command: --name red --advertise-client-urls http://red:2379 --initial-advertise-peer-urls http://red:2380
  green:
    <<: *etcd
    command: --name green --advertise-client-urls http://green:2379 --initial-advertise-peer-urls http://green:2380
  blue:
    <<: *etcd
    command: --name blue --advertise-client-urls http://blue:2379 --initial-advertise-peer-urls http://blue:2380
