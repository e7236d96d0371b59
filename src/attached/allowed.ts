/** The built-in workloads and faults that may run on a cluster with other users. Whatever is not listed is refused. */
import {
  type CommandsByName,
  faultsOf,
  healOf,
  isConfirmed,
  scopeOf,
} from "../../cluster/attached/commands.ts";
import { type Admin, REQUESTS } from "../../cluster/attached/operator.ts";
import { type Fault, type FaultEffect, haltsNodes, takesShape } from "../../core/fault.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import { commandFault } from "../../nemesis/command.ts";
import { confirmed } from "../../nemesis/confirmation/confirmed.ts";

/** The allowed workloads, by client. They stay within their namespace, and their checkers tolerate the writes of others. */
const WORKLOADS: { readonly [client: string]: readonly string[] } = {
  etcd: [
    ...[
      "register",
      "set",
      "bank",
      "append",
      "wr",
      "counter",
      "unique-ids",
      "queue",
      "config",
      "long-fork",
      "g2",
    ],
    ...["monotonic", "sequential", "causal", "lock", "election", "lease", "registry", "watch", "none"],
  ],
  "zookeeper-server": ["sequential", "watch", "session"],
  "list-append": ["append"],
  "rw-register": ["wr"],
  transaction: ["isolation"],
  ...Object.fromEntries(
    ["register", "set", "counter", "unique-ids", "queue", "bank", "lock", "none"].map((name) => [
      name,
      [name],
    ]),
  ),
};

/** The faults that the proxies inject into the connections of the run's own clients. */
export const LINK_FAULTS: readonly string[] = [
  ...[
    "lost-request",
    "lost-reply",
    "late-reply",
    "slowdown",
    "outage",
    "reset",
    "delay",
    "loss",
    "rate",
    "hold",
  ],
];

/** The faults that send the requests of a system's `admin`. A run has them only if the user names them. */
export const REQUEST_FAULTS: readonly string[] = ["snapshot", "transfer", "transfer-cut", "membership"];

/** The commands that each fault runs on the nodes that it chooses. */
export const COMMANDS: ReadonlyMap<string, readonly string[]> = new Map([
  ["kill", ["kill"]],
  ["stop", ["stop"]],
  ["pause", ["pause"]],
  ["partition", ["partition"]],
  ["rolling-restart", ["stop"]],
  ["ack-hunt", ["kill"]],
  ["call-hunt", ["kill", "pause"]],
  ["one-way", ["partition"]],
  ["flapping", ["partition"]],
  ["transfer-cut", ["partition"]],
]);

const EFFECTS_OF_COMMANDS = new Map<string, FaultEffect>([
  ["kill", "down"],
  ["stop", "down"],
  ["pause", "paused"],
  ["partition", "cut"],
]);

/** Names that a command may have although a built-in fault has them. */
export const COMMANDED: readonly string[] = [...EFFECTS_OF_COMMANDS.keys()];

const COMMANDS_OF_EFFECTS: { readonly [effect: string]: readonly string[] } = {
  down: ["kill", "stop"],
  paused: ["pause"],
  cut: ["partition"],
  flapping: ["partition"],
};

const ONLY_COMMANDS = "Faultline changes such a cluster only through your commands";

export function isAllowed({ name, client = "etcd" }: WorkloadFactory<unknown>): boolean {
  return Object.hasOwn(WORKLOADS, client) && WORKLOADS[client]?.includes(name) === true;
}

/** The variant of a built-in fault, or of a command's fault, for an attached cluster; or the reason why it is refused. */
export function adapted(
  fault: Fault,
  commands: CommandsByName,
  nodes: number,
  admin: Admin | undefined,
): Fault | string {
  const { name, colour } = fault;
  if (LINK_FAULTS.includes(name)) return { ...fault, needs: ["links", "connections"], leastNodes: 1 };
  if (fault.needs.includes("requests")) return admin === undefined ? ONLY_COMMANDS : fault;
  if (REQUEST_FAULTS.includes(name)) {
    const lack = lackOfRequests(fault, admin);
    if (lack !== undefined || !COMMANDS.has(name)) return lack ?? fault;
  }
  const needed = COMMANDS.get(name) ?? (fault.needs.includes("commands") ? [name] : undefined);
  if (needed === undefined) return ONLY_COMMANDS;
  for (const each of needed) {
    const command = commands[each];
    if (command === undefined)
      return `it needs commands; add --command ${each}=… --command ${healOf(each)}=…`;
    const scope = scopeOf(command);
    const canAim = each === "partition" ? scope === "pair" : scope === "node" || nodes === 1;
    if (canAim && COMMANDS.has(name)) continue;
    if (each === name) return commandFault(name, scope === "node", colour);
    return `the command ${each} has to name ${each === "partition" ? "a {{ peer.host }}" : "its {{ node }}"}`;
  }
  return fault;
}

/** Why the system cannot make the requests of one of the `REQUEST_FAULTS`, if it cannot. */
export function lackOfRequests({ needs }: Fault, admin: Admin | undefined): string | undefined {
  if (admin === undefined) return ONLY_COMMANDS;
  const missing = needs.flatMap((each) => REQUESTS.get(each) ?? []).filter((each) => !admin[each]);
  return missing.length > 0 ? `the system has to declare admin.${missing.join(" and admin.")}` : undefined;
}

/** A fault that runs commands, halts nodes or cuts links counts only if something shows its effect. */
export function onEvidence(fault: Fault, commands: CommandsByName, isOwn: boolean): Fault {
  const { name, effect } = fault;
  const runsCommands = !isOwn && (fault.needs.includes("commands") || COMMANDS.has(name));
  if (!runsCommands && !(isOwn && (haltsNodes(effect) || takesShape(effect)))) return fault;
  const given = commandsOf(name, commands, isOwn);
  // A project's own fault may run any command, but its effect tells which of the usual commands are not its own.
  const own = given.filter(
    (each) => !isOwn || !COMMANDED.includes(each) || COMMANDS_OF_EFFECTS[effect ?? ""]?.includes(each),
  );
  // A fault that only cuts links has the effect of that command. A hunt halts its victims for only a part of its time.
  const command = own.length === 1 && own[0] === "partition" ? "partition" : name;
  // A project's own fault need not run any command.
  const hasConfirmation = !isOwn && own.every((each) => isConfirmed(each, commands));
  return confirmed(fault, {
    commands: own,
    effect: effect ?? EFFECTS_OF_COMMANDS.get(command),
    hasConfirmation,
  });
}

/** The names of the commands that a fault may run, without their heals. A project's own fault may run any. */
export function commandsOf(fault: string, commands: CommandsByName, isOwn: boolean): readonly string[] {
  const given = faultsOf(Object.keys(commands));
  return isOwn ? given : (COMMANDS.get(fault) ?? [fault]).filter((name) => given.includes(name));
}
