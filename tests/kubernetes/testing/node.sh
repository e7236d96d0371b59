#!/usr/bin/env bash
# node.sh enter N CGROUP...: runs node N of the cluster that control-plane.sh has begun.
#
# A kubelet takes over its machine, so it gets its own network, processes, mounts and cgroups. The machine's root file
# system, /sys and sysctls are read-only for it. Any step that fails ends this script before the kubelet starts.
set -euo pipefail
stage=$1 n=$2
shift 2
name=node-$n

if [ "$stage" = enter ]; then
  for cgroup; do
    mkdir "$cgroup/$name"
    for each in "$cgroup" "$cgroup/$name"; do
      # A new cpuset is empty.
      for file in cpuset.cpus cpuset.mems; do [ ! -e "$each/$file" ] || cat "$each/../$file" >"$each/$file"; done
      # On a busy machine, the whole node would otherwise get the CPU time of one thread.
      [ ! -e "$each/cpu.shares" ] || echo 8192 >"$each/cpu.shares"
    done
    echo $$ >"$cgroup/$name/cgroup.procs"
  done
  exec nsenter --net="/run/netns/$name" unshare --pid --kill-child --mount-proc --ipc --uts --cgroup bash "$0" inside "$n"
fi
[ "$stage" = inside ] && [ $$ -eq 1 ] || { echo "only control-plane.sh may start this script" >&2; exit 254; }

# What the node writes is in /run/nodes/NAME, where a command beside the cluster can see it.
home=/run/nodes/$name
mkdir -p "$home"/{lib,log,run/cluster,run/node/cni}
mkdir -m 1777 "$home/tmp"
mount -n --bind "$home/lib" /var/lib
mount -n --bind "$home/log" /var/log
mount -n --bind "$home/tmp" /tmp
mount -n --rbind /run/cluster "$home/run/cluster"
mount -n --rbind "$home/run" /run
mount -n -t tmpfs shm /dev/shm
mount -n -o remount,bind,ro /
export TMPDIR=/tmp
cd /run/node

# In a cgroup namespace, a hierarchy that is mounted anew has the node's cgroup as its root.
hierarchies=$(findmnt --raw --noheadings --submounts --output FSTYPE,TARGET /sys/fs/cgroup | grep ^cgroup)
umount -n --lazy /sys
mount -n -t sysfs -o ro sysfs /sys
mount -n -t tmpfs -o mode=755 cgroups /sys/fs/cgroup
while read -r type folder; do
  case ${folder##*/} in
    unified) controllers=rw ;;
    systemd) controllers=name=systemd ;;
    *) controllers=${folder##*/} ;;
  esac
  mkdir "$folder"
  mount -n -t "$type" -o "$controllers" cgroup "$folder"
done <<<"$hierarchies"

# The sysctls below net/ belong to the node's own network, and stay writable.
mount -n --bind /proc/sys /proc/sys
mount -n --bind /proc/sys/net /proc/sys/net
mount -n -o remount,bind,ro /proc/sys
[ ! -w /proc/sys/kernel/panic ] || { echo "the machine's sysctls are still writable" >&2; exit 1; }
# The kubelet ends if it cannot set these values, so it is shown files that have them already.
# It would take these mounts for the file system of its images, if the files were on the same one.
mkdir sysctls
mount -n -t tmpfs sysctls sysctls
while read -r setting value; do
  echo "$value" >"sysctls/${setting##*/}"
  mount -n --bind -o ro "sysctls/${setting##*/}" "/proc/sys/$setting"
done <<END
kernel/keys/root_maxbytes 25000000
kernel/keys/root_maxkeys 1000000
kernel/panic 10
kernel/panic_on_oops 1
vm/overcommit_memory 1
vm/panic_on_oom 0
END
# The mounts were private until now, so they are shared only with the node's containers.
mount -n --make-rshared /

hostname "$name"
ip link set lo up
ip link set eth0 up
ip address add "10.240.$n.2/24" dev eth0
ip route add default via "10.240.$n.1"
# Packets for a pod that is gone would otherwise go back and forth.
ip route add unreachable "10.244.$n.0/24"
echo 1 >/proc/sys/net/ipv4/ip_forward

cat >cni/pods.conflist <<END
{
  "cniVersion": "1.0.0",
  "name": "pods",
  "plugins": [
    { "type": "ptp", "ipam": { "type": "host-local", "subnet": "10.244.$n.0/24", "routes": [{ "dst": "0.0.0.0/0" }] } }
  ]
}
END
cat >containerd.toml <<END
version = 2
# The first writes to /opt, and the second loads a kernel module.
disabled_plugins = ["io.containerd.internal.v1.opt", "io.containerd.snapshotter.v1.aufs"]

[plugins."io.containerd.grpc.v1.cri"]
disable_apparmor = true
restrict_oom_score_adj = true
sandbox_image = "localhost/pause:1"

[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/run/cluster/tools/cni"
conf_dir = "/run/node/cni"
END
cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication:
  x509: { clientCAFile: /run/cluster/admin.crt }
cgroupDriver: cgroupfs
clusterDomain: cluster.local
clusterDNS: [10.240.0.1]
resolvConf: ""
volumePluginDir: /run/node/plugins
# The kubelet neither asks for more than the machine gives it, nor minds the machine's state.
featureGates: { KubeletInUserNamespace: true }
failSwapOn: false
makeIPTablesUtilChains: false
maxOpenFiles: $(ulimit -Hn)
oomScoreAdj: 0
evictionHard: { memory.available: 1Mi }
localStorageCapacityIsolation: false
# No registry has the images, so none may be removed.
imageGCHighThresholdPercent: 100
END

containerd --config containerd.toml >"/run/cluster/logs/$name-containerd" 2>&1 &
# The limits of connection tracking are the machine's, and 0 leaves them alone.
kube-proxy --kubeconfig "$KUBECONFIG" --proxy-mode nftables --cluster-cidr 10.244.0.0/16 --oom-score-adj 0 \
  --conntrack-max-per-core 0 --conntrack-tcp-timeout-established 0 --conntrack-tcp-timeout-close-wait 0 \
  >"/run/cluster/logs/$name-kube-proxy" 2>&1 &
until [ -S /run/containerd/containerd.sock ]; do
  jobs %1 | grep -q Running
  sleep 0.1
done
kubelet --config kubelet.yaml --kubeconfig "$KUBECONFIG" --node-ip "10.240.$n.2" &
# This shell stays, to reap orphans. The node ends when one of its three programs does.
wait -n
