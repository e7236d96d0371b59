#!/usr/bin/env bash
# An alarm request with an action that does not exist crashes the member.
. "$(dirname "$0")/cluster.sh"
start 1
post 1 maintenance/alarm '{"action": 99}'
shows "panic" "the member's log: $(crash 1)"
