# Shared by the scripts of this folder: a throwaway etcd on the loopback interface. They need etcdctl and curl.
# ETCD names another binary. A script exits with 0 if its bug shows, 1 if not, and 2 if etcd did not start.
set -u
home=$(mktemp -d)
pids=()
trap 'kill -KILL "${pids[@]}" 2>/dev/null; sleep 0.2; rm -rf "$home"' EXIT
net="127.$((RANDOM % 200 + 20)).$((RANDOM % 250))"

# start SIZE: members 1 to SIZE, whose processes are ${pids[1]} and so on.
start() {
  local i
  peers=""
  for i in $(seq "$1"); do peers+="${peers:+,}n$i=http://$net.$i:23800"; done
  for i in $(seq "$1"); do launch "$i"; done
  for i in $(seq "$1"); do on "$i" get k >/dev/null || { tail -n 3 "$home/n$i.log"; exit 2; }; done
}

# launch MEMBER: starts the process of one member. A member that was killed keeps its data.
launch() {
  "${ETCD:-etcd}" --name "n$1" --data-dir "$home/n$1" --initial-cluster "$peers" --bcrypt-cost 4 \
    --listen-peer-urls "http://$net.$1:23800" --initial-advertise-peer-urls "http://$net.$1:23800" \
    --listen-client-urls "http://$net.$1:23790" --advertise-client-urls "http://$net.$1:23790" \
    >"$home/n$1.log" 2>&1 &
  pids[$1]=$!
  disown
}

# on MEMBER ARGUMENTS: etcdctl. It prints errors too.
on() {
  ETCDCTL_API=3 etcdctl --endpoints "$net.$1:23790" --dial-timeout 30s --command-timeout 30s "${@:2}" 2>&1
}

# post MEMBER PATH JSON [CURL_FLAGS]: a request that etcdctl cannot make. Keys and values are in base64.
post() {
  curl --silent --noproxy '*' --max-time 30 "http://$net.$1:23790/v3/$2" --data "${@:3}"
}

# enable_auth [PERMISSION KEY]: adds the users root and ann, whose password is "secret". Ann gets that permission.
enable_auth() {
  on 1 user add root:secret
  on 1 user grant-role root root
  on 1 user add ann:secret
  on 1 role add staff
  on 1 user grant-role ann staff
  [ $# -eq 0 ] || on 1 role grant-permission staff "$@"
  on 1 auth enable
}

# token_of USER: a new token, for the header Authorization.
token_of() {
  post 1 auth/authenticate "{\"name\": \"$1\", \"password\": \"secret\"}" | sed 's/.*"token": *"\([^"]*\).*/\1/'
}

# crash MEMBER: the line with which it panicked, if it does within ten seconds.
crash() {
  local i
  for i in $(seq 100); do grep --max-count 1 "^panic" "$home/n$1.log" && return; sleep 0.1; done
}

# shows PATTERN OUTPUT: prints the output, and ends the script.
shows() {
  echo "$2"
  grep --quiet --extended-regexp "$1" <<<"$2"
  exit
}
