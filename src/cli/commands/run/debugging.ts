/** The flags that look into the code of guests: `--inspect` and `--coverage`. */

import { relative } from "node:path";
import { stderr } from "node:process";
import { type Command, Option } from "commander";
import type { Coverage } from "../../../../core/cluster/coverage.ts";
import type { RunResult } from "../../../../core/result.ts";
import { at } from "../../../../reports/html/format.ts";
import { type InspectFlags, inspectionOf, PORT } from "../../../flags/inspect.ts";
import type { Replay, Replayable } from "../../../run/replay.ts";
import { writeCoverage } from "../../../store/coverage-file.ts";
import { hideProgress } from "../../output/status.ts";
import { printable, warn } from "../../output/terminal.ts";
import { project } from "../../project.ts";

export function addInspectOptions(command: Command): Command {
  command.option(
    "--inspect",
    "debug a simulated Node.js program: wait for Chrome or VS Code to attach, and stop in the program's code",
  );
  for (const option of [
    new Option("--step <number>", "stop at this step of the finding (default with --inspect: 1)").conflicts(
      "at",
    ),
    new Option("--at <time>", "stop at this virtual time"),
    new Option("--on <node>", "stop only on this node, or run the command of --exec there"),
    new Option("--inspect-port <port>", `the inspector's port on 127.0.0.1; 0 for any (default: ${PORT})`),
  ])
    command.addOption(option);
  return command;
}

/** The flags that say where to stop imply `--inspect`. */
export function wantsDebugger({ inspect, step, at, on, inspectPort }: InspectFlags): boolean {
  return (inspect ?? step ?? at ?? on ?? inspectPort) !== undefined;
}

export function coverageOption(): Option {
  return new Option("--coverage", "write the coverage of Node programs in the simulator, for c8 report");
}

export function printCoverage(coverage: Coverage | undefined, result: RunResult | undefined): void {
  if (coverage === undefined || result === undefined)
    warn("No coverage: it takes a simulated run, to its end, of Node programs outside node_modules");
  else say(`coverage: ${writeCoverage(coverage, result.traceHash)}; see it with: npx c8 report`);
}

/** Replays under a debugger. Rejects with UsageError. */
export async function inspected(run: Replayable, flags: InspectFlags): Promise<Replay> {
  const { port, stop } = inspectionOf(run, flags, project(), say);
  const { GuestDebugger } = await import("../../../../cluster/simulator/node/debugger.ts");
  hideProgress();
  const session = await GuestDebugger.open(port, stop, {
    listening: () => say("Waiting for a debugger: open chrome://inspect, or attach VS Code to this port."),
    stopped: (node, time, place) =>
      say(`Stopped on ${node} at ${at(time)}, in ${relative(process.cwd(), place)}`),
  });
  try {
    const replay = await run.replay();
    if (!session.hasStopped)
      warn(
        `Did not stop: no code of yours ran on ${stop.nodes.join(", ") || "any node"} from ${at(stop.time)} on`,
      );
    return replay;
  } finally {
    session.close();
  }
}

function say(line: string): void {
  stderr.write(`${printable(line)}\n`);
}
