/** The store of this repository, each member a process of `faultline kv start` from this same installation. */

import type { ContainerSystem } from "../../cluster/docker/definition.ts";
import { program, serverBundle } from "../../cluster/installation.ts";
import { ONLY_PROCESS, SPARES_PROJECT } from "../../cluster/services/launch.ts";
import type { Plan } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { admin, leads, ready } from "../etcd/admin.ts";
import { watchEvents } from "../etcd/client/reporting.ts";
import { clientUrl, founderFlags, lapseFlags, memberFlags, PORTS, rootFlags } from "../etcd/members.ts";
import { plantedBugs } from "./bugs/catalogue.ts";
import { LOGGED } from "./live/log.ts";
import type { RaftKvOptions } from "./options.ts";
import { EXPERIMENT, type Experiment } from "./server/experiment.ts";

/** `faultline kv` alone, which starts in half the time. */
const SERVER = "src/cli/kv-main";
/** Where an image has the server. */
const PACKED = "/opt/faultline/faultline-kv.cjs";
/** Levels of pino: what comes after "error". */
const FATAL = 60;
/** How Node ends a process whose code has thrown. */
const UNCAUGHT =
  /^(?:Uncaught )?\w*(?:Error|Exception)\b.*:|^#\s*Fatal error|^FATAL ERROR|faultline: (internal error|the harness broke)/;

const ROLES = ["become-leader", "become-follower", "become-candidate"];

/** Throws UsageError if the plan asks real nodes for what only simulated ones have. */
function checkReal({ bug }: Plan, { peerTransport }: RaftKvOptions): void {
  if (peerTransport === "datagram")
    throw new UsageError("raftkv.peerTransport: real members speak by streams; datagrams are simulated only");
  if (plantedBugs.some(({ name, area }) => name === bug && area === "client"))
    throw new UsageError(
      `bug ${bug} is planted in the simulator's client; other bugs are found on real members`,
    );
}

const server = (): string[] => [process.execPath, program(SERVER)];

export const real: Omit<ContainerSystem<RaftKvOptions>, "name"> = {
  image: () => ({ copy: { [PACKED]: serverBundle("serving") }, entrypoint: [], dataDirectory: "/data" }),
  program(node) {
    const { plan, options, backend } = node;
    checkReal(plan, options);
    const { peerTransport: _, ...settings } = options;
    // The seed chooses the first leader, so that no node leads more often. Virtual time costs nothing to wait for.
    const standsFirst =
      plan.place !== "simulated" && node.name === node.nodes[plan.seed % node.nodes.length]?.name;
    const experiment: Experiment = { bug: plan.bug, raftkv: settings, ...(standsFirst && { standsFirst }) };
    return {
      command: [
        ...(backend === "docker" ? ["node", PACKED] : [process.execPath, serverBundle("serving")]),
        "start",
        ...memberFlags({ ...node, cluster: node.nodes }),
        ...lapseFlags(plan),
      ],
      env: { [EXPERIMENT]: JSON.stringify(experiment) },
      createDirectory: false,
      [SPARES_PROJECT]: true,
      [ONLY_PROCESS]: true,
    };
  },
  ports: PORTS,
  ready,
  leads,
  quorum: "majority",
  journal: "raft",
  syncsDirectories: true,
  failoverMs: ({ tickMs, electionTicks }) => 2 * tickMs * electionTicks,
  admin: {
    ...admin,
    keptEntries: ({ snapshotEvery, catchUpEntries }) => snapshotEvery + catchUpEntries,
    backup: {
      save: ({ address, plan }, file) => [
        ...server(),
        "snapshot",
        "save",
        ...rootFlags(plan),
        file,
        "--endpoint",
        clientUrl(address),
      ],
      restore: (node, file) => [
        ...server(),
        "snapshot",
        "restore",
        file,
        ...founderFlags({ ...node, cluster: node.nodes }),
      ],
    },
  },
  clientEvents: watchEvents,
  logs: {
    events: Object.fromEntries(LOGGED.map((kind) => [kind, new RegExp(`"msg":"${kind}"`)])),
    role(line) {
      const entry = line.includes('"become-') ? parsed(line) : undefined;
      if (entry === undefined || !ROLES.includes(entry.msg)) return undefined;
      return { leads: entry.msg === "become-leader", term: entry.term };
    },
    fatal(line) {
      const entry = parsed(line);
      if (entry === undefined) return UNCAUGHT.test(line);
      return entry.level === FATAL && `${entry.msg}: ${entry.reason}`;
    },
    // A new member asks its peers for its identity, and exits if they do not respond in time. Being unknown to them is
    // a real error.
    expectedExit: /cannot join the cluster: \S+: /,
  },
};

/** An entry of the log; undefined if the line is none. */
function parsed(
  line: string,
):
  | { readonly level: unknown; readonly msg: string; readonly reason: string; readonly term: number }
  | undefined {
  if (!line.startsWith("{")) return undefined;
  try {
    const { level, msg, reason, term } = JSON.parse(line) as { readonly [field: string]: unknown };
    return { level, msg: String(msg), reason: String(reason ?? ""), term: Number(term) };
  } catch {
    return undefined;
  }
}
