#!/usr/bin/env bash
# After a compaction at revision 0, the hash of the newest revision no longer changes.
. "$(dirname "$0")/cluster.sh"
start 1
on 1 compact --physical 0
sleep 1
before=$(on 1 endpoint hashkv)
on 1 put k v
echo "before the put: $before"
shows "$before$" "after it: $(on 1 endpoint hashkv)"
