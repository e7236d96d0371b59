#!/usr/bin/env bash
# While the store is over its quota, a user without any permission can delete keys.
. "$(dirname "$0")/cluster.sh"
ETCD_QUOTA_BACKEND_BYTES=100000 start 1
on 1 put k v
enable_auth
echo "before the alarm: $(on 1 --user ann:secret del k | tail -n 1)"
on 1 --user root:secret put big "$(printf '%0100000d' 0)" | tail -n 1
shows "deleted 1$" "under the alarm: deleted $(on 1 --user ann:secret del k | tail -n 1)"
