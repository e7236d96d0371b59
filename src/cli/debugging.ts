/** The flags that look into the code of guests: `--inspect` and `--coverage`. */
import { relative } from "node:path";
import { stderr } from "node:process";
import { type Command, Option } from "commander";
import type { Stop } from "../../cluster/guest/debugger.ts";
import type { Coverage } from "../../core/coverage.ts";
import type { Plan } from "../../core/plan.ts";
import type { RunResult } from "../../core/result.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { UsageError } from "../../core/usage-error.ts";
import { at, counted } from "../../reports/html/format.ts";
import type { Replay, Replayable } from "../run/replay.ts";
import { guestsOf, stepsOf } from "../run/stops.ts";
import { natural } from "../settings/numbers.ts";
import { seconds } from "../settings/spellings.ts";
import { writeCoverage } from "../store/coverage-file.ts";
import { project } from "./project.ts";
import { printable, warn } from "./terminal.ts";

export interface InspectFlags {
  readonly inspect?: boolean;
  readonly inspectPort?: string;
  readonly step?: string;
  readonly at?: string;
  readonly on?: string;
}

const PORT = 9229;
const LAST_PORT = 65_535;

export function addInspectOptions(command: Command): Command {
  command.option("--inspect", "wait for Chrome or VS Code, and stop in the code of a Node program");
  for (const option of [
    new Option("--step <number>", "stop at this step of the finding (default: 1)").conflicts("at"),
    new Option("--at <time>", "stop at this virtual time"),
    new Option("--on <node>", "stop only on this node"),
    new Option("--inspect-port <port>", `the inspector's port on 127.0.0.1; 0 for any (default: ${PORT})`),
  ])
    command.addOption(option.implies({ inspect: true }));
  return command;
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
  const port = natural("--inspect-port", flags.inspectPort ?? String(PORT), 0);
  if (port > LAST_PORT) throw new UsageError(`--inspect-port: ${port} is no port; give 0 to ${LAST_PORT}`);
  const guests = requireGuests(run.plan);
  if (flags.on !== undefined && !guests.includes(flags.on))
    throw new UsageError(`--on: ${flags.on} runs no Node program; give one of ${guests.join(", ")}`);
  const moment = momentOf(run, flags);
  const stop = flags.on === undefined ? moment : { ...moment, nodes: [flags.on] };
  const { GuestDebugger } = await import("../../cluster/guest/debugger.ts");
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

function requireGuests(plan: Plan): string[] {
  const guests = guestsOf(plan, project());
  if (guests.length > 0) return guests;
  throw new UsageError(
    `--inspect: ${plan.system} runs no Node program as a guest; to debug the process itself, use node --inspect-brk`,
  );
}

/** Lists the steps of the finding, if it stops at one. */
function momentOf({ directory }: Replayable, flags: InspectFlags): Stop {
  const time = seconds("--at", flags.at);
  if (time !== undefined) return { time: Math.round(time * SECOND), nodes: [] };
  const steps = directory === undefined ? [] : stepsOf(directory.readWhatFits(), project());
  if (flags.step === undefined && steps.length === 0) return { time: 0, nodes: [] };
  const number = natural("--step", flags.step ?? "1", 1);
  const step = steps[number - 1];
  if (step === undefined) {
    const why = directory ? `this run has ${counted(steps.length, "step")}` : "steps need a run directory";
    throw new UsageError(
      `--step: ${why}; give ${steps.length > 0 ? "one of them, or " : ""}a time with --at`,
    );
  }
  for (const [i, each] of steps.entries()) say(`${each === step ? ">" : " "} ${i + 1}. ${each.text}`);
  return step;
}

function say(line: string): void {
  stderr.write(`${printable(line)}\n`);
}
