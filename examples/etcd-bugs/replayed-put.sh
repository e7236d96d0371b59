#!/usr/bin/env bash
# A put that was refused because its lease did not exist takes effect at a restart, if the lease was granted meanwhile.
. "$(dirname "$0")/cluster.sh"
start 3
echo "the put: $(on 1 put k v --lease 7 | tail -n 1)"
post 1 lease/grant '{"ID": 7, "TTL": 600}' >/dev/null
sleep 1 # etcd commits its store every 100 ms.
kill -KILL "${pids[2]}"
sleep 0.5
launch 2
# If n2 was the leader, etcdctl may log a warning before it retries the read.
value() { on "$1" get k --print-value-only | grep --invert-match '^{"level":"warn"'; }
shows "n1 '', n2 'v', n3 ''" "after a restart of n2, the key holds: n1 '$(value 1)', n2 '$(value 2)', n3 '$(value 3)'"
