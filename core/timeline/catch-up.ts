/**
 * A node that has come back may hold its first requests until it has caught up. On a slow network, that wait can be too
 * short to count as a hang, so those requests are compared with the node's own later requests.
 */
import type { History } from "../history/history.ts";
import type { Nanos, NodeId } from "../history/op.ts";
import { lowerMedian } from "../statistics.ts";
import { patienceFor } from "./hang.ts";
import { partitionPoint } from "./periods.ts";

/** How many later requests of its kind a request is compared with. */
const LATER = { least: 3, most: 10 };
const CLEARLY_SLOWER = 1.25;
const MOST_SUCCESSES = 200;

interface Success {
  readonly f: number;
  readonly sent: Nanos;
  readonly ended: Nanos;
}

/** When the node responded to the first requests that it held after it was `healed`; `recovered` if that is later. */
export function caughtUpAt(history: History, node: NodeId, healed: Nanos, recovered: Nanos): Nanos {
  const successes = successesOf(history, node, healed);
  const firsts = successes.filter((each) => successes.find(({ f }) => f === each.f) === each);
  let time = recovered;
  /** The usual latency of the slowest kind that was served at once. A faster kind, such as a stale read, needs no peers. */
  let prompt = 0;
  for (const { f, sent, ended } of firsts) {
    const later = successes
      .filter((each) => each.f === f && each.sent >= ended)
      .slice(0, LATER.most)
      .map((each) => each.ended - each.sent);
    if (later.length < LATER.least) continue;
    const usual = lowerMedian(later);
    if (ended - sent <= Math.max(CLEARLY_SLOWER * usual, ...later)) prompt = Math.max(prompt, usual);
    // After a longer wait, some request would have hung.
    else if (usual > CLEARLY_SLOWER * prompt && ended <= recovered + 2 * patienceFor(usual))
      time = Math.max(time, ended);
  }
  return time;
}

function successesOf({ columns, rows }: History, node: NodeId, from: Nanos): Success[] {
  const { f, type, nodes, invokeNode, invokeTime, completeTime } = columns;
  const first = partitionPoint(rows.length, (i) => (invokeTime[rows[i] as number] as Nanos) < from);
  const successes: Success[] = [];
  for (const row of rows.subarray(first)) {
    if (successes.length === MOST_SUCCESSES) break;
    if (type[row] === 0 && nodes[invokeNode[row] as number] === node)
      successes.push({
        f: f[row] as number,
        sent: invokeTime[row] as Nanos,
        ended: completeTime[row] as Nanos,
      });
  }
  return successes;
}
