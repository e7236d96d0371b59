#!/usr/bin/env bash
# A range with a sort target that does not exist crashes the member that serves it.
. "$(dirname "$0")/cluster.sh"
start 1
on 1 put k v
post 1 kv/range '{"key": "aw==", "sort_order": 1, "sort_target": 99}'
shows "panic" "the member's log: $(crash 1)"
