/** What a node runs: a server, and beside it a Sentinel if the topology has them. */
import { isAbsolute } from "node:path";
import type { LogPatterns, Program, NodeContext as ProgramContext } from "../../cluster/services/program.ts";
import type { Plan } from "../../core/plan.ts";
import { type RedisOptions, topologyOf } from "./options.ts";

/** Not the usual ports, which the machine's own Redis may have. */
export const PORT = 6380;
export const SENTINEL_PORT = 26380;
/** What Sentinels call the primary and its replicas. */
export const GROUP = "faultline";

export const PERSISTENCE: { readonly [name in RedisOptions["persistence"]]: readonly string[] } = {
  "aof-always": ['save ""', "appendonly yes", "appendfsync always"],
  "aof-everysec": ['save ""', "appendonly yes", "appendfsync everysec"],
  rdb: ["save 1 1"],
  none: ['save ""'],
  stock: [],
};

export function program(node: ProgramContext<RedisOptions>): Program {
  const { plan, options, backend } = node;
  const binary = backend === "docker" ? "redis-server" : options.binary;
  const server = [binary, "./redis.conf"];
  if (topologyOf(plan, options) !== "sentinel")
    return { files: { "redis.conf": lines(serverConfig(node)) }, command: server };
  return {
    files: {
      "redis.conf": lines([...serverConfig(node), ...replicationConfig(node)]),
      "sentinel.conf": lines(sentinelConfig(node)),
    },
    commands: [server, [binary, "./sentinel.conf", "--sentinel"]],
  };
}

// Sentinels and replicas tell each other the ports at which they listen.
program.takesSocket = (plan: Plan, options: RedisOptions): boolean =>
  topologyOf(plan, options) !== "sentinel";

function serverConfig({ listen, port = PORT, options }: ProgramContext<RedisOptions>): string[] {
  const where = isAbsolute(listen)
    ? ["port 0", `unixsocket ${JSON.stringify(listen)}`]
    : [`bind ${listen}`, `port ${port}`];
  return [...where, "protected-mode no", ...PERSISTENCE[options.persistence]];
}

function replicationConfig({
  port = PORT,
  name,
  address,
  nodes: [first],
  options,
}: ProgramContext<RedisOptions>): string[] {
  return [
    `replica-announce-ip ${address}`,
    "repl-diskless-sync-delay 0",
    `min-replicas-to-write ${options.minReplicas}`,
    // Replicas report once a second.
    `min-replicas-max-lag ${Math.max(2, Math.ceil(options.downAfterMs / 1_000))}`,
    ...(name === first.name ? [] : [`replicaof ${first.address} ${port}`]),
  ];
}

/** Sentinels are configured with all nodes: discovery would take up to ten seconds. */
function sentinelConfig({
  port = PORT,
  name,
  id,
  address,
  listen,
  nodes,
  options,
}: ProgramContext<RedisOptions>): string[] {
  const [first, ...replicas] = nodes;
  const runId = (of: number): string => String(of).padStart(40, "0");
  return [
    `bind ${listen}`,
    `port ${SENTINEL_PORT}`,
    "protected-mode no",
    `sentinel myid ${runId(id)}`,
    `sentinel announce-ip ${address}`,
    `sentinel monitor ${GROUP} ${first.address} ${port} ${Math.floor(nodes.length / 2) + 1}`,
    `sentinel down-after-milliseconds ${GROUP} ${options.downAfterMs}`,
    `sentinel failover-timeout ${GROUP} ${2 * options.downAfterMs}`,
    ...replicas.map((replica) => `sentinel known-replica ${GROUP} ${replica.address} ${port}`),
    ...nodes
      .filter((peer) => peer.name !== name)
      .map((peer) => `sentinel known-sentinel ${GROUP} ${peer.address} ${SENTINEL_PORT} ${runId(peer.id)}`),
  ];
}

function lines(config: readonly string[]): string {
  return `${config.join("\n")}\n`;
}

const PROMOTED = /(?:MASTER|PRIMARY) MODE enabled/;
const DEMOTED = /(?:REPLICAOF|SLAVEOF) \S+ enabled/;
/** How a node that starts as the primary shows. A line begins with the process's id and its role. */
const FOLLOWED = /^\d+:M .* asks for synchronization/;

export const logs: LogPatterns = {
  fatal: /BUG REPORT START/,
  expectedExit: /AOF fsync policy is 'always'.*Exiting/,
  events: { "become-leader": PROMOTED, "step-down": DEMOTED, "failover-begun": /\+try-failover/ },
  role(line) {
    if (DEMOTED.test(line)) return { leads: false, term: 0 };
    return PROMOTED.test(line) || FOLLOWED.test(line) ? { leads: true, term: 0 } : undefined;
  },
};
