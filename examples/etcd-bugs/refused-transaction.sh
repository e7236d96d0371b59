#!/usr/bin/env bash
# A transaction that writes, and reads a future revision, is refused by the contacted member and applied by the others.
. "$(dirname "$0")/cluster.sh"
start 3
echo "n1 responds: $(printf '\nget k --rev 99\nput k v\n\n\n' | on 1 txn | tail -n 1)"
value() { on "$1" get k --print-value-only; }
shows "n1 '', n2 'v', n3 'v'" "the key holds: n1 '$(value 1)', n2 '$(value 2)', n3 '$(value 3)'"
