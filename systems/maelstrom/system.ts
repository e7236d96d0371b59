/** A program that speaks Maelstrom's protocol, as a system under test. */

import { split } from "shlex";
import { z } from "zod";
import { inert } from "../../core/plan/inert.ts";
import { merged } from "../../core/plan/layers.ts";
import type { PlanInput } from "../../core/plan.ts";
import type { ClientContext } from "../../core/system.ts";
import { UsageError } from "../../core/usage-error.ts";
import { defineSystem, type SystemDefinition } from "../define.ts";
import { MaelstromOptions, NAME, nodeNames } from "./options.ts";
import { processPlace } from "./real/place.ts";
import { type MaelstromProgram, Program } from "./real/program.ts";
import { Session } from "./session.ts";
import { simulatedPlace } from "./simulated.ts";

/**
 * Turns a program that speaks Maelstrom's protocol into a system under test. By default, a Node.js program runs in the
 * simulator, and any other program runs on the backend `processes`. Set the plan's `place` to choose the backend.
 *
 * @example
 * export default maelstrom({ bin: "./broadcast.js", defaults: { workload: "broadcast", nodes: 5 } });
 */
export function maelstrom(given: MaelstromProgram & { readonly defaults?: PlanInput }): SystemDefinition {
  const program = new Program(given);
  const { text } = program;
  const workload = given.defaults?.workload ?? "lin-kv";
  return defineSystem({
    name: NAME,
    summary: `nodes that speak Maelstrom's protocol: ${text}`,
    options: MaelstromOptions.extend({
      program: inert(z.string().overwrite(() => text)).default(text),
    }),
    defaults: merged<PlanInput>(
      {
        place: program.isNode ? "simulated" : "processes",
        workload,
        faults: [],
        duration: 20,
        // Also under a swarm: Maelstrom's network loses and doubles nothing but by a fault.
        network: { latencyMs: 0, loss: 0, duplicate: 0 },
      },
      given.defaults ?? {},
    ),
    swarm: {
      faults: ["partition", "one-way", "pause", "delay", "loss", "reorder"],
      // The system has a client for every workload, but a program speaks only one.
      workloads: [workload],
    },
    nodeNames,
    check({ nodes, faults, rate }, { names }) {
      if (names !== undefined && names.length < nodes)
        throw new UsageError(
          `maelstrom.names has ${names.length} names for ${nodes} nodes; name all, or none`,
        );
      if (faults.includes("reset"))
        throw new UsageError("fault reset: Maelstrom's nodes have no connections; leave it out");
      if (rate === 0)
        throw new UsageError("rate: 0 would flood a node that is down; give a rate, such as 1000");
    },
    places: {
      simulated: (connect) => simulatedPlace(program, connect),
      processes: (connect) => processPlace(program, connect),
    },
    clients: {
      maelstrom: ({ runtime, node, process, timeout }: ClientContext) =>
        Session.of(runtime).client(node, process, timeout),
    },
  }) as SystemDefinition;
}

/** The same for a command as a shell would split it. Throws UsageError. */
export function maelstromCommand(command: string): SystemDefinition {
  try {
    const [bin = "", ...args] = split(command);
    return maelstrom({ bin, args });
  } catch (error) {
    throw new UsageError(`--system ${NAME}:${command}: ${(error as Error).message}; quote it as for a shell`);
  }
}
