#!/usr/bin/env bash
# control-plane.sh TOOLS NODES CGROUP...: the first process in a cluster's namespaces, which supervisor.sh makes.
# It prints "ready" when pods can be created. All its files are in memory, so they end with the cluster.
#
#   10.240.0.1      the API server and the name server     10.244.N.0/24   the pods of node N
#   10.240.N.2      node N                                 10.96.0.0/24    Services
set -euo pipefail
[ $$ -eq 1 ] || { echo "only supervisor.sh may start this script" >&2; exit 254; }
tools=$1 nodes=$2
shift 2
here=$(realpath "$(dirname "$0")")
address=10.240.0.1

mount -n -t tmpfs -o mode=755 run /run
mount -n -t tmpfs shm /dev/shm
mkdir -p /run/cluster/{logs,tools}
cd /run/cluster
# The nodes see no files below /tmp and /var/lib, where the originals may lie.
mount -n --bind -o ro "$tools" tools
cp "$here/node.sh" .
export PATH=/run/cluster/tools/bin:$PATH KUBECONFIG=/run/cluster/kubeconfig KUBECACHEDIR=/run/cluster/cache

hostname control-plane
ip link set lo up
ip address add $address/32 dev lo
echo 1 >/proc/sys/net/ipv4/ip_forward
printf 'nameserver %s\nsearch default.svc.cluster.local svc.cluster.local cluster.local\noptions ndots:5\n' $address >resolv.conf
# With systemd-resolved, the file is a link into /run.
resolver=$(realpath -m /etc/resolv.conf)
[[ $resolver != /run/* ]] || install -D /dev/null "$resolver"
mount -n --bind resolv.conf "$resolver"

# One certificate is the authority, the server and the administrator, since nothing outside can connect.
openssl req -x509 -nodes -days 30 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -keyout admin.key -out admin.crt \
  -subj /O=system:masters/CN=admin -addext "subjectAltName=IP:$address,IP:10.96.0.1,DNS:kubernetes.default.svc" 2>logs/openssl
cat >kubeconfig <<END
apiVersion: v1
kind: Config
current-context: test
contexts:
  - name: test
    context: { cluster: test, user: admin }
clusters:
  - name: test
    cluster: { server: "https://$address:6443", certificate-authority: $PWD/admin.crt }
users:
  - name: admin
    user: { client-certificate: $PWD/admin.crt, client-key: $PWD/admin.key }
END

give_up() {
  echo "$1" >&2
  tail -n 8 logs/* >&2
  exit 1
}

# daemon NAME COMMAND...
declare -A daemons
daemon() {
  "${@:2}" >"logs/$1" 2>&1 &
  daemons[$1]=$!
}

# until_true COMMAND...
until_true() {
  local name
  until "$@" >logs/waiting 2>&1; do
    for name in "${!daemons[@]}"; do kill -0 "${daemons[$name]}" 2>/dev/null || give_up "$name has ended"; done
    ((SECONDS < 240)) || give_up "this command still fails after $SECONDS s: $*"
    sleep 0.5
  done
}

# api PATH: costs far less than kubectl.
api() {
  curl --fail --silent --show-error --max-time 10 --noproxy '*' --cacert admin.crt --cert admin.crt --key admin.key \
    "https://$address:6443$1"
}

is_schedulable() {
  api "/api/v1/nodes/$1" | jq -e '.spec.taints == null and any(.status.conditions[]; .type == "Ready" and .status == "True")'
}

# Tests may use etcd's usual ports beside the cluster.
daemon etcd etcd --data-dir etcd --listen-peer-urls http://127.0.0.1:6480 \
  --listen-client-urls http://127.0.0.1:6479 --advertise-client-urls http://127.0.0.1:6479
# Pod security admission is on by default. A privileged pod could write the machine's sysctls.
# The watch cache needs progress notifications that Debian 12's etcd does not send, and would refuse some watches.
daemon kube-apiserver kube-apiserver --allow-privileged=false --authorization-mode RBAC --watch-cache=false \
  --etcd-servers http://127.0.0.1:6479 --advertise-address $address --service-cluster-ip-range 10.96.0.0/24 \
  --client-ca-file admin.crt --tls-cert-file admin.crt --tls-private-key-file admin.key \
  --kubelet-client-certificate admin.crt --kubelet-client-key admin.key --kubelet-preferred-address-types InternalIP \
  --service-account-issuer https://kubernetes.default.svc \
  --service-account-key-file admin.crt --service-account-signing-key-file admin.key
until_true api /readyz
daemon kube-controller-manager kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 \
  --root-ca-file admin.crt --service-account-private-key-file admin.key --flex-volume-plugin-dir "$PWD/plugins"
daemon kube-scheduler kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
daemon add-ons node "$here/add-ons/main.ts" $address

# This network routes between the nodes. It has no default route, and no link to the machine's network.
for ((n = 1; n <= nodes; n++)); do
  ip netns add "node-$n"
  ip link add "node-$n" up type veth peer name eth0 netns "node-$n"
  ip address add "10.240.$n.1/24" dev "node-$n"
  ip route add "10.244.$n.0/24" via "10.240.$n.2"
  daemon "node-$n" bash node.sh enter "$n" "$@"
done
ip route add 10.96.0.0/24 via 10.240.1.2

for ((n = 1; n <= nodes; n++)); do
  until_true is_schedulable "node-$n"
  # The rule that leads pods to the API server.
  until_true ip netns exec "node-$n" nft get element ip kube-proxy service-ips '{ 10.96.0.1 . tcp . 443 }'
done
until_true api /api/v1/namespaces/default/serviceaccounts/default
until_true api /apis/storage.k8s.io/v1/storageclasses/local
echo ready
# This shell stays, to reap orphans.
wait
