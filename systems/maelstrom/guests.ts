/** Connects the standard streams and the fates of guests to a session. */

import type { Simulation, SimulationHooks } from "../../cluster/simulator/definition.ts";
import { Guests } from "../../cluster/simulator/node/guests.ts";
import { NodeLogs } from "../../cluster/simulator/node/node-log.ts";
import type { Watching } from "../../core/place.ts";
import { MICROSECOND } from "../../core/runtime/runtime.ts";
import { Session } from "./session.ts";

/** About what a message takes through two pipes and a router; as much again, on average, is drawn. */
const TRANSIT = 100 * MICROSECOND;
/** The trace of a line on stdout, by which two runs are compared. */
const PRINTED = "printed";

export function attachGuests(
  simulation: Simulation,
  command: readonly string[],
  { remains }: Watching,
): SimulationHooks {
  const { runtime, plan, recording } = simulation;
  const guests = new Guests(simulation);
  const { machines } = guests;
  const logs = new NodeLogs(machines);
  const lastStall = (): number => Number.NEGATIVE_INFINITY;
  const session = new Session({ runtime, plan, isWatched: recording, transit: TRANSIT, lastStall });
  machines.frequent.add(PRINTED);
  simulation.onEvent(({ node, kind }) => {
    if (kind === "crash") session.died(node, "threw an exception");
    else if (kind === "process-paused") session.paused(node);
    else if (kind === "process-resumed") session.resumed(node);
    else if (kind === "process-ended" || kind === "power-lost") {
      session.killed(node);
      machines.world.touch();
    }
  });
  return {
    ...guests.hooks,
    // The session gives up on a node that does not start.
    abandonBoot: () => undefined,
    node(incarnation) {
      const { node } = incarnation;
      const life = logs.begin(node);
      const guest = guests.start(
        incarnation,
        { command },
        {
          stdout(line) {
            incarnation.trace(PRINTED, { line });
            session.stdout(node, line);
          },
          stderr(line) {
            logs.add(node, life, line);
            session.stderr(node, line);
          },
          exit: (code, signal) => session.exited(node, code, signal),
        },
      );
      session.started(node, (line) => guest.stdin.write(`${line}\n`));
    },
    async close() {
      await guests.hooks.close();
      if (remains !== undefined) logs.write(remains);
    },
  };
}
