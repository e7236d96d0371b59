#!/usr/bin/env bash
# A grant replaces the permission on its range, unless another range begins at the same key: the old one then stays.
. "$(dirname "$0")/cluster.sh"
start 1
enable_auth read a z
for permission in readwrite read; do on 1 --user root:secret role grant-permission staff "$permission" a c; done
shows "OK" "a write by a user who should only read: $(on 1 --user ann:secret put b v | tail -n 1)"
