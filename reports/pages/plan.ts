/** The panel "Plan": all that decided the run. */

import { CONCLUDE, concludes } from "../../core/plan.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { SPARE_KEY } from "../../core/workload.ts";
import { at, counted, listed } from "../html/format.ts";
import { command } from "../html/frame.ts";
import { html } from "../html/html.ts";
import { type Panel, panel } from "../html/section.ts";
import { PROBE_KEY } from "../names.ts";
import { extentOf, type Origin } from "./origin.ts";
import { settingsLine } from "./settings.ts";
import { hasRecoveryPartition } from "./summary.ts";

export function planPanel(run: FinishedRun, origin: Origin): Panel {
  const { repeat, replay } = origin;
  const { plan, result } = run;
  const phases = Object.entries(result?.phases ?? {});
  const commands = [...new Set([repeat, replay?.command ?? repeat])];
  return panel(
    "plan",
    "Plan",
    html`<p>${inALine(run)}</p>
${settingsLine(origin, Infinity)}${commands.map((line) => command(line))}
${phases.length === 0 ? undefined : html`<p>Phases: ${phases.map(([phase, time], i) => html`${i > 0 ? ", " : ""}<b>${phase}</b> from ${at(time)}`)}.</p>`}
${result?.traceHash ? html`<p>Trace hash: <code>${result.traceHash}</code>. The same plan and build give the same hash on every machine.</p>` : undefined}
${glossesOf(run).map((text) => html`<p class="muted">${text}</p>`)}
<pre>${JSON.stringify(plan, null, 2)}</pre>`,
  );
}

/** What the plan and the stored files call otherwise than the page, or have of Faultline's own. */
function glossesOf({ plan, history, result }: FinishedRun): string[] {
  const names = Object.entries(result?.nodeNames ?? {}).map(([node, name]) => `${name} is ${node}`);
  return [
    names.length > 0 && `In plans and flags, ${listed(names)}.`,
    history.columns.keys.includes(PROBE_KEY) &&
      `${PROBE_KEY} is the key ${SPARE_KEY}, which Faultline writes to test whether the store serves.`,
    concludes(plan.script ?? []) &&
      `The step ${CONCLUDE} is Faultline's own: it heals all faults, and begins the final checks.`,
  ].filter((text) => text !== false);
}

function inALine(run: FinishedRun): string {
  const { plan } = run;
  const rate = plan.rate > 0 ? `at ${plan.rate} operations per second` : "without a rate limit";
  const load =
    plan.script === undefined
      ? `${counted(plan.concurrency, "client")} ${rate} for ${plan.duration} s`
      : plan.scriptSteps !== undefined
        ? `a script of ${counted(plan.scriptSteps.length, "step")}`
        : `a script of ${counted(plan.script.length, "call")}${plan.script.some(({ thread }) => thread === undefined) ? ", those of the nemesis included" : ""}`;
  const all = [...plan.faults, ...(hasRecoveryPartition(run) ? ["a partition to test recovery"] : [])];
  const faults = all.length === 0 ? "no faults" : `faults: ${all.join(", ")}`;
  const bug = plan.bug === "" ? "" : `; planted bug: ${plan.bug}`;
  return `${plan.workload} on ${extentOf(plan)} of ${plan.system} (${plan.place}), ${load}; ${faults}; seed ${plan.seed}${bug}.`;
}
