/**
 * Finds a write that no client of the run has sent, such as a user's `curl`. The checkers take every change of the store for
 * the workload's, and would blame the store for it.
 *
 * A store that mangles keys or values also holds what nobody has sent, but at revisions that it has acknowledged to the
 * run. So one such revision rules the excuse out. A deletion, or a value that the run has sent too, shows no author.
 */
import { CONNECT, type Connectable, connectAhead } from "../../../core/runtime/connectable.ts";
import { hashLabel } from "../../../core/runtime/random.ts";
import { type Runtime, SECOND } from "../../../core/runtime/runtime.ts";
import type { KvApi, KvRequest, KvResponse } from "./api.ts";
import type { Bytes, KeyValue, ResponseOp, Revision } from "./request.ts";

/** What a fault writes and deletes again, as another tenant would, to advance the revision. */
export const TENANT_KEY = "faultline-tenant";

const EVERYTHING = { key: "\0", rangeEnd: "\0" } as const;
const LONGEST_REPLAY = 5 * SECOND;

export class OwnWrites {
  /** Hashes of the keys and values in the run's requests. */
  readonly #sent = new Set<number>([hashOf(""), hashOf(TENANT_KEY)]);
  readonly #acknowledged = new Set<Revision>();
  /** The revision of the first response. The system's own set-up may have made keys before it. */
  #first = Infinity;

  /** The same client, whose requests count as the run's. */
  noting(api: KvApi): KvApi & Connectable {
    return {
      [CONNECT]: () => connectAhead(api),
      request: async (request, caller) => {
        this.#note(request);
        const response = await api.request(request, caller);
        const { revision } = response.header;
        if (this.#first === Infinity && revision > 0) this.#first = revision;
        if (hasPut(response as KvResponse)) this.#acknowledged.add(revision);
        return response;
      },
      watch: (request, handlers, caller) => api.watch(request, handlers, caller),
      close: () => api.close(),
    };
  }

  /** Asks the nodes, and closes their clients. Resolves to a sentence about the first outside write, if there is any. */
  async outsideWrite(nodes: readonly KvApi[], runtime: Runtime): Promise<string | undefined> {
    const stored = await Promise.any(nodes.map((api) => writesIn(api, runtime))).catch(() => []);
    for (const api of nodes) api.close();
    const foreign = stored
      .filter((each) => this.#isForeign(each))
      .sort((a, b) => a.modRevision - b.modRevision);
    if (foreign.length === 0 || foreign.some(({ modRevision }) => this.#acknowledged.has(modRevision)))
      return undefined;
    const { key, modRevision } = foreign[0] as KeyValue;
    const name = JSON.stringify(Buffer.from(key.slice(0, 60), "latin1").toString());
    return `an outside client wrote the key ${name} at revision ${modRevision}; run again while nobody else writes, or use faultline up to work by hand`;
  }

  #isForeign({ key, value, createRevision }: KeyValue): boolean {
    // The store makes the key of a lock from the lock's name and a lease.
    const isOwnKey = [key, key.replace(/\/[0-9a-f]+$/, "")].some((each) => this.#sent.has(hashOf(each)));
    return isOwnKey ? !this.#sent.has(hashOf(value)) : createRevision > this.#first;
  }

  #note(part: KvRequest | object): void {
    for (const each of Object.values(part)) {
      if (typeof each === "string") this.#sent.add(hashOf(each));
      else if (typeof each === "object" && each !== null) this.#note(each);
    }
  }
}

function hashOf(bytes: Bytes): number {
  return hashLabel(0, bytes);
}

function hasPut(response: KvResponse | ResponseOp): boolean {
  return response.kind === "put" || (response.kind === "txn" && response.responses.some(hasPut));
}

/** The present keys, and the puts that are not compacted. */
async function writesIn(api: KvApi, runtime: Runtime): Promise<KeyValue[]> {
  const { kvs, header } = await api.request({ kind: "range", ...EVERYTHING });
  const writes = [...kvs];
  const { promise: replayed, resolve } = Promise.withResolvers<unknown>();
  const replay = (startRevision: Revision): void => {
    api.watch(
      { ...EVERYTHING, startRevision },
      {
        response({ events, compactRevision }) {
          for (const { type, kv } of events) if (type === "put") writes.push(kv);
          if (compactRevision >= header.revision) resolve(null);
          else if (compactRevision > startRevision) replay(compactRevision);
          else if (events.some(({ kv }) => kv.modRevision >= header.revision)) resolve(null);
        },
        ended() {},
      },
    );
  };
  if (header.revision <= 1) return writes;
  const timer = runtime.timer(LONGEST_REPLAY, () => resolve(null));
  replay(1);
  await replayed;
  timer.cancel();
  return writes;
}
