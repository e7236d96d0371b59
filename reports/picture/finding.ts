/** The picture of a story: a ring if it is a cycle of transactions, else lanes. */
import { idOf } from "../explain/row.ts";
import type { Story } from "../explain/story.ts";
import { type Html, html } from "../html/html.ts";
import { faultsDuring, MOST_OTHERS, undrawnLine } from "./faults.ts";
import { findingDiagram, linksOf, stepsAt } from "./finding-diagram.ts";
import { lanesPicture } from "./lanes.ts";
import { type Card, ringPicture } from "./ring.ts";

/**
 * `colourOf` gives the CSS colour of each fault. `isTerse` leaves out the words that it can do without. At most
 * `mostOthers` faults are drawn beside the suspects, and the rest is counted below.
 */
export function findingPicture(
  story: Story,
  colourOf: (fault: string) => string,
  { isTerse = false, mostOthers = MOST_OTHERS } = {},
): Html {
  const { form, operations, edges, headline } = story;
  // A ring has no place for an edge between nodes.
  if (form === "ring" && edges.length === operations.length && edges.length > 1)
    return html`${ringOf(story, isTerse)}${undrawnLine(faultsDuring(story, story.from, story.until), false)}`;
  const diagram = findingDiagram(story, colourOf, mostOthers);
  const { drawn, counted } = diagram.faults;
  return html`${lanesPicture(diagram, headline, { isTerse })}${undrawnLine(counted, drawn.length > 0)}`;
}

/** The operations and the edges are in the order of the cycle. */
export function ringOf(
  story: Pick<Story, "headline" | "operations" | "edges" | "steps">,
  isTerse = false,
): Html {
  const cards = new Map(
    story.operations.map((mark): [string, Card] => [
      idOf(mark),
      {
        name: mark.name ?? "",
        note: isTerse ? "" : `client ${mark.operation.process}`,
        lines: (mark.lines ?? []).slice(0, isTerse ? 2 : undefined),
        steps: stepsAt(story, mark),
        event: mark.operation.invokeIndex,
      },
    ]),
  );
  return ringPicture([...cards.values()], linksOf(story, cards), story.headline);
}
