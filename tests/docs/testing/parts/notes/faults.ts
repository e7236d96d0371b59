/** The words of the faults' entries, beyond their summaries. */
import type { Notes } from "../markdown.ts";

/** What a field means, unless the entry of its fault says otherwise. */
export const FIELDS: Notes = {
  target: "the [nodes to hit](#targets)",
  shape: "the [links to cut](#shapes-of-a-partition)",
  from: "hits only the connections that these callers open: a target such as `api`, or `clients` for Faultline's own clients",
  oneWay: "if `true`, hits only what the target sends, and not what it receives",
  nth: "which requests or replies are hit, as a number or a list such as `[2, 5]`; the first by default",
  at: "with `nth`, whether a `request` or a `reply` is hit",
  aimMs: "waits up to this long for a system call, and crashes the node right after that call",
  atStartup: "with `aimMs`, restarts the node first, so that the crash interrupts its startup",
  afterSystemCall: "with `aimMs`, the [system call](#restart) to wait for",
  byte: "the offset at which the reply is split or cut",
  file: "damages only a file whose path contains this text; `wal` or `snap` if the system has the ability `members`",
  on: "the node that receives the request, even if that node is cut off; by default the leader, and then the other nodes",
  chance: "how likely an event is to trigger the fault, from 0 to 1",
  lagMs: "the longest wait between the event and the fault",
  holdMs: "how long each hit lasts, such as how long a node stays down, paused or cut off",
  event: "the event to wait for; only `event-hunt` and `defragment-hunt` use this field",
  f: "the operation that triggers the fault, such as `write`",
  whom: "the nodes to hit: `called` for the node that received the operation, `leader`, or `all`",
};

interface Entry {
  readonly note?: string;
  readonly fields?: Notes;
}

const ABRUPT: Entry = { fields: { nth: "with `aimMs`, which of the matching calls causes the crash" } };
const DATAGRAMS =
  "A stream such as TCP is not affected. To use this fault on the Raft KV in the simulator, set `raftkv.peerTransport=datagram`.";
const MAY_EXIT = "A node may exit after such an error. That is no crash, and Faultline restarts the node.";
const OPT_IN = "A hunt uses this fault only if `--faults` or the system's `swarm.faults` names it.";
const DAMAGE =
  "The fault kills the node, damages one file, and starts the node again. A node may refuse to start. Faultline then undoes the damage, or replaces the member if the system has the ability `members`.";
const ALL_REPLIES = "which replies are hit, as a number or a list; all by default";
const HELD_REPLY = "how long a reply is delayed, unless the heal comes sooner; 5000 by default";

export const ENTRIES: { readonly [fault: string]: Entry } = {
  "one-way": { fields: { shape: "`mute` if the node cannot send, or `deaf` if it cannot receive" } },
  flapping: {
    fields: { periodMs: "the network is cut for this long, then connected for this long, and so on" },
  },
  outrun: {
    note: "The isolation lasts at most five minutes. For a short run, lower `raftkv.snapshotEvery` and `raftkv.catchUpEntries`, or `etcd.snapshotCount`.",
  },
  kill: ABRUPT,
  power: ABRUPT,
  "compact-kill": { fields: { afterMs: "the time from the acknowledged compaction until the kill" } },
  restart: {
    note: "With `afterSystemCall`, the fault instead crashes the node once, right after a certain call. That works only in the simulator.",
    fields: {
      downMs: "how long a node stays down",
      everyMs: "the time between two restarts",
      power: "if `true`, the node loses power, and so may lose the writes that it has not synced",
      afterSystemCall:
        "a `name` and a `target`: a system call such as `fsync` with a file, or `request` or `reply` with an operation such as `POST /raft/requestVote`",
      nth: "which of the matching calls causes the crash; with `nth: 3`, the node survives the first two",
    },
  },
  "rolling-restart": {
    note: "The fault counts only if it has reached all its nodes before its heal.",
    fields: { downMs: "how long each node stays down, and the least time until the next node stops" },
  },
  clock: {
    note: "The heal steps the clocks back to true time.",
    fields: {
      kind: "`jump-forward`, `jump-back`, `drift`, or `strobe`, which jumps back and forth",
      rate: "how fast a drifting clock runs, so that `1.05` gains 5%; on real backends, only the wall clock drifts",
      byMs: "the size of each jump",
    },
  },
  "region-outage": { fields: { target: "a region, or a [node](#targets) whose region is hit" } },
  "region-partition": { fields: { target: "a region, or a [node](#targets) whose region is hit" } },
  delay: {
    fields: {
      delayMs: "the time that is added to each message",
      jitterMs: "the mean of a further random delay, which has an exponential distribution",
    },
  },
  loss: {
    fields: {
      loss: "the probability that a packet is lost",
      nth: "in place of a probability, the requests or replies to hit, as a number or a list",
      delayMs: "with `nth`, how long those messages are delayed; 200 by default",
    },
  },
  duplicate: { note: DATAGRAMS, fields: { duplicate: "the probability that a datagram arrives twice" } },
  reorder: { note: DATAGRAMS, fields: { reorder: "the probability that a datagram is overtaken" } },
  rate: { fields: { rate: "messages per second" } },
  corrupt: {
    fields: {
      corrupt: "the probability that a message is corrupted",
      nth: "in place of a probability, the requests or replies to hit, as a number or a list",
    },
  },
  reset: {
    fields: {
      everyMs: "the time between two resets",
      clients: "without a `target`, `true` includes the connections of clients",
    },
  },
  "late-reply": { fields: { delayMs: HELD_REPLY } },
  slowdown: { fields: { delayMs: HELD_REPLY } },
  "error-reply": {
    note: "An error is injected only where the real server could return it. The server really aborts the open SQL transaction or Redis `MULTI`, so its log may show `error_injected_by_faultline`. Over TLS, only Node.js programs get errors, and only those of HTTP and gRPC.",
    fields: {
      nth: "which calls are hit, among those that can get an error; all by default",
      error: "one of the errors below",
    },
  },
  "split-reply": { fields: { nth: ALL_REPLIES } },
  "cut-reply": {
    fields: { nth: ALL_REPLIES, whole: "if `true`, the connection closes before any of the reply arrives" },
  },
  "long-pause": {
    fields: {
      target: "the caller, which is paused when it receives a reply, and stays paused until the heal",
      nth: "the call after which the caller is paused; repeats of a call do not count",
      refuse: "if `true`, clients cannot connect to the paused node, as if a load balancer had taken it out",
    },
  },
  "slow-commit": {
    note: "Later rows of PostgreSQL or MariaDB then become visible first, so a poller that remembers the highest id skips the held row. The fault holds no write over TLS, no `COPY`, and no query that has its own `COMMIT`.",
    fields: {
      nth: "which commits are held",
      chance: "the probability that a commit is held",
      delayMs: "how long a commit is held; by default it waits briefly for a later write",
    },
  },
  "idle-drop": {
    note: "After the heal, an end that sends something gets a reset. An end that only waits is never notified.",
    fields: { idleMs: "how long a connection must have been idle" },
  },
  demote: {
    note: "A demoted connection refuses writes with `25006` in PostgreSQL, `1290` in MariaDB and `READONLY` in Redis, so your service must replace its connections, as ioredis does only with `reconnectOnError`. Leave this fault out if your database has no standby. Leave it out too if your service detects standbys inside a stored function or a view, or with a MariaDB statement that it has prepared earlier, since these still report a primary.",
    fields: {
      keepOpen:
        "if `true`, the heal leaves connections to Redis open and read-only, as it always does for SQL",
    },
  },
  "new-address": {
    note: "A caller that was configured with the IP address, or has it from `/etc/hosts`, is not affected.",
  },
  "watch-outage": { note: "The fault hits a node that has a watch on etcd, a `SUBSCRIBE` or a `LISTEN`." },
  "disk-slow": {
    note: "Ordinary writes only reach the page cache, and do not wait. To imitate a disk that is slow for a whole simulated run, set `disk.syncMs` instead.",
    fields: {
      latencyMs: "the time that is added to an fsync, or to a write with `O_SYNC`, `O_DSYNC` or `O_DIRECT`",
      probability: "how likely each of these is to be delayed; 1 by default",
    },
  },
  "disk-error": { note: MAY_EXIT, fields: { probability: "how likely each write or fsync is to fail" } },
  "disk-full": { note: MAY_EXIT },
  "sync-error": {
    note: `The lost data stays in the page cache, so add \`power\` to catch a store that retries a failed fsync. ${MAY_EXIT}`,
  },
  "bit-flip": {
    note: `${DAMAGE} Only on such a system does a hunt use this fault without your naming it.`,
    fields: { bits: "how many bits are flipped" },
  },
  truncate: { note: `${DAMAGE} ${OPT_IN}`, fields: { bytes: "how many bytes are cut off" } },
  "disk-loss": {
    note: `Faultline supplies the definition's \`files\` and runs its \`init\` again, but not its \`setup\`. The node must rejoin the cluster by itself, unless the system has the ability \`members\`. ${OPT_IN}`,
  },
  membership: {
    note: "The store need not survive the loss of a node until five seconds have passed without a fault. To test a failover after a change, put `{ wait: 5 }` before the next fault.",
    fields: {
      change: "`remove` or `add`; if no node has been removed, `add` removes the target first",
      learner: "if `true`, the new member first joins as a learner",
      estranged: "if `true`, the new member joins while it cannot reach one follower",
      paired: "if `true`, two removals are requested at once",
    },
  },
  transfer: {
    note: "A store may accept a transfer and ignore it, so the fault counts only if the leadership moves within 2 s. The verdict names any transfer whose move Faultline could not see.",
    fields: { target: "the new leader" },
  },
  "transfer-cut": {
    fields: {
      target: "has no effect; the new leader is picked at random",
      whom: "the node to isolate: `leader` or `successor`",
      deaf: "if `true`, that node can still send, but receives nothing",
    },
  },
  compact: {
    fields: {
      from: "in a system of services, the caller to cut off",
      cutOff: "if `true`, a random caller is cut off",
    },
  },
  restore: { fields: { ageMs: "in a system of services, the age of the backup; 2000 by default" } },
  depose: {
    fields: { lagMs: "the time from the new leader's first commit until the old leader is resumed" },
  },
  quota: { fields: { room: "roughly how many bytes are left until the quota is reached" } },
  "at-call": {
    note: "The command `explore` injects this fault for you.",
    fields: {
      action: "`lost-request`, `lost-reply`, `closed-reply`, `late-request`, `late-reply`, `kill` or `pause`",
      forMs: "how long the message is late, or the caller is down or paused",
      calls:
        "in place of the other fields, a list of calls to hit, each with `action`, `from`, `to`, `operation` and `nth`",
    },
  },
  stall: {
    note: "[The guide to stalls](../guides/stalls.md) shows how to find a point. The system need not serve requests until the heal. Go programs must be built with Go 1.18 or newer, and get `GOMAXPROCS=2` unless their `env` sets that variable.",
    fields: {
      chance: "in place of the other fields, the probability that a thread is held at each new point",
      call: "the system call before which the thread is held, such as `fsync`, or `clock_gettime` for a read of the clock",
      in: "the innermost function outside the standard library that makes the call, such as `raft.(*Raft).dispatchLogs`",
      nth: "with `nth: 3`, a thread is held when the point is reached for the third time; 1 by default",
    },
  },
  bandwidth: {
    note: `Each direction of each link has the limit, which includes the headers of packets. The links of clients are not limited. ${OPT_IN}`,
    fields: {
      peer: "narrows only the link to this node",
      limit:
        "such as `10Mbit/s`, `10Mbps`, `500kB/s` or a number of bytes per second, and at least `1kB/s`; by default the plan's `bandwidthLimit`",
    },
  },
  "cpu-slow": {
    note: `The node runs until it has used its share of 100 ms, and then stands still for the rest of that period. The fault counts only if the node reaches the limit. A container runtime may round the limit, so the history has the limit that the kernel \`enforced\`. ${OPT_IN}`,
    fields: {
      limit:
        "a share of one core from `0.1%` to `100%`, such as `5%`, `0.05` or `50m`; by default the plan's `cpuLimit`",
    },
  },
};

/** The errors of `error-reply`. */
export const ERROR_ROWS: readonly (readonly [protocol: string, errors: string, calls: string])[] = [
  ["HTTP", "429 503", "any request; the response has `Retry-After: 1`"],
  ["HTTP", "504 502 500", "any request"],
  [
    "gRPC",
    "UNAVAILABLE DEADLINE_EXCEEDED INTERNAL",
    "any call; calls to etcd get only `UNAVAILABLE` and its second form",
  ],
  ["etcd", "etcd-timeout", "reads, writes, compactions and changes of leases"],
  ["etcd", "etcd-leader-failure etcd-connection-lost etcd-too-many-requests", "the same, except reads"],
  ["etcd", "etcd-no-space", "puts, and grants of leases"],
  ["etcd", "etcd-leader-changed", "reads"],
  [
    "PostgreSQL",
    "40001",
    "statements and commits that can fail to serialize at the level that the caller has set",
  ],
  ["PostgreSQL", "40P01", "statements that can deadlock"],
  ["MariaDB", "1213", "statements that can deadlock"],
  ["Redis", "READONLY", "writes"],
  ["Redis", "OOM", "writes that need memory, and any command within `MULTI`"],
  ["Redis", "LOADING", "commands that access data, and `PING`"],
];

/** What a real cluster needs for the abilities that do not come from `admin`. */
export const REQUIREMENTS: readonly (readonly [abilities: string, requirement: string])[] = [
  ["processes links connections activity", "nothing"],
  ["traffic stalls", "not available; only the simulator has these abilities"],
  ["packets clients", "root, or nodes in Docker"],
  ["regions", "the ability `packets`, and `regions` in the plan"],
  ["cpus", "nodes in Docker, or in Podman 4.3 or newer, with the cgroup controller `cpu`"],
  ["clocks", "Node.js programs, or Linux on x86-64"],
  ["disks power", "root and FUSE, even with Docker"],
  ["events", "`logs.events` or `clientEvents` in the definition"],
  ["upgrades", "another version in the plan, as `--upgrade-to` gives it"],
];

/** The keys of a service in a Compose file. */
export const COMPOSE_KEYS: readonly (readonly [keys: string, effect: string])[] = [
  [
    "image platform build command entrypoint environment env_file extends profiles user group_add working_dir hostname extra_hosts init tmpfs stop_signal stop_grace_period cap_add cap_drop security_opt sysctls ulimits shm_size mem_limit mem_reservation memswap_limit cpus cpu_shares cpuset pids_limit oom_score_adj",
    "These keys work as in Docker Compose.",
  ],
  ["volumes secrets configs", "Each run gets new volumes, and copies of the files that you mount."],
  [
    "deploy scale",
    "The number of replicas and the resource limits apply. `deploy.restart_policy.condition` works as `restart` does.",
  ],
  ["depends_on healthcheck", "These keys decide the order of the first start."],
  [
    "networks links container_name",
    "These keys give a service further host names. All services share one network, and reach only each other.",
  ],
  [
    "ports expose",
    "No port is published. By default, clients connect to the first TCP port that the service lists, or else to that of its Dockerfile's `EXPOSE`.",
  ],
  ["restart", "This key applies only to helpers. A node is restarted only by a fault."],
  ["read_only", "This key applies unless files are copied to a path outside the service's volumes."],
  [
    "dns dns_opt dns_search pull_policy labels label_file annotations logging attach develop tty stdin_open",
    "These keys are not applied.",
  ],
  [
    "privileged devices network_mode",
    "These keys are refused, except for `privileged: false` and a `network_mode` of `bridge` or `default`.",
  ],
];
