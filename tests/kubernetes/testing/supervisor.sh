#!/usr/bin/env bash
# supervisor.sh TOOLS NODES CGROUP...: runs a cluster until its standard input ends, and then removes it.
# Each CGROUP is the folder of the caller's cgroup in one hierarchy. The cluster gets a cgroup below each.
set -euo pipefail
tools=$1 nodes=$2
shift 2
parents=("$@")
prefix=faultline-kubernetes-

# remove NAME: waits until the processes of that cluster have died, and removes its cgroups.
remove() {
  local parent tries=0
  # The first hierarchy goes last, because the next boot looks for leftovers there.
  for parent in "${parents[@]:1}" "${parents[0]}"; do
    while [ -d "$parent/$1" ] && ! find "$parent/$1" -depth -type d -delete 2>/dev/null; do
      # runc freezes a container for a moment while it changes it, and a frozen process survives SIGKILL.
      find "${parents[@]/%//$1}" -name freezer.state -exec sh -c 'echo THAWED | tee "$@"' thaw {} + &>/dev/null || true
      ((++tries < 600)) || { echo "processes remain in the cgroup $parent/$1" >&2; return 1; }
      sleep 0.1
    done
  done
}

# A supervisor locks its first cgroup for as long as it lives, so a cgroup without a lock is a leftover.
# The lock on the parent keeps other boots from seeing a cgroup that is made but not yet locked.
exec {turn}<"${parents[0]}"
flock "$turn"
for other in "${parents[0]}/$prefix"*; do
  if [ -d "$other" ] && flock --nonblock "$other" true 2>/dev/null; then remove "${other##*/}" || true; fi
done
name=$prefix$(</proc/sys/kernel/random/uuid)
cgroups=("${parents[@]/%//$name}")
mkdir "${cgroups[@]}"
exec {alive}<"${cgroups[0]}"
flock "$alive"
exec {turn}<&-

# The kernel kills every process of the cluster when the first one dies, and that one dies with this script.
setpriv --pdeathsig KILL unshare --pid --kill-child --mount-proc --net --ipc --uts \
  bash "$(dirname "$0")/control-plane.sh" "$tools" "$nodes" "${cgroups[@]}" </dev/null {alive}<&- &
cluster=$!
cat <&0 >/dev/null {alive}<&- &
input=$!
trap 'kill -KILL $cluster $input 2>/dev/null || true; wait 2>/dev/null; remove "$name"' EXIT
trap '' PIPE
wait -n
