/** The panel "Cause": what running the failure again, with changes, has shown. */
import type { Cause, Suspects } from "../../core/result/cause.ts";
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { describeFaults, describeRise, describeRuns } from "../explain/cause.ts";
import type { Scene } from "../explain/scene.ts";
import { type Html, html, shortened } from "../html/html.ts";
import { type Panel, panel } from "../html/section.ts";
import { likelihoodChart } from "./futures.ts";

export async function causePanel({ result }: FinishedRun, scene: Scene): Promise<Panel | undefined> {
  const cause = result?.cause;
  if (cause === undefined) return undefined;
  const { futures, suspects } = cause;
  const caveat =
    cause.isOfAnotherRun && " This run may differ from it in seed and size, and may have another cause.";
  return panel(
    "cause",
    cause.isOfAnotherRun ? "Cause of the shrunk run" : "Cause",
    html`<p class="muted">Found by running ${cause.isOfAnotherRun ? "the shrunk run" : "this run"} again with changes, and looking for the same failure.${caveat}${cause.foundAt && ` These experiments were made on ${cause.foundAt.slice(0, 10)}, by the campaign that shrank it.`}</p>
<h3>What it needs</h3><ul>${describeFaults(cause).map((sentence) => html`<li>${sentence}</li>`)}</ul>
${suspects && suspectLines(suspects)}${futures && (await likelihood(futures, scene))}`,
  );
}

function suspectLines(suspects: Suspects): Html {
  return html`<details><summary>Suspect lines, which are often innocent</summary>${suspects.blocks.map(
    (block) => {
      const { file, line, column, endColumn, source } = block;
      const numbered = source.map((whole, i) => {
        const [from, to] = i === 0 ? [column, endColumn ?? whole.length] : [0, whole.length];
        const [before, own, after] = [whole.slice(0, from), whole.slice(from, to), whole.slice(to)].map(
          (part) => shortened(part, 200),
        );
        return html`${String(line + i).padStart(4)}  ${before}<mark>${own}</mark>${after}\n`;
      });
      return html`<p><code>${file}:${line}</code> <span class="muted">${describeRuns(suspects, block)}</span></p><pre>${numbered}</pre>`;
    },
  )}</details>`;
}

async function likelihood(futures: NonNullable<Cause["futures"]>, { spans }: Scene): Promise<Html> {
  const runs = futures.moments.reduce((sum, moment) => sum + moment.futures, 0);
  return html`<h3>When it became inevitable</h3><p>${describeRise(futures.moments)}</p>
<figure>${await likelihoodChart(futures, spans)}<figcaption class="muted">A future is this run up to a moment, then with another seed and without the script's later faults. ${runs} futures in all; the band is the 95 % interval.</figcaption></figure>`;
}
