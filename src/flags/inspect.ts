/** Where a debugger listens, and where it stops a replay, as flags say it. */
import type { Stop } from "../../cluster/simulator/node/debugger.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { UsageError } from "../../core/usage-error.ts";
import { counted } from "../../reports/html/format.ts";
import type { Project } from "../project/config.ts";
import { type Resolved, resolveNames } from "../run/assemble.ts";
import type { Replayable } from "../run/replay.ts";
import { guestsOf, type StepStop, stepsOf } from "../run/stops.ts";
import { natural, seconds } from "../settings/numbers.ts";

export interface InspectFlags {
  readonly inspect?: boolean;
  readonly inspectPort?: string;
  readonly step?: string;
  readonly at?: string;
  readonly on?: string;
}

export const PORT = 9229;

const LAST_PORT = 65_535;

/** `say` gets the steps of the finding. Throws UsageError. */
export function inspectionOf(
  run: Replayable,
  flags: InspectFlags,
  project: Project,
  say: (line: string) => void,
): { readonly port: number; readonly stop: Stop } {
  const port = natural("--inspect-port", flags.inspectPort ?? String(PORT), 0);
  if (port > LAST_PORT) throw new UsageError(`--inspect-port: ${port} is no port; give 0 to ${LAST_PORT}`);
  const resolved = resolveNames(run.plan, project);
  const guests = requireGuests(resolved);
  if (flags.on !== undefined && !guests.includes(flags.on))
    throw new UsageError(`--on: ${flags.on} runs no Node program; give one of ${guests.join(", ")}`);
  const moment = momentOf(run, flags, resolved, say);
  const stop = flags.on === undefined ? moment : { ...moment, nodes: [flags.on] };
  return { port, stop };
}

function requireGuests(resolved: Resolved): string[] {
  const guests = guestsOf(resolved);
  if (guests.length > 0) return guests;
  throw new UsageError(
    `--inspect: ${resolved.system.name} runs no Node program as a guest; to debug the process itself, use node --inspect-brk`,
  );
}

/** Lists the steps of the finding, if it stops at one. */
function momentOf(
  run: Replayable,
  flags: InspectFlags,
  resolved: Resolved,
  say: (line: string) => void,
): Stop {
  const time = seconds("--at", flags.at);
  if (time !== undefined) return { time: Math.round(time * SECOND), nodes: [] };
  const steps = stepsIn(run, resolved);
  if (flags.step === undefined && steps.length === 0) return { time: 0, nodes: [] };
  const step = chosenStep(run, steps, flags.step ?? "1");
  for (const [i, each] of steps.entries()) say(`${each === step ? ">" : " "} ${i + 1}. ${each.text}`);
  return step;
}

export function stepsIn({ directory }: Replayable, resolved: Resolved): StepStop[] {
  return directory === undefined ? [] : stepsOf(directory.readWhatFits(), resolved);
}

/** `given` is the value of `--step`. Throws UsageError. */
export function chosenStep({ directory }: Replayable, steps: readonly StepStop[], given: string): StepStop {
  const step = steps[natural("--step", given, 1) - 1];
  if (step !== undefined) return step;
  const why = directory ? `this run has ${counted(steps.length, "step")}` : "steps need a run directory";
  throw new UsageError(`--step: ${why}; give ${steps.length > 0 ? "one of them, or " : ""}a time with --at`);
}
