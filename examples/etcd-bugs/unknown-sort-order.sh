#!/usr/bin/env bash
# A range with a sort order that does not exist is served.
. "$(dirname "$0")/cluster.sh"
start 1
on 1 put k v
shows '"kvs"' "$(post 1 kv/range '{"key": "aw==", "sort_order": 99}')"
