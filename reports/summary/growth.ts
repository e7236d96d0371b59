/** How a hunt's coverage grew, which tells whether a longer hunt is worth its time. */
import { chart } from "../charts/vega.ts";
import { type Html, html } from "../html/html.ts";

interface Growth {
  /** The runs that showed a new behaviour, each with the number of behaviours seen until then. */
  readonly growth: readonly { readonly trial: number; readonly features: number }[];
  readonly features: number;
  readonly lastGrowth: number;
}

export async function growthFigure(
  { growth, features, lastGrowth }: Growth,
  runs: number,
): Promise<Html | undefined> {
  if (growth.length < 2) return undefined;
  const spec = {
    data: { values: [{ trial: 0, features: 0 }, ...growth, { trial: runs, features }] },
    mark: { type: "line", interpolate: "step-after" },
    encoding: {
      x: {
        field: "trial",
        type: "quantitative",
        title: "runs",
        scale: { nice: false },
        axis: { tickMinStep: 1, tickCount: Math.min(runs, 8), format: "d" },
      },
      y: { field: "features", type: "quantitative", title: "distinct behaviours", axis: { tickCount: 4 } },
    },
  };
  const advice = lastGrowth > 0.8 * runs ? ", so a longer hunt would cover more" : "";
  return html`<p class="muted">The last new behaviour came in run ${lastGrowth} of ${runs}${advice}.</p>${await chart("Distinct behaviours by the number of runs", spec, { width: 1170, height: 190 })}`;
}
