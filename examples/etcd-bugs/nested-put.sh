#!/usr/bin/env bash
# A put in a nested transaction is applied although the store is out of space.
. "$(dirname "$0")/cluster.sh"
start 1
post 1 maintenance/alarm '{"action": "ACTIVATE", "memberID": 1, "alarm": "NOSPACE"}' >/dev/null
echo "a put: $(on 1 put k v | tail -n 1)"
shows "response_put" "a nested one: $(post 1 kv/txn '{"success": [{"request_txn": {"success": [{"request_put": {"key": "aw=="}}]}}]}')"
