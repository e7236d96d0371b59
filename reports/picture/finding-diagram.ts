/** A story on lanes: its faults on top, then each node under the clients that used it. */
import type { FaultSpan } from "../../core/history/fault-spans.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { isCausedBy } from "../../core/timeline/fault-outages.ts";
import { faultLabel } from "../explain/fault-effects.ts";
import { leaderLabel } from "../explain/leadership.ts";
import {
  type Edge,
  eventsIn,
  idOf,
  type Labelled,
  type Mark,
  type NodeEvent,
  type Row,
} from "../explain/row.ts";
import { endOf, type Scene } from "../explain/scene.ts";
import type { Story } from "../explain/story.ts";
import { Clients, type Diagram, hasTimes, type Item, type Lane, type Link } from "./diagram.ts";
import { OWN_CUTS, type PicturedFaults, picturedFaults } from "./faults.ts";

const MOST_EVENTS = 8;
/** In a larger cluster, only the nodes that take part are drawn. */
const FEW_NODES = 5;
/** Leaderships and outages, of each. */
const MOST_STRETCHES = 12;

type Numbered = Pick<Story, "steps" | "edges">;

/** At most `mostOthers` faults are drawn beside the suspects. */
export function findingDiagram(
  story: Story,
  colourOf: (fault: string) => string,
  mostOthers: number,
): Diagram & { readonly faults: PicturedFaults } {
  const { run } = story;
  const scene = {
    ...story.scene,
    leaderships: story.scene.leaderships.map((each) => ({ ...each, until: endOf(each) })),
  };
  const nodes = new Map<NodeId, Lane>();
  const laneOf = (node: NodeId): Lane => {
    if (!nodes.has(node)) nodes.set(node, { kind: "node", name: node, short: node });
    return nodes.get(node) as Lane;
  };
  const operations = story.operations.toSorted((a, b) => a.operation.invokeIndex - b.operation.invokeIndex);
  const clients = new Clients(operations.map(({ operation }) => operation));
  const named = new Map<string, Item>();
  const rests: Item[] = [];
  for (const each of operations) {
    const { operation, time, isLocal } = each;
    named.set(idOf(each), {
      ...clients.bar(operation, time),
      parts: partsOf(each),
      steps: stepsAt(story, each),
      tone: toneOf(story, each),
      isLocal,
    });
    rests.push(...clients.rest(operation, time));
    if (operation.node !== undefined) laneOf(operation.node);
  }
  const events = eventsIn(story.steps).slice(0, MOST_EVENTS);
  for (const event of events.sort((a, b) => a.time - b.time))
    named.set(idOf(event), eventItem(story, event, clients.laneOf(event.process) ?? laneOf(event.node)));
  if (named.size === 0) named.set("", violationItem(story, laneOf("cluster")));

  const moments = [...named.values()].flatMap(({ shape, from, until }) =>
    shape === "leader" ? from : [from, until],
  );
  const last = Math.max(...moments);
  for (const { fault } of story.faults)
    moments.push(fault.from, ...(endOf(fault) < last ? [fault.until] : []));
  const [first, end] = [Math.min(...moments), Math.max(...moments)];
  const pictured = picturedFaults(story, first, end, mostOthers);
  const spans = pictured.drawn;
  moments.push(
    ...spans.flatMap((span) => [span.from, endOf(span)]).filter((time) => time > first && time < end),
  );
  const caused = scene.outages.filter(({ node, from }) => spans.some((span) => isCausedBy(span, node, from)));
  const stretches = stretchesOf(
    story.isComplete ? { ...scene, leaderships: [], outages: caused } : scene,
    [...named.values()],
    first,
    end,
    laneOf,
  );
  for (const { nodes: hit } of spans) for (const node of hit.slice(0, FEW_NODES)) laneOf(node);
  if (!story.isComplete && scene.nodes.length <= FEW_NODES && spans.length + stretches.length > 0)
    scene.nodes.forEach(laneOf);

  const order = bySide(
    [...new Set([...scene.nodes, ...nodes.keys()])].filter((node) => nodes.has(node) && node !== CLIENTS),
    spans,
  );
  const groups = order.map((node) => [...clients.lanes.filter((lane) => lane.node === node), laneOf(node)]);
  // Faults of one kind follow each other, so they share a lane.
  const kinds = new Map(
    spans.map(({ fault }): [string, Lane] => [fault, { kind: "fault", name: "", short: "" }]),
  );
  for (const span of spans) {
    const mark = { fault: span };
    const item: Item = {
      shape: "fault",
      lane: kinds.get(span.fault) as Lane,
      from: span.from,
      until: endOf(span),
      parts: [faultLabel(span, scene.nodes)],
      steps: stepsAt(story, mark),
      colour: OWN_CUTS.includes(span.fault) ? "var(--muted)" : colourOf(span.fault),
      cuts: groups.flatMap(([top], i) =>
        separates(span, order.slice(0, i), order.slice(i)) ? (top as Lane) : [],
      ),
    };
    named.set(idOf(mark), item);
  }
  const changes = stretches.flatMap(({ parts, from, until }) => (parts.length > 0 ? [from, until] : []));
  return {
    lanes: [
      ...kinds.values(),
      ...clients.lanes.filter(({ node }) => node === undefined),
      ...(nodes.has(CLIENTS) ? [laneOf(CLIENTS)] : []),
      ...groups.flat(),
    ],
    items: [...rests, ...stretches, ...named.values()],
    links: linksOf(story, named),
    moments: [...moments, ...changes.filter((time) => time > first && time < last)],
    isTimed: hasTimes(run.history),
    faults: pictured,
  };
}

/** An event of the operation that is wrong, if one is known to be. */
export function culpritOf({ anomaly }: Story): number | undefined {
  return anomaly.facts?.culprit ?? anomaly.prefix?.next[0]?.event;
}

/** The numbers of the steps that are mainly about it, and not about an edge. */
export function stepsAt(story: Numbered, mark: Mark): number[] {
  return story.steps
    .flatMap(({ marks: [main] = [] }, i) => (main !== undefined && idOf(main) === idOf(mark) ? i + 1 : []))
    .filter((step) => !stepsOnEdges(story).includes(step));
}

/** For each edge, the number of the first step about both its ends that no edge before it has; 0 if none. */
function stepsOnEdges({ edges, steps }: Numbered): number[] {
  const numbers: number[] = [];
  for (const { from, to } of edges) {
    const isAbout = ({ marks = [] }: Row, i: number): boolean =>
      !numbers.includes(i + 1) && [from, to].every((end) => marks.slice(0, 2).map(idOf).includes(idOf(end)));
    numbers.push(steps.findIndex(isAbout) + 1);
  }
  return numbers;
}

/** The edges whose ends are both `drawn`, which has them by id. */
export function linksOf<End>(story: Numbered, drawn: ReadonlyMap<string, End>): Link<End>[] {
  const steps = stepsOnEdges(story);
  return story.edges.flatMap((edge, i) => {
    const [from, to] = [drawn.get(idOf(edge.from)), drawn.get(idOf(edge.to))];
    if (from === undefined || to === undefined || from === to) return [];
    return { from, to, kind: kindOf(edge), text: edge.label, steps: steps[i] ? [steps[i]] : [] };
  });
}

function kindOf({ kind }: Edge): Link["kind"] {
  return kind === "conflict" ? kind : kind === "missed" ? "wrong" : "order";
}

function partsOf({ name, call, result }: Labelled): string[] {
  return [name === undefined ? call : `${name}: ${call}`, ...(result === "ok" ? [] : [`→ ${result}`])];
}

function toneOf(story: Story, mark: Labelled): NonNullable<Item["tone"]> {
  const { edges, operations } = story;
  const { invokeIndex, completeIndex, type } = mark.operation;
  const [id, culprit] = [idOf(mark), culpritOf(story)];
  const isWrong = edges.some(
    ({ kind, from, to }) =>
      (kind === "missed" && idOf(to) === id) || (kind === "conflict" && [from, to].map(idOf).includes(id)),
  );
  return type === "ok" &&
    (isWrong || culprit === invokeIndex || culprit === completeIndex || operations.length === 1)
    ? "wrong"
    : type;
}

/** An election is the start of its leadership. */
function eventItem(story: Story, event: NodeEvent, lane: Lane): Item {
  const { node, time, until, kind, label } = event;
  const item = { lane, from: time, parts: [label], steps: stepsAt(story, event) };
  const led = story.scene.leaderships.find(
    (leadership) => kind === "elected" && leadership.node === node && leadership.from === time,
  );
  if (led !== undefined) return { ...item, shape: "leader", until: endOf(led) };
  return {
    ...item,
    shape: until === undefined ? "event" : "down",
    until: until ?? time,
    tone: kind === "violation" || kind === "crash" ? "wrong" : "plain",
  };
}

/** For a story that names no operation and no node. */
function violationItem({ title, until }: Story, lane: Lane): Item {
  return { shape: "event", lane, from: until, until, parts: [title], steps: [], tone: "wrong" };
}

/** Who led and who was down meanwhile. Only what coincides with one of `items` gets a text. */
function stretchesOf(
  { leaderships, outages }: Scene,
  items: readonly Item[],
  first: Nanos,
  last: Nanos,
  laneOf: (node: NodeId) => Lane,
): Item[] {
  type Stretch = { readonly node: NodeId; readonly from: Nanos; readonly until: Nanos };
  const within = <T extends Stretch>(all: readonly T[]): T[] =>
    all.filter(({ from, until }) => from <= last && until >= first).slice(-MOST_STRETCHES);
  const itemOf = (shape: Item["shape"], { node, from, until }: Stretch, text: string): Item => {
    const matters = items.some((item) => item.shape !== "leader" && from <= item.until && until >= item.from);
    return { shape, lane: laneOf(node), from, until, parts: matters ? [text] : [], steps: [] };
  };
  const isDrawn = ({ node, from }: Stretch): boolean =>
    items.some((item) => item.shape === "leader" && item.lane.name === node && item.from === from);
  return [
    ...within(leaderships)
      .filter((leadership) => !isDrawn(leadership))
      .map((leadership) => itemOf("leader", leadership, leaderLabel(leadership))),
    ...within(outages).map((outage) => itemOf(outage.kind, outage, outage.kind)),
  ];
}

function isCut({ cut }: FaultSpan, a: NodeId, b: NodeId): boolean {
  return cut.some(([from, to]) => from === a && to === b) && cut.some(([from, to]) => from === b && to === a);
}

function separates(span: FaultSpan, above: readonly NodeId[], below: readonly NodeId[]): boolean {
  return above.length > 0 && above.every((a) => below.every((b) => isCut(span, a, b)));
}

/** The nodes of each side of the last partition together, so that one line can show it. */
function bySide(nodes: readonly NodeId[], spans: readonly FaultSpan[]): NodeId[] {
  const partition = spans.findLast(({ cut }) => cut.length > 0);
  const order = new Set<NodeId>();
  const visit = (node: NodeId): void => {
    if (order.has(node)) return;
    order.add(node);
    for (const other of nodes) if (partition === undefined || !isCut(partition, node, other)) visit(other);
  };
  nodes.forEach(visit);
  return [...order];
}
