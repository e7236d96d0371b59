#!/usr/bin/env bash
# A transaction that reads a forbidden key and writes an allowed one is denied by the contacted member, and applied by the others.
. "$(dirname "$0")/cluster.sh"
start 3
enable_auth write allowed
echo "n1 responds: $(printf '\nget forbidden\nput allowed v\n\n\n' | on 1 --user ann:secret txn | tail -n 1)"
value() { on "$1" --user root:secret get allowed --print-value-only; }
shows "n1 '', n2 'v', n3 'v'" "the key holds: n1 '$(value 1)', n2 '$(value 2)', n3 '$(value 3)'"
