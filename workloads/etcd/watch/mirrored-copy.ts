/** A copy of all keys with a prefix, kept by one list and a watch, and the ways in which such copies go wrong. */

import type { MirrorSignature } from "../../../checkers/watch/copies.ts";
import type { Noter } from "../../../core/cluster/client-notes.ts";
import { MILLISECOND, type Runtime, type Timer } from "../../../core/runtime/runtime.ts";
import type { KvApi, Watch, WatchResponse } from "../client/api.ts";
import type { KeyValue } from "../client/request.ts";
import { keysUnder } from "../requests.ts";

export interface Following {
  /** From where a watch that ended goes on: the next revision after the last heard of, the one after, or now. */
  readonly resume: "next" | "next-but-one" | "now";
  /** Watch for one response at a time, and then again. */
  readonly oneShot: boolean;
  /** What to do if the next revision is compacted: list all keys again, or go on with what is left. */
  readonly compacted: "list" | "go-on";
}

export const PREFIX = "mirror/";
const ALL = keysUnder(PREFIX);
/** What a client waits before it watches again. */
const AGAIN = 100 * MILLISECOND;
/** The same for a watch that ended without an error. */
const AT_ONCE = 1 * MILLISECOND;

type Copied = MirrorSignature["look"]["out"];
type Entry = Copied["entries"][number];

export class MirroredCopy {
  readonly #api: KvApi;
  readonly #runtime: Runtime;
  readonly #options: Following;
  readonly #note: Noter;
  /** By key; undefined before the first list, and after a compaction that it cannot get over. */
  #entries: Map<string, Entry> | undefined;
  /** All changes up to this one have been heard of, or so it believes. */
  #revision = 0;
  #watch: Watch | undefined;
  #again: Timer | undefined;

  constructor(api: KvApi, runtime: Runtime, options: Following, note: Noter) {
    this.#api = api;
    this.#runtime = runtime;
    this.#options = options;
    this.#note = note;
  }

  /** Lists the keys if it has to. Rejects with ApiError if that fails. */
  async look(): Promise<Copied> {
    if (this.#entries) return { revision: this.#revision, entries: [...this.#entries.values()] };
    const entries = await this.#list();
    return { revision: this.#revision, entries: [...entries.values()], listed: true };
  }

  close(): void {
    this.#again?.cancel();
    this.#watch?.cancel();
    this.#watch = undefined;
  }

  async #list(): Promise<Map<string, Entry>> {
    const { kvs, header } = await this.#api.request({ kind: "range", ...ALL });
    const entries = new Map(kvs.map((kv) => [kv.key, entryOf(kv)]));
    this.#entries = entries;
    this.#revision = header.revision;
    this.#note({ did: "cache", revision: header.revision });
    this.#follow(header.revision + 1);
    return entries;
  }

  /** `start` 0: from now on. */
  #follow(start: number): void {
    let compactRevision = 0;
    const watch = this.#api.watch(
      { ...ALL, startRevision: start },
      {
        response: (response) => {
          if (this.#watch !== watch) return;
          compactRevision = response.compactRevision;
          if (response.kind === "created")
            this.#note({
              did: "watch",
              revision: this.#revision,
              start: start || response.header.revision + 1,
              head: response.header.revision,
            });
          this.#hear(response);
          if (response.kind !== "events" || !this.#options.oneShot) return;
          watch.cancel();
          this.#note({ did: "unwatch", revision: this.#revision, why: "one-shot" });
          this.#followAgain(AT_ONCE, 0);
        },
        ended: () => {
          if (this.#watch !== watch) return;
          const why = compactRevision > 0 ? "compacted" : "broken";
          this.#note({ did: "unwatch", revision: this.#revision, why });
          this.#followAgain(AGAIN, compactRevision);
        },
      },
    );
    this.#watch = watch;
  }

  #hear({ events }: WatchResponse): void {
    for (const { type, kv } of events) {
      if (type === "put") this.#entries?.set(kv.key, entryOf(kv));
      else this.#entries?.delete(kv.key);
      this.#revision = kv.modRevision;
    }
  }

  #followAgain(after: number, compactRevision: number): void {
    this.#watch = undefined;
    const { resume, compacted } = this.#options;
    if (compactRevision > 0 && compacted === "list") {
      this.#entries = undefined;
      return;
    }
    const next = resume === "next" ? this.#revision + 1 : resume === "now" ? 0 : this.#revision + 2;
    const start = compactRevision > 0 ? compactRevision : next;
    this.#again = this.#runtime.timer(after, () => this.#follow(start));
  }
}

function entryOf({ key, value, modRevision }: KeyValue): Entry {
  return { key: key.slice(PREFIX.length), value: Number(value), modRevision };
}
