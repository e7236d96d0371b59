#!/usr/bin/env bash
# The JSON Web Token of a deleted user is refused for keys, but still gets leases.
. "$(dirname "$0")/cluster.sh"
echo secret >"$home/key"
ETCD_AUTH_TOKEN="jwt,sign-method=HS256,priv-key=$home/key" start 1
enable_auth read k
token=$(token_of ann)
on 1 --user root:secret user delete ann
echo "a read: $(post 1 kv/range '{"key": "aw=="}' --header "Authorization: $token")"
shows '"TTL"' "a lease: $(post 1 lease/grant '{"TTL": 60}' --header "Authorization: $token")"
