/**
 * Faults that wait for their moment. A random schedule rarely hits between a leader's first append and its
 * first commit; a listener on the protocol's events always does. Figure 8 of the Raft paper did not occur in 540,000
 * simulated seconds of random faults, and occurred within half a CPU-second when new leaders were isolated.
 */
import { CALL_ACKNOWLEDGED, CALL_BEGUN, type Fault } from "../../core/fault.ts";
import {
  compact,
  crash,
  defragment,
  freeze,
  isolate,
  mute,
  starve,
  withLinks,
  withPowerOn,
} from "./actions.ts";
import { atActivity, atEvents, atOperations } from "./aims.ts";
import { type AimedFault, aimedFault } from "./span.ts";

const AIMED: readonly AimedFault[] = [
  atEvents({
    name: "leader-hunt",
    summary: "isolates or kills nodes right after they become leader",
    colour: "#922b21",
    leastNodes: 3,
    on: ["become-leader"],
    provokedBy: "transfer",
    actions: [isolate, isolate, mute, crash],
    chances: [0.3, 0.7, 1],
    holdMs: [100, 4_000],
    lagMs: 20,
  }),
  atEvents({
    name: "commit-hunt",
    summary: "hits a leader at the first commit of its term",
    colour: "#7b241c",
    leastNodes: 3,
    on: ["first-commit-of-term"],
    provokedBy: "transfer",
    actions: [isolate, crash, freeze],
    chances: [0.3, 0.7],
    holdMs: [100, 4_000],
    lagMs: 10,
  }),
  atEvents({
    name: "voter-restart",
    summary: "restarts nodes right after they voted, before the next vote request",
    colour: "#af601a",
    leastNodes: 2,
    on: ["vote-granted", "become-candidate"],
    provokedBy: "transfer",
    actions: [crash],
    needs: ["processes"],
    chances: [0.1, 0.5, 1],
    holdMs: [1, 30],
    lagMs: 5,
  }),
  atEvents({
    name: "truncation-hunt",
    summary: "restarts nodes right after they truncated conflicting log entries",
    colour: "#a04000",
    leastNodes: 3,
    on: ["log-truncated"],
    provokedBy: "depose",
    actions: [crash],
    needs: ["processes"],
    chances: [0.5, 1],
    holdMs: [1, 200],
    lagMs: 5,
  }),
  atEvents({
    name: "snapshot-hunt",
    summary: "hits nodes while they save, send or restore a snapshot",
    colour: "#1f618d",
    leastNodes: 2,
    on: ["snapshot-begun", "snapshot-sent", "snapshot-saved", "snapshot-restored"],
    provokedBy: "snapshot",
    actions: [crash, freeze, isolate],
    chances: [0.1, 0.5],
    holdMs: [1, 2_000],
    lagMs: 20,
  }),
  atEvents({
    name: "lease-hunt",
    summary: "pauses or isolates the leader when a lease is about to expire",
    colour: "#6c3483",
    leastNodes: 2,
    on: ["lease-expired"],
    actions: [freeze, isolate],
    chances: [0.3, 1],
    holdMs: [500, 6_000],
    lagMs: 5,
  }),
  atEvents({
    name: "member-hunt",
    summary: "hits nodes right after they applied a membership change",
    colour: "#0e6655",
    leastNodes: 3,
    on: ["config-applied"],
    provokedBy: "membership",
    actions: [crash, freeze, isolate],
    chances: [0.2, 0.6],
    holdMs: [1, 3_000],
    lagMs: 20,
  }),
  atEvents({
    name: "compaction-hunt",
    summary: "compacts the store just as a watch has to catch up",
    colour: "#566573",
    on: ["watch-from-past", "watch-paused"],
    actions: [compact],
    needs: ["admin"],
    chances: [0.2, 1],
    holdMs: [0, 0],
    lagMs: 20,
  }),
  atEvents({
    name: "watch-hunt",
    summary: "slow watchers: a node's clients read nothing for a while",
    colour: "#21618c",
    on: ["watch-from-past", "watch-from-future", "watch-progress"],
    actions: [starve],
    needs: ["clients"],
    chances: [0.1, 0.5],
    holdMs: [100, 3_000],
    lagMs: 20,
  }),
  atEvents({
    name: "event-hunt",
    summary: "kills, pauses or isolates nodes at any event that the system declares, the rare ones first",
    colour: "#784212",
    actions: [crash, crash, freeze, withLinks(isolate, crash)],
    needs: ["processes"],
    chances: [0.2, 0.5, 1],
    holdMs: [1, 2_000],
    lagMs: 30,
  }),
  atEvents({
    name: "defragment-hunt",
    summary: "defragments a node at any event that the system declares, such as receiving a snapshot",
    colour: "#424949",
    actions: [defragment],
    needs: ["maintenance"],
    chances: [1],
    holdMs: [0, 0],
    lagMs: 10,
  }),
  atOperations({
    name: "ack-hunt",
    summary: "kills a node, the leader or all nodes right after an operation was acknowledged",
    colour: "#943126",
    on: CALL_ACKNOWLEDGED,
    actions: [crash],
    whom: ["called", "leader", "all", "all"],
  }),
  atOperations({
    name: "call-hunt",
    summary: "kills, pauses or isolates a node or the leader while an operation is in flight",
    colour: "#9c640c",
    on: CALL_BEGUN,
    actions: [crash, freeze, withLinks(isolate, crash)],
    whom: ["called", "leader"],
  }),
  atActivity({
    name: "io-hunt",
    summary: "kills, pauses or isolates a node right after a message, an fsync or a new line of its log",
    colour: "#5d2a0a",
    actions: [crash, crash, freeze, withLinks(isolate, crash)],
  }),
];

export const aimedFaults: readonly Fault[] = AIMED.map(aimedFault);

/** The form of a triggered fault whose kills never cut the power. Any other fault is returned as it is. */
export function withoutPowerLoss(fault: Fault): Fault {
  const aimed = AIMED[aimedFaults.findIndex(({ open }) => open === fault.open)];
  return aimed
    ? { ...fault, open: aimedFault({ ...aimed, actions: aimed.actions.map(withPowerOn) }).open }
    : fault;
}
