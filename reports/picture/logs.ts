/** The nodes' logs as the Raft paper draws them: a row for each node, and a box with its term for each entry. */
import type { Logs, NodeLog } from "../explain/consensus/logs.ts";
import type { Scene } from "../explain/scene.ts";
import { at } from "../html/format.ts";
import { type Html, html, shortened } from "../html/html.ts";

/** `most` limits the indexes that are drawn. */
export function logsPicture(
  logs: Logs,
  { leaderships, outages }: Pick<Scene, "leaderships" | "outages">,
  most: number,
): Html {
  const { time, nodes, marked, isFromMessages } = logs;
  const indexes = indexesOf(logs, most);
  // A gap stands for the indexes before its own that are left out.
  const columns = indexes.flatMap((index, i) => [
    ...(index > (indexes[i - 1] ?? 0) + 1 ? [{ index: (indexes[i - 1] ?? 0) + 1, isGap: true }] : []),
    { index, isGap: false },
  ]);
  const holds = (each: { from: number; until: number }): boolean => each.from <= time && time <= each.until;
  const leaders = leaderships.filter(holds).map(({ node }) => node);
  const row = (log: NodeLog): Html => {
    const state = outages.find((each) => each.node === log.node && holds(each) && each.until > time)?.kind;
    const cells = columns.map(({ index, isGap }) =>
      isGap ? html`<td class="gap">${index <= log.last ? "…" : ""}</td>` : cell(log, index),
    );
    return html`<tr><th scope="row">${shortened(log.node, 12)}</th>${cells}<td class="role">${state ?? (leaders.includes(log.node) ? "leader" : "")}</td></tr>`;
  };
  const key = (kind: string, text: string): Html => html`<span><i class="${kind}"></i>${text}</span> `;
  return html`<div class="logs"><p>Logs at ${at(time)}${isFromMessages && ", as messages showed them"}</p>
<div class="scroll"><table><tr><th>index</th>${columns.map(({ index, isGap }) => html`<th scope="col"${!isGap && index === marked?.index ? html` class="marked"` : ""}>${isGap ? "" : index}</th>`)}</tr>${nodes.map(row)}</table></div>
<p>Number and colour give the term. ${key("entry committed", "filled: committed")}${key("entry", "not seen committed")}${nodes.some(({ snapshot }) => snapshot >= Math.max(1, indexes[0] ?? 1)) ? key("entry snapshot", "snapshot") : undefined}${marked && key("marked", marked.label)}</p></div><!--logs-->`;
}

function cell({ terms, last, commit, snapshot }: NodeLog, index: number): Html {
  if (index > last) return html`<td class="none"></td>`;
  if (snapshot > 0 && index <= snapshot)
    return html`<td class="entry snapshot" title="in its snapshot"></td>`;
  const term = terms.get(index);
  const colour = term === undefined ? undefined : html` style="--term:var(--node${term % 7})"`;
  return html`<td class="entry${index <= commit ? " committed" : ""}"${colour}>${term ?? "?"}</td>`;
}

/** The marked entry, where logs part or end, their commits and snapshots, and then the neighbours of those. */
function indexesOf({ nodes, marked }: Logs, most: number): number[] {
  let parting = Infinity;
  for (const { terms } of nodes)
    for (const [index, term] of terms)
      if (
        index < parting &&
        nodes.some((other) => index > other.snapshot && (other.terms.get(index) ?? term) !== term)
      )
        parting = index;
  const ends = nodes.map(({ last }) => last);
  const [first, last] = [
    nodes.some(({ terms }) => terms.has(0)) ? 0 : 1,
    Math.max(...ends, marked?.index ?? 0),
  ];
  const telling = [
    marked?.index ?? Infinity,
    parting,
    ...ends,
    ...nodes.flatMap(({ commit, snapshot }) => [commit, snapshot > 1 ? snapshot : Infinity]),
  ];
  const near = Array.from({ length: most }, (_, distance) =>
    telling.flatMap((index) => [index - distance, index + distance]),
  );
  const inRange = near.flat().filter((index) => index >= first && index <= last);
  return [...new Set(inRange)].slice(0, most).sort((a, b) => a - b);
}
