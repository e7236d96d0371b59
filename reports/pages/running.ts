/** The report of a real run that is still going on. It has the time axis, but no single operation, so it stays small. */

import type { Nanos } from "../../core/history/op.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import type { CheckedSoFar } from "../../core/runner/tasks.ts";
import { sceneOf } from "../explain/scene.ts";
import { htmlDocument } from "../html/document.ts";
import { lasting } from "../html/format.ts";
import { heading, notice } from "../html/frame.ts";
import { Html, html, shortened } from "../html/html.ts";
import { pageScript } from "../html/script.ts";
import { safeColour, styleSheet } from "../html/style.ts";
import { viewerData } from "../viewer/data.ts";
import { VIEWER_STYLE } from "../viewer/style.ts";
import { viewer } from "../viewer/viewer.ts";
import { describeChecked } from "./checked-so-far.ts";
import { runTiles } from "./figures.ts";
import { barOf, extentOf } from "./origin.ts";

/** How the title of this page begins, and of no other. */
export const RUNNING_TITLE = "unfinished run:";

export interface RunningState {
  readonly now: Nanos;
  /** The date and the time of day. */
  readonly writtenAt: string;
  readonly checked: CheckedSoFar | undefined;
  /** The first violation, in a sentence. */
  readonly violation: string | undefined;
  readonly faults: readonly { readonly fault: string; readonly colour: string | undefined }[];
  /** Sentences on outages, and on what the checks or the plots leave out. */
  readonly warnings: readonly string[];
}

export function renderRunning(run: FinishedRun, state: RunningState): string {
  const { now, writtenAt, checked, violation, faults, warnings } = state;
  const { plan, history } = run;
  const scene = sceneOf(run);
  const data = viewerData(
    {
      run,
      scene,
      now,
      faults: faults.map(({ fault }) => fault),
      story: undefined,
      style: undefined,
      around: undefined,
    },
    (_, make) => make(),
  );
  const top = heading({
    tone: violation === undefined ? "unknown" : "invalid",
    label: "unfinished",
    headline:
      violation === undefined
        ? "No verdict yet: this run has not finished"
        : `Violation: ${shortened(violation, 1_000)}`,
    origin: [
      `${extentOf(plan)} (${plan.place})`,
      `running for ${lasting(now)}`,
      checked === undefined ? "nothing is checked yet" : describeChecked(checked),
      `written at ${writtenAt}`,
    ],
  });
  const paused = html`Checking has paused at this first violation. The run goes on, and its whole history is checked when it ends. To end a run at its first violation, add <code>--fail-fast</code>.`;
  return htmlDocument({
    title: `${RUNNING_TITLE} ${plan.system}, ${plan.workload}, seed ${plan.seed}`,
    style:
      styleSheet(faults.map(({ fault, colour }) => ({ fault, colour: safeColour(colour) }))) + VIEWER_STYLE,
    bar: barOf(plan),
    body: html`<div id="verdict">${top}${notice(violation && paused, ...warnings.map((sentence) => shortened(sentence, 600)))}
${history.rows.length > 0 ? runTiles(run, scene, true) : undefined}</div>
${viewer({ data, panels: [], hasViolation: false })}
<p class="muted">Reload this page for newer results. The whole report replaces it when the run ends. If Faultline was killed, run <code>npx faultline check</code> on this run's directory.</p>`,
    script: new Html(pageScript()),
  });
}
