/** Writes down the keys that each node holds, as changes to those that it held before. For reports; nothing is checked here. */

import { cut } from "../../../core/cluster/traffic/text.ts";
import { KEYS_CHANGED, type KeyChange } from "../../../core/history/node-state.ts";
import type { NodeId } from "../../../core/history/op.ts";
import type { Applied } from "../kv/command.ts";
import type { Hashed } from "../node/observer.ts";
import type { Surroundings } from "./log-events.ts";

/** The trace and the report must stay small. A replay can list the keys of any moment, with their whole values. */
const MAX_CHANGES_PER_NODE = 10_000;
const MAX_VALUE_LENGTH = 80;

interface Noted {
  readonly keys: Map<string, string | null>;
  changes: number;
}

export class KeyChronicle {
  readonly #report: Surroundings["report"];
  readonly #nodes = new Map<NodeId, Noted>();

  constructor(report: Surroundings["report"]) {
    this.#report = report;
  }

  /** A node has loaded a state, from its disk or from its leader's snapshot. */
  loaded(node: NodeId, state: Hashed): void {
    const before = this.#nodes.get(node)?.keys ?? new Map<string, string>();
    const now = new Map(state.contents().map(({ key, value }) => [key, value]));
    const changes = [...new Set([...before.keys(), ...now.keys()])]
      .map((key): KeyChange => [key, now.get(key) ?? null])
      .filter(([key, value]) => value !== before.get(key));
    this.#note(node, state.revision, changes);
  }

  applied(node: NodeId, { revision, events }: Applied): void {
    const changes = events.map(({ type, kv }): KeyChange => [kv.key, type === "put" ? kv.value : null]);
    if (changes.length > 0) this.#note(node, revision, changes);
  }

  #note(node: NodeId, revision: number, all: readonly KeyChange[]): void {
    const noted: Noted = this.#nodes.get(node) ?? { keys: new Map(), changes: 0 };
    this.#nodes.set(node, noted);
    if (noted.changes > MAX_CHANGES_PER_NODE) return;
    noted.changes += all.length;
    for (const [key, value] of all) noted.keys.set(key, value);
    const changes = all.map(([key, value]) => [key, value && cut(value, MAX_VALUE_LENGTH)]);
    this.#report(node, KEYS_CHANGED, noted.changes > MAX_CHANGES_PER_NODE ? {} : { revision, changes });
  }
}

/** One line of JSON for each key. */
export function listKeys(state: Hashed): string {
  return state
    .contents()
    .map((each) => `${JSON.stringify(each)}\n`)
    .join("");
}
