#!/usr/bin/env bash
# In 3.7, a range of keys only says that they have no lease.
. "$(dirname "$0")/cluster.sh"
start 1
post 1 lease/grant '{"ID": 7, "TTL": 600}' >/dev/null
on 1 put k v --lease 7
lease() { on 1 get k --write-out fields "$@" | grep Lease; }
echo "with values: $(lease)"
shows ": 0$" "keys only: $(lease --keys-only)"
