/** The messages of a run in a few words each, for the report's viewer. */
import type { FileOperation } from "../../core/cluster/call-site.ts";
import { cut } from "../../core/cluster/traffic/text.ts";
import type { Observed } from "../../core/place.ts";
import type { MessageRecord } from "../../core/result.ts";
import { heapLimit } from "../../core/runtime/heap.ts";
import type { SimulationSettings } from "./definition.ts";
import { correlateRpc, describeRpc } from "./models/rpc.ts";
import type { Passage, SimulatedNetwork } from "./network/network.ts";
import { RequestTracker } from "./request-tracking.ts";

/** How many messages are kept. A longer run keeps its last ones, in at most about a tenth of the heap. */
const KEPT = Math.min(400_000, Math.floor(heapLimit / 5_000));
/** A decoded message is longer, and a replay holds those of the first run too. */
const KEPT_DECODED = Math.floor(KEPT / 4);
/** Characters of a default description. */
const LENGTH = 60;
/** Fields that usually say what a message is. */
const TAGS: readonly string[] = ["type", "kind", "method", "op", "f"];

/** Makes messages of the segments of byte streams. */
export interface Recorder {
  /** The messages that a segment completes; undefined if it is to be described like any other message. */
  read(passage: Passage): readonly MessageRecord[] | undefined;
  /** The run is over. Its `messages` are those that were never completed. */
  finish(): { readonly messages: readonly MessageRecord[]; readonly files: readonly FileOperation[] };
}

/** Appends to a list of which only the last `count` items matter. */
export function keepLast<Item>(list: Item[], item: Item, count = KEPT_DECODED): void {
  if (list.length >= count * 2) list.splice(0, count);
  list.push(item);
}

export class MessageLog {
  recorder: Recorder | undefined;
  readonly requests: RequestTracker;
  readonly #records: MessageRecord[] = [];
  readonly #network: SimulatedNetwork;
  readonly #settings: SimulationSettings;

  constructor(network: SimulatedNetwork, settings: SimulationSettings) {
    this.#network = network;
    this.#settings = settings;
    this.requests = new RequestTracker(
      (message, protocol) => settings.correlate?.(message, protocol) ?? correlateRpc(message, protocol),
    );
    network.onMessage((passage) => {
      for (const record of this.#recordsOf(passage)) this.#keep(record);
    });
  }

  #recordsOf(passage: Passage): readonly MessageRecord[] {
    const { from, to, protocol, message, sentAt, deliveredAt } = passage;
    const decoded = this.recorder?.read(passage);
    if (decoded !== undefined) return decoded;
    const fields = this.#settings.fields?.(message, protocol);
    return [
      {
        from,
        to,
        what: this.#settings.describe?.(message, protocol) ?? describeMessage(message, protocol),
        ...(fields && { fields }),
        sent: sentAt,
        arrived: deliveredAt ?? null,
        ...this.requests.of(passage),
      },
    ];
  }

  get last(): MessageRecord | undefined {
    return this.#records.at(-1);
  }

  get #kept(): number {
    return this.recorder === undefined ? KEPT : KEPT_DECODED;
  }

  #keep(record: MessageRecord): void {
    keepLast(this.#records, record, this.#kept);
  }

  /** To be called when the run is over. */
  finish(): Pick<Observed, "messages" | "files"> {
    // The recorder still adds lines to its records, so they are not copied.
    for (const passage of this.#network.held())
      for (const record of this.#recordsOf(passage))
        this.#keep(Object.assign(record, { arrived: null, isHeld: true } as const));
    const { messages = [], files = [] } = this.recorder?.finish() ?? {};
    for (const record of messages) this.#keep(record);
    return { messages: this.#records.slice(-this.#kept), ...(files.length > 0 && { files }) };
  }
}

/** Any message: "append term=3 entries=[1,2]". */
export function describeMessage(message: unknown, protocol: string): string {
  return cut(describeRpc(message, protocol, brief) ?? fieldsOf(message), LENGTH) || protocol;
}

/** The tag of a message, such as "append", or else its protocol. */
export function kindOfMessage(message: unknown, protocol: string): string {
  const tag = TAGS.find((name) => typeof Object(message)[name] === "string");
  return tag === undefined ? protocol : Object(message)[tag];
}

function fieldsOf(message: unknown): string {
  if (typeof message === "string") return message;
  if (typeof message !== "object" || message === null || Symbol.iterator in message) return brief(message);
  const fields = Object.entries(message);
  const tag = fields.find(([name, value]) => TAGS.includes(name) && typeof value === "string");
  const rest = fields.filter((field) => field !== tag).map(([name, value]) => `${name}=${brief(value)}`);
  return (tag === undefined ? rest : [tag[1], ...rest]).join(" ");
}

/** Looks only two levels deep and at a few items: a message may hold a whole state, or itself. */
function brief(value: unknown, depth = 0): string {
  if (typeof value === "string") return JSON.stringify(value.slice(0, LENGTH));
  if (typeof value !== "object" || value === null) return String(value);
  if (ArrayBuffer.isView(value)) return `${value.byteLength} bytes`;
  if (value instanceof Map || value instanceof Set) return `[${value.size} items]`;
  if (Array.isArray(value)) {
    if (value.length > 4 || (depth > 1 && value.length > 0)) return `[${value.length} items]`;
    return `[${value.map((item) => brief(item, depth + 1)).join(",")}]`;
  }
  const fields = Object.entries(value);
  if (fields.length > 4 || depth > 1) return "{…}";
  return `{${fields.map(([name, item]) => `${name}:${brief(item, depth + 1)}`).join(",")}}`;
}
