#!/usr/bin/env bash
# A new member that ends during the first write of its database crashes at every later start.
# A limit on the size of files cuts that write short, as a kill between two of its pages does.
. "$(dirname "$0")/cluster.sh"
member() {
  timeout 20 "${ETCD:-etcd}" --data-dir "$home/n1" --listen-peer-urls "http://$net.1:23800" \
    --listen-client-urls "http://$net.1:23790" --advertise-client-urls "http://$net.1:23790" 2>&1
}
: "$(ulimit -f 12 && member)"
shows "SIGBUS" "the next start: $(member | grep --max-count 1 "SIGBUS")"
