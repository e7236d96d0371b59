/** What a picture of lanes shows, before anything has a position. */
import { lacksTimes } from "../../core/history/formats/recorder.ts";
import type { History, Operation } from "../../core/history/history.ts";
import type { Nanos, NodeId } from "../../core/history/op.ts";

export interface Diagram {
  /** From top to bottom. */
  readonly lanes: readonly Lane[];
  readonly items: readonly Item[];
  readonly links: readonly Link[];
  /** The instants that get room of their own. What lies outside them is cut off. */
  readonly moments: readonly Nanos[];
  /** False if its times only count events. */
  readonly isTimed: boolean;
}

export interface Lane {
  readonly kind: "fault" | "client" | "node";
  readonly name: string;
  /** For narrow screens. */
  readonly short: string;
  /** Of a client: the node that it sent its requests to, which has the next lane of a node. */
  readonly node?: NodeId | undefined;
}

export interface Item {
  /**
   * An `operation` and a `fault` are bars, an `event` is a point. The others are what a node or a client is for a
   * while: `open` is an operation that is still running, or may still take effect.
   */
  readonly shape: "operation" | "fault" | "event" | "leader" | "down" | "paused" | "open";
  readonly lane: Lane;
  readonly from: Nanos;
  readonly until: Nanos;
  /** Its text, in parts between which a line may break. */
  readonly parts: readonly string[];
  /** The numbers of the steps that point at it. */
  readonly steps: readonly number[];
  readonly tone?: "ok" | "fail" | "info" | "wrong" | "plain";
  /** For an operation, the index of its invocation. */
  readonly event?: number;
  /** For an operation: no request was sent. */
  readonly isLocal?: boolean | undefined;
  /** For a fault, its CSS colour. */
  readonly colour?: string;
  /** For a partition, the lanes above which it runs. */
  readonly cuts?: readonly Lane[];
}

export interface Link<End = Item> {
  readonly from: End;
  readonly to: End;
  /** `order`: `from` precedes `to`. The others are the contradiction; a `conflict` has no direction. */
  readonly kind: "order" | "wrong" | "conflict";
  readonly text: string;
  readonly steps: readonly number[];
}

/** False if it was recorded without times, and got some that count its events. */
export function hasTimes(history: History): boolean {
  return history.columns.length === 0 || !(history.columns.untimed || lacksTimes(history));
}

/** Less than a nanosecond: it orders the events of one instant. */
const INSTANT = 1 / 64;

/** A lane for each process among `operations`, and the time of each of their events, no two alike. */
export class Clients {
  readonly #lanes = new Map<string, Lane>();
  readonly #events: readonly number[];

  constructor(operations: readonly Operation[]) {
    this.#events = operations.flatMap((op) => [op.invokeIndex, op.completeIndex]).sort((a, b) => a - b);
    for (const { process, node } of operations) {
      const lane: Lane = { kind: "client", name: `client ${process}`, short: `p${process}`, node };
      this.#lanes.set(`${process} ${node}`, lane);
    }
  }

  get lanes(): Lane[] {
    return [...this.#lanes.values()];
  }

  laneOf(process: number | undefined): Lane | undefined {
    return this.lanes.find(({ short }) => short === `p${process}`);
  }

  /** The bar of an operation: all of it, or just the `instant` that matters. */
  bar(op: Operation, instant?: Nanos): Pick<Item, "shape" | "lane" | "from" | "until" | "event"> {
    const lane = this.#lanes.get(`${op.process} ${op.node}`) as Lane;
    const from = instant ?? op.invokeTime + this.#events.indexOf(op.invokeIndex) * INSTANT;
    const until =
      instant === undefined && Number.isFinite(op.completeTime)
        ? op.completeTime + this.#events.indexOf(op.completeIndex) * INSTANT
        : from + INSTANT / 2;
    return { shape: "operation", lane, from, until, event: op.invokeIndex };
  }

  /** How long it lasts besides that bar, if at all. */
  rest(op: Operation, instant?: Nanos): Item[] {
    if (instant === undefined && op.type !== "info") return [];
    const { lane, from } = this.bar(op);
    const until = op.type === "info" ? Number.POSITIVE_INFINITY : op.completeTime;
    return [{ shape: "open", lane, from, until, parts: [], steps: [] }];
  }
}
