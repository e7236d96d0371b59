/** The table of a run's lost writes, which stands below the first screen. */
import type { FinishedRun } from "../../core/result/finished-run.ts";
import { lostWritesOf } from "../explain/lost-writes.ts";
import { at } from "../html/format.ts";
import { folds } from "../html/frame.ts";
import { type Html, html, shown } from "../html/html.ts";
import { table } from "../html/section.ts";
import { jump } from "./story.ts";

/** Undefined unless several writes are lost, since the first screen shows a single loss. */
export function lostWritesSection(run: FinishedRun): Html | undefined {
  const lost = lostWritesOf(run);
  if (lost === undefined || lost.count < 2) return undefined;
  const rows = lost.writes.map(
    ({ event, key, value, operation: { completeTime, node } }) =>
      html`<tr><td>${at(completeTime)}</td><td>${node}</td><td><code>${shown(key, 80)}</code></td><td><code>${shown(value, 80)}</code></td><td>${jump(event, "show")}</td></tr>\n`,
  );
  const unlisted = lost.count - rows.length;
  const content = [
    html`<p class="muted">A client was told that each of these writes had succeeded. After the cluster had recovered, no read returned the write.</p>`,
    table(["Acknowledged at", "Node", "Key", "Value", ""], rows),
    unlisted > 0 ? html`<p class="muted">The table leaves out ${unlisted} more.</p>` : undefined,
  ];
  return folds([{ id: "lost-writes", title: "The lost writes", content }]);
}
