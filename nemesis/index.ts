/** The faults by name. */

import type { Fault } from "../core/fault.ts";
import { atCall } from "./aimed/at-call.ts";
import { aimedFaults } from "./aimed/faults.ts";
import { clock } from "./clock/skew.ts";
import { adminFaults } from "./consensus/admin.ts";
import { membership } from "./consensus/membership.ts";
import { depose } from "./consensus/stale-leader.ts";
import { transfer, transferCut } from "./consensus/transfer.ts";
import { callFaults } from "./dependency/calls.ts";
import { slowCommit } from "./dependency/slow-commit.ts";
import { staleFaults } from "./dependency/stale.ts";
import { watchOutage } from "./dependency/watch-outage.ts";
import { quota } from "./disk/quota.ts";
import { diskFaults, diskLoss, rotFaults } from "./disk/storage.ts";
import { limitFaults } from "./limits.ts";
import { connectionFaults, reset } from "./network/connection.ts";
import { packetFaults } from "./network/packet.ts";
import { flapping, oneWay, outrun, partition } from "./network/partition.ts";
import { regionFaults } from "./network/region.ts";
import { compactKill, kill, pause, power, restart, rollingRestart, stop } from "./process/lifecycle.ts";
import { stall } from "./process/stall.ts";
import { upgrade } from "./process/upgrade.ts";

/**
 * The built-in faults.
 *
 * @example
 * const partition = faults.find(({ name }) => name === "partition");
 */
export const faults: readonly Fault[] = [
  partition,
  oneWay,
  flapping,
  outrun,
  kill,
  compactKill,
  stop,
  pause,
  power,
  restart,
  rollingRestart,
  clock,
  ...regionFaults,
  ...packetFaults,
  reset,
  ...connectionFaults,
  ...callFaults,
  slowCommit,
  ...staleFaults,
  watchOutage,
  ...diskFaults,
  ...rotFaults,
  diskLoss,
  membership,
  transfer,
  transferCut,
  ...adminFaults,
  depose,
  ...aimedFaults,
  quota,
  upgrade,
  atCall,
  stall,
  ...limitFaults(),
];

/** The `known` faults and a user's `own`, which take the names of the opt-in faults. */
export function withOwnFaults(known: readonly Fault[], own: readonly Fault[]): Fault[] {
  return [
    ...known.filter(({ name, isOptIn }) => !isOptIn || own.every((each) => each.name !== name)),
    ...own,
  ];
}
