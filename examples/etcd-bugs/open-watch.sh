#!/usr/bin/env bash
# A user who may read one key can watch all keys from it on.
. "$(dirname "$0")/cluster.sh"
start 1
enable_auth read a
on 1 --user root:secret put k v
token=$(token_of ann)
watch='{"create_request": {"key": "YQ==", "range_end": "AA==", "start_revision": 1}}'
shows '"events"' "$(post 1 watch "$watch" --header "Authorization: $token" --max-time 3)"
