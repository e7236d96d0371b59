import { longestRoundTripMs } from "../../core/plan/regions.ts";
import type { Plan } from "../../core/plan.ts";
import { UsageError } from "../../core/usage-error.ts";
import { serverBugs } from "./bugs/server.ts";
import type { RaftKvOptions } from "./options.ts";

/** Faults that only members who speak by datagram can feel: a stream puts packets in order again. */
export const datagramFaults: readonly string[] = ["duplicate", "reorder"];

/** Throws UsageError if the settings of the store contradict each other, or keep a fault from taking effect. */
export function check(plan: Plan, options: RaftKvOptions): void {
  const { place, faults, workload, bug } = plan;
  requireReach(plan, options);
  const { peerTransport, heartbeatTicks, electionTicks } = options;
  const simulated = "the server around a node, which the simulator does not run; add --place processes";
  if (place === "simulated" && workload === "lapse")
    throw new UsageError(`workload lapse checks ${simulated}`);
  if (place === "simulated" && serverBugs.some(({ name }) => name === bug))
    throw new UsageError(`bug ${bug} is planted in ${simulated}`);
  const unfelt = faults.find((fault) => datagramFaults.includes(fault));
  if (place === "simulated" && unfelt !== undefined && peerTransport === "stream")
    throw new UsageError(
      `fault ${unfelt} cannot take effect: nodes communicate over streams; add --set raftkv.peerTransport=datagram`,
    );
  if (heartbeatTicks >= electionTicks)
    throw new UsageError(
      `raftkv.heartbeatTicks: ${heartbeatTicks} must be less than raftkv.electionTicks, ${electionTicks}, or followers never wait for a heartbeat`,
    );
}

/** Refuses timeouts that end before a response from the farthest node can arrive: the run could only fail. */
function requireReach({ regions }: Plan, { tickMs, electionTicks, requestTimeoutMs }: RaftKvOptions): void {
  const roundTrip = longestRoundTripMs({ regions: regions && { ...regions, clients: undefined } });
  if (electionTicks * tickMs <= roundTrip)
    throw new UsageError(
      `raftkv: an election timeout of ${electionTicks * tickMs} ms keeps no leader across a round trip of ${roundTrip} ms; raise raftkv.electionTicks to ${Math.ceil((10 * roundTrip) / tickMs)}, or lengthen every tick with --set raftkv.tickMs=${Math.ceil((10 * roundTrip) / electionTicks)}`,
    );
  if (requestTimeoutMs <= 2 * roundTrip)
    throw new UsageError(
      `raftkv.requestTimeoutMs: ${requestTimeoutMs} is too short to forward and replicate a request across a round trip of ${roundTrip} ms; use at least ${Math.ceil(6 * roundTrip)}`,
    );
}
