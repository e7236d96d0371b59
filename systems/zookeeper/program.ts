/** What a node runs: a JVM that starts cheaply, with a configuration file. */
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import type {
  Command,
  LogPatterns,
  Program,
  NodeContext as ProgramContext,
} from "../../cluster/services/program.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { ZooKeeperOptions } from "./options.ts";

/** Not the usual ports, which the machine's own ZooKeeper may have. */
export const PORTS = { client: 2182, quorum: 2889, election: 3889 } as const;
export const INSTALL = "apt-get install zookeeper";

const DEBIAN = "/usr/share/java";
/** Runs are short and small: one compiler, one collector, a small heap. */
const JVM = ["-Xmx256m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"];
/**
 * A simulated JVM handles few requests, so most of what it would compile never repays the cost. It also leaves out the
 * look at the free memory after each compilation, and the verification of the bytecode. Older JVMs lack these options.
 */
const SIMULATED_JVM = [
  "-XX:+IgnoreUnrecognizedVMOptions",
  "-XX:+UnlockDiagnosticVMOptions",
  "-XX:CompileThresholdScaling=20",
  "-XX:-UseDynamicNumberOfCompilerThreads",
  "-XX:-BytecodeVerificationRemote",
];
const LOGGING = [
  "showDateTime=true",
  "dateTimeFormat=yyyy-MM-dd'T'HH:mm:ss.SSSXXX",
  "showThreadName=false",
  "showShortLogName=true",
  // It logs a stack trace for every client that goes away.
  "log.org.apache.zookeeper.server.NIOServerCnxn=error",
];
/** How long a follower may take to connect and catch up. */
const INIT_MS = 10_000;

export function program(node: ProgramContext<ZooKeeperOptions>): Program {
  const { id, directory, backend, options } = node;
  const files = { "zoo.cfg": config(node), "data/myid": `${id}\n` };
  const file = `${directory}/zoo.cfg`;
  const { place } = node.plan;
  if (backend === "processes")
    return {
      files,
      command: [...java(options, place === "ssh", place === "simulated" ? SIMULATED_JVM : []), file],
    };
  return {
    files,
    command: ["zkServer.sh", "start-foreground", file],
    env: { JVMFLAGS: JVM.join(" "), JMXDISABLE: "true" },
  };
}

export function java({ home }: ZooKeeperOptions, isRemote: boolean, flags: readonly string[] = []): Command {
  return [
    "java",
    ...JVM,
    ...flags,
    "-Dzookeeper.jmx.log4j.disable=true",
    ...LOGGING.map((setting) => `-Dorg.slf4j.simpleLogger.${setting}`),
    ...["-cp", classPath(home, isRemote), "org.apache.zookeeper.server.quorum.QuorumPeerMain"],
  ];
}

/** Throws UsageError if ZooKeeper is not there. On other hosts, that shows at boot. */
function classPath(home: string | undefined, isRemote: boolean): string {
  if (home !== undefined) {
    if (isRemote || existsSync(resolve(home, "lib")))
      return `${resolve(home, "lib")}/*:${resolve(home, "conf")}`;
    throw new UsageError(`zookeeper.home: ${home} has no directory lib; name an unpacked binary release`);
  }
  if (isRemote || existsSync(`${DEBIAN}/zookeeper.jar`))
    return `${DEBIAN}/slf4j-simple.jar:${DEBIAN}/zookeeper.jar`;
  throw new UsageError(`ZooKeeper is not installed; run ${INSTALL}, or add --set zookeeper.home=DIRECTORY`);
}

function config({
  name,
  listen,
  port = PORTS.client,
  directory,
  nodes,
  options,
}: ProgramContext<ZooKeeperOptions>): string {
  const { tickMs, syncLimit, sessionTimeoutMs, snapCount, forceSync } = options;
  // A node binds the address of its own entry.
  const servers = nodes.map((peer) => [
    `server.${peer.id}`,
    `${peer.name === name ? listen : peer.address}:${PORTS.quorum}:${PORTS.election}`,
  ]);
  const settings = {
    dataDir: `${directory}/data`,
    clientPort: port,
    clientPortAddress: listen,
    maxClientCnxns: 0,
    tickTime: tickMs,
    initLimit: Math.ceil(INIT_MS / tickMs),
    syncLimit,
    minSessionTimeout: sessionTimeoutMs,
    maxSessionTimeout: sessionTimeoutMs,
    snapCount,
    forceSync: forceSync ? "yes" : "no",
    // In kilobytes: the default of 64 MB would be kept with every failed run.
    preAllocSize: 256,
    "admin.enableServer": false,
    "4lw.commands.whitelist": "srvr",
    "metricsProvider.className": "org.apache.zookeeper.metrics.impl.NullMetricsProvider",
  };
  return [...Object.entries(settings), ...(nodes.length > 1 ? servers : [])]
    .map(([setting, value]) => `${setting}=${value}\n`)
    .join("");
}

const ELECTED = /Have quorum of supporters.* zxid: (0x[\da-f]+)/;
const LOOKING = /Peer state changed: looking/;

export const logs: LogPatterns = {
  fatal: /java\.lang\.AssertionError|Unable to load database on disk/,
  events: { "become-leader": ELECTED, "step-down": LOOKING, "snapshot-begun": /Snapshotting: / },
  role(line) {
    const [, zxid] = ELECTED.exec(line) ?? [];
    if (zxid !== undefined) return { leads: true, term: epochOf(zxid) };
    return LOOKING.test(line) ? { leads: false, term: 0 } : undefined;
  },
};

/** The upper half of a zxid, which is given in hexadecimal. */
export function epochOf(zxid: string): number {
  return Number(BigInt(zxid) >> 32n);
}
