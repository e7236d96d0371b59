/** The section "Life of …": one table of all that happened to the thing that a violation is about. */
import { type LifeEvent, lifeOf } from "../explain/life.ts";
import type { Story } from "../explain/story.ts";
import { at, counted } from "../html/format.ts";
import { type Html, html, shortened } from "../html/html.ts";
import { section, table } from "../html/section.ts";
import { jump } from "./story.ts";

/** Undefined if there is nothing to show but the witness. */
export function lifeSection(story: Story): Html | undefined {
  const { subject, events, omitted } = lifeOf(story, story.witness, story.finding.title);
  if (events.every(({ kind }) => kind === "operation") && events.length <= story.witness.length)
    return undefined;
  const hasSites = events.some(({ site }) => site !== undefined);
  const { window } = story;
  const notes = [
    subject === undefined
      ? "What happened before the wrong result."
      : `What happened to ${subject}, on every node.`,
    window.redelivered.length > 0 &&
      "Which write went wrong is not known: the messages are those with a write's id that a node received again.",
    window.isBounded && `It went wrong between ${at(window.from)} and ${at(window.until)}.`,
    "An operation is listed at its completion, and a message when it was sent.",
    window.subject?.isId === false &&
      events.some(({ kind }) => kind === "message") &&
      "A message may have the same number by coincidence.",
    events.some(({ kind }) => kind === "file") &&
      "File operations are those during the witness's writes and around restarts; their contents are not recorded.",
    omitted > 0 && `${counted(omitted, "event")} from the middle ${omitted === 1 ? "is" : "are"} left out.`,
  ];
  const columns = [{ numbers: "Time" }, "Node", "Kind", "Event", ...(hasSites ? ["Code"] : []), ""];
  return section(
    "life",
    "Life",
    html`<p class="muted">${shortened(notes.filter(Boolean).join(" "), 800)}</p>${table(
      columns,
      events.map((event) => row(event, hasSites)),
    )}`,
  );
}

function row({ time, node, kind, text, site, index, role }: LifeEvent, hasSites: boolean): Html {
  const event = shortened(text, 240);
  const code =
    site &&
    html`${shortened(site.file, 80)}:${site.line} <span class="muted">${shortened(site.text, 100)}</span>`;
  return html`<tr><td class="num">${at(time)}</td><td>${node}</td><td class="muted">${kind}</td><td class="value mono">${role === undefined ? event : html`<b>${event}</b> (${role})`}</td>${hasSites ? html`<td class="value mono">${code}</td>` : undefined}<td>${index === undefined ? undefined : jump(index, "show")}</td></tr>`;
}
