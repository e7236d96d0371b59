/** The client of the workload `lapse`. Between its operations it holds two streams, a token and a revision. */
import {
  type LapseSettings,
  type LapseSignature,
  STREAMS,
  type StreamKind,
  tokenBound,
} from "../../../checkers/progress/lapse.ts";
import type { Client } from "../../../core/client.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { type Clock, MILLISECOND } from "../../../core/runtime/runtime.ts";
import { ApiError, type KvApi } from "../client/api.ts";
import { attemptRead, ok } from "../client/outcome.ts";
import type { AuthRequest, Revision } from "../client/request.ts";

/** etcd's API with what only a real server has: the metadata of calls. */
export interface ServerApi extends KvApi {
  /** Opens a stream that requires a leader. It lasts until the node ends it or the api is closed. */
  holdStream(kind: StreamKind, handlers: { opened(): void; ended(reason: string): void }): void;
  /** The leader's id, from a status request that requires a leader and has no token. */
  requireLeader(): Promise<string>;
  /** A new token of the user, which nothing else uses. */
  issueToken(user: string): Promise<string>;
  /** A serializable read with this token, and no new login if it is refused. */
  readWith(token: string, key: string): Promise<void>;
}

type Out<F extends keyof LapseSignature> = LapseSignature[F]["out"];

const KEY = "lapse";
const ROOT = "root";
/** A token is left unused for this much longer than its bound: the history's times are taken outside the client. */
const MARGIN: Nanos = 200 * MILLISECOND;

export async function enableAuthentication(api: KvApi): Promise<void> {
  const requests: readonly AuthRequest[] = [
    { kind: "user-add", name: ROOT, password: "", noPassword: true },
    { kind: "user-grant-role", name: ROOT, role: ROOT },
    { kind: "auth-enable" },
  ];
  for (const request of requests) await succeeds(api.request(request), "already exists");
}

function isRefusal(error: unknown, words: string): boolean {
  return error instanceof ApiError && error.message.includes(words);
}

/** False if the request is refused with these words; any other error is passed on. */
async function succeeds(request: Promise<unknown>, refusal: string): Promise<boolean> {
  try {
    await request;
    return true;
  } catch (error) {
    if (isRefusal(error, refusal)) return false;
    throw error;
  }
}

export class LapseClient implements Client<LapseSignature> {
  readonly #api: ServerApi;
  readonly #clock: Clock;
  readonly #settings: LapseSettings;
  readonly #streams = new Map<StreamKind, "opening" | "open">();
  readonly #ended: StreamKind[] = [];
  #token: string | undefined;
  /** Until when a simple token is left alone: every use renews it. */
  #idleUntil: Nanos = 0;
  #revision: Revision | undefined;

  constructor(api: ServerApi, clock: Clock, settings: LapseSettings) {
    this.#api = api;
    this.#clock = clock;
    this.#settings = settings;
  }

  readonly invoke: Client<LapseSignature>["invoke"] = {
    streams: () => attemptRead(() => this.#pollStreams().then(ok)),
    token: () => attemptRead(() => this.#useToken().then(ok)),
    // Nobody reads what it writes.
    history: () => attemptRead(() => this.#readHistory().then(ok)),
  };

  close(): void {
    this.#api.close();
  }

  async #pollStreams(): Promise<Out<"streams">> {
    const leader = await this.#leader();
    for (const kind of STREAMS) if (leader !== "0" && !this.#streams.has(kind)) this.#hold(kind);
    const open = STREAMS.filter((kind) => this.#streams.get(kind) === "open");
    return { leader, open, ended: this.#ended.splice(0) };
  }

  /**
   * Current etcd shows its status only to users, and nobody can log in without a leader. But it looks for a required
   * leader before it looks at the token, so its refusal says whether it has one.
   */
  async #leader(): Promise<string> {
    try {
      return await this.#api.requireLeader();
    } catch (error) {
      if (isRefusal(error, "no leader")) return "0";
      if (isRefusal(error, "user name is empty")) return "undisclosed";
      throw error;
    }
  }

  #hold(kind: StreamKind): void {
    this.#streams.set(kind, "opening");
    this.#api.holdStream(kind, {
      opened: () => void this.#streams.set(kind, "open"),
      ended: (reason) => {
        this.#streams.delete(kind);
        if (reason.includes("no leader")) this.#ended.push(kind);
      },
    });
  }

  /** A new token is kept only if the operation succeeds, so that the history shows when it was issued. */
  async #useToken(): Promise<Out<"token">> {
    const fresh = this.#token === undefined;
    if (!fresh && this.#clock.monotonic() < this.#idleUntil) return null;
    const token = this.#token ?? (await this.#api.issueToken(ROOT));
    this.#token = undefined;
    const accepted = await succeeds(this.#api.readWith(token, KEY), "invalid auth token");
    if (accepted) this.#token = token;
    if (this.#settings.tokens === "simple")
      this.#idleUntil = this.#clock.monotonic() + tokenBound(this.#settings) + MARGIN;
    return { fresh, accepted };
  }

  /** The write shows that the node applies what its leader commits, as it would a compaction. */
  async #readHistory(): Promise<Out<"history">> {
    const lost = await this.#readOldestRetained();
    const { header } = await this.#api.request({ kind: "put", key: KEY, value: "" });
    const fresh = this.#revision === undefined;
    const revision = this.#revision ?? header.revision - 1;
    const kept = await this.#isKept(revision);
    this.#revision = kept ? revision : undefined;
    return { fresh, term: header.raftTerm, revision, kept, head: header.revision, ...(lost && { lost }) };
  }

  /** Before the write, which would move the retention on. Undefined if that revision can be read. */
  async #readOldestRetained(): Promise<Out<"history">["lost"]> {
    const { retention } = this.#settings;
    if (retention.mode !== "revision") return undefined;
    const revision = (await this.#head()) - retention.revisions;
    if (revision < 1 || (await this.#isKept(revision))) return undefined;
    return { revision, head: await this.#head() };
  }

  async #head(): Promise<Revision> {
    return (await this.#api.request({ kind: "range", key: KEY, serializable: true })).header.revision;
  }

  #isKept(revision: Revision): Promise<boolean> {
    const read = this.#api.request({ kind: "range", key: KEY, revision, serializable: true });
    return succeeds(read, "has been compacted");
  }
}
