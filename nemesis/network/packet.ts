/** Packet faults between nodes: delay, loss, duplication, reordering, rate limits, corruption and stalls. */

import { linksOf } from "../../core/cluster/abilities.ts";
import type { Ability, LinkFault } from "../../core/cluster.ts";
import type { Fault } from "../../core/fault.ts";
import type { Json, NodeId } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { asGiven } from "../../core/runner/faults/unused.ts";
import type { Random } from "../../core/runtime/random.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { damageLinks, nthOf, spanFault } from "../spans.ts";
import { drawTarget, resolveTarget } from "../targets.ts";

/** All links from and to the victims; with `oneWay` only what they send. */
export function around(
  nodes: readonly NodeId[],
  victims: readonly NodeId[],
  oneWay: boolean,
): (readonly [NodeId, NodeId])[] {
  const pairs: (readonly [NodeId, NodeId])[] = [];
  for (const from of nodes) {
    for (const to of nodes) {
      if (from === to) continue;
      if (victims.includes(from) || (!oneWay && victims.includes(to))) pairs.push([from, to]);
    }
  }
  return pairs;
}

type Drawn = { readonly [field: string]: Json };

/** Defines one packet fault. `fault` turns the drawn values into the fault of the links. */
function packetFault(
  name: string,
  summary: string,
  colour: string,
  draw: (random: Random) => Drawn,
  fault: (value: Drawn) => LinkFault,
  needs: readonly Ability[] = ["links", "packets"],
): Fault {
  return spanFault({
    name,
    summary,
    needs,
    effect: name === "hold" ? undefined : "degraded",
    leastNodes: 2,
    colour,
    draw: (random, options) => ({
      ...draw(random),
      target: drawTarget(random, options, ["one", "minority", "leaders", "all"]),
      oneWay: random.chance(0.3),
    }),
    async begin(cluster, value, random) {
      const victims = await resolveTarget(String(value.target), cluster, random);
      const oneWay = value.oneWay === true;
      const links = linksOf(cluster);
      const pairs = around(links.onlyClients ? [...victims, CLIENTS] : cluster.nodes, victims, oneWay);
      return damageLinks(cluster, pairs, fault(value), { ...asGiven(value), nodes: victims });
    },
  });
}

const ms = (value: Json | undefined): number => Number(value) * MILLISECOND;

/** A script may name the `nth` request or reply in place of a probability. Without a delay, its connection breaks. */
function aimed(value: Drawn, delay?: number): LinkFault | undefined {
  if (value.nth === undefined) return undefined;
  const at = value.at === "reply" ? "reply" : "request";
  return { aim: { at, nth: nthOf(value), ...(delay !== undefined && { delay }) } };
}

export const packetFaults: readonly Fault[] = [
  packetFault(
    "delay",
    "adds latency and jitter to messages",
    "#95a5a6",
    (random) => ({ delayMs: random.between(5, 400), jitterMs: random.between(0, 400) }),
    (value) => ({ delay: ms(value.delayMs), jitter: ms(value.jitterMs) }),
  ),
  packetFault(
    "loss",
    "drops packets, which delays TCP connections until they have sent the packets again",
    "#b7950b",
    (random) => ({ loss: random.pick([0.05, 0.2, 0.5]) }),
    (value) => aimed(value, ms(value.delayMs ?? 200)) ?? { loss: Number(value.loss) },
    ["links"],
  ),
  packetFault(
    "duplicate",
    "datagrams arrive twice",
    "#a569bd",
    (random) => ({ duplicate: random.pick([0.1, 0.5]) }),
    (value) => ({ duplicate: Number(value.duplicate) }),
  ),
  packetFault(
    "reorder",
    "datagrams overtake each other",
    "#48c9b0",
    (random) => ({ reorder: random.pick([0.1, 0.5]) }),
    (value) => ({ reorder: Number(value.reorder) }),
  ),
  packetFault(
    "rate",
    "limits the messages per second of links",
    "#808b96",
    (random) => ({ rate: random.pick([5, 20, 100]) }),
    (value) => ({ rate: Number(value.rate) }),
    ["links"],
  ),
  packetFault(
    "corrupt",
    "corrupts messages, which breaks the connections that carry them",
    "#6e2c00",
    (random) => ({ corrupt: random.pick([0.01, 0.1]) }),
    (value) => aimed(value) ?? { corrupt: Number(value.corrupt) },
  ),
  packetFault(
    "hold",
    "holds back the data on connections, and later delivers all of it in order",
    "#5d6d7e",
    () => ({}),
    () => ({ hold: true }),
    ["links"],
  ),
];
