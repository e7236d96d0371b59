/**
 * Random watches on one stream to each of two servers: each watch must deliver the same, in the same order. How many
 * revisions come in one response, and which watch hears first, is each server's own affair; so is when a watch has
 * caught up with the past, until which a compaction ends it.
 */
import { isDeepStrictEqual } from "node:util";
import type { ClientDuplexStream } from "@grpc/grpc-js";
import type { Random } from "../../../../core/runtime/random.ts";
import { type Clients, call, message } from "../../../../systems/etcd/client/stubs.ts";
import * as pb from "../../../../systems/etcd/protocol/generated/rpc.ts";
import { brief, bytes, comparable, Disagreement, type Step, Unanswered } from "../outcome.ts";
import { interval, type Sequence } from "./requests.ts";

const PATIENCE_MS = 20_000;
const POLL_MS = 5;
/** A key that is written only to show that all earlier events were delivered, and the watch on it. */
const MARK = "mark";
const MARKED = 1000n;

/** Whoever answers it knows all that was done before. */
export const mark: Step = {
  what: MARK,
  ask: (c) => call(c.kv, c.kv.put, message(pb.PutRequest, { key: bytes(MARK) })),
};

/** One stream, and what its watches received since both streams were last found equal. */
class Listener {
  told: { [id: string]: unknown[] } = {};
  /** Watches that were created and have not ended. */
  readonly open = new Set<string>();
  /** Responses that reported creations and ends. */
  answers = 0;
  /** The last revision of the mark that was delivered. */
  marked = 0;
  readonly #stream: ClientDuplexStream<pb.WatchRequest, pb.WatchResponse>;

  constructor(clients: Clients) {
    this.#stream = clients.watch.watch();
    this.#stream.on("error", () => {});
    this.#stream.on("data", (response: pb.WatchResponse) => this.#hear(response));
  }

  ask(request: pb.WatchRequest["requestUnion"]): void {
    this.#stream.write({ requestUnion: request });
  }

  end(): void {
    this.#stream.cancel();
  }

  #hear({ watchId, created, canceled, compactRevision, cancelReason, events }: pb.WatchResponse): void {
    if (watchId === MARKED) this.marked = Number(events.at(-1)?.kv?.modRevision);
    const id = String(watchId);
    this.told[id] ??= [];
    this.told[id].push(...events.map(comparable));
    if (!created && !canceled) return;
    this.told[id].push({ created, canceled, compactRevision: String(compactRevision), cancelReason });
    this.answers++;
    if (canceled) this.open.delete(id);
    else this.open.add(id);
  }
}

export class Watches {
  readonly #random: Random;
  readonly #sequence: Sequence;
  readonly #one: Listener;
  readonly #other: Listener;
  /** Those that began in the past. */
  readonly #late = new Set<string>();
  readonly #tell: (what: string) => void;
  /** The last request, in words. */
  #last = "";

  /** Beside the requests of `sequence`. `tell` hears of what is asked. */
  constructor(
    random: Random,
    sequence: Sequence,
    [one, other]: readonly [one: Clients, other: Clients],
    tell: (what: string) => void,
  ) {
    this.#random = random;
    this.#sequence = sequence;
    this.#tell = tell;
    this.#one = new Listener(one);
    this.#other = new Listener(other);
  }

  /** Looks out for the mark. */
  async begin(): Promise<void> {
    const createRequest = message(pb.WatchCreateRequest, { key: bytes(MARK), watchId: MARKED });
    await this.#ask({ $case: "createRequest", createRequest }, () => this.#one.answers === 1);
  }

  end(): void {
    this.#one.end();
    this.#other.end();
  }

  /** Creates a watch, or ends one. */
  async step(): Promise<void> {
    if (this.#random.below(2) === 0) {
      await this.#cancel(this.#random.pick(["0", "1", "2", "5", "70", "99"]));
      return;
    }
    const { revision, compacted } = this.#sequence;
    const createRequest = this.#create();
    const start = Number(createRequest.startRevision);
    const { answers } = this.#one;
    const before = new Set(this.#one.open);
    const created = () => [...this.#one.open].filter((id) => !before.has(id));
    // Of a past that is gone, it is created first and ended then.
    const gone = start > 0 && start < compacted;
    await this.#ask(
      { $case: "createRequest", createRequest },
      () => this.#one.answers > answers && !(gone && created().length > 0),
    );
    if (start > 0 && start <= revision) for (const id of created()) this.#late.add(id);
  }

  /** Waits until both have delivered everything up to the mark, which was the last request. Rejects if they differ. */
  reachMark(): Promise<void> {
    const { revision } = this.#sequence;
    return this.#agree(() => this.#one.marked === revision && this.#other.marked === revision);
  }

  /** Ends the watches that might not survive a compaction. */
  async endLate(): Promise<void> {
    for (const id of this.#late) await this.#cancel(id);
    this.#late.clear();
  }

  async #cancel(id: string): Promise<void> {
    const cancelRequest = { watchId: BigInt(id) };
    await this.#ask({ $case: "cancelRequest", cancelRequest }, () => !this.#one.open.has(id));
  }

  /** What is asked next, on another connection, must not overtake it. */
  async #ask(request: pb.WatchRequest["requestUnion"], answered: () => boolean): Promise<void> {
    this.#last = `watch ${brief(request)}`;
    this.#tell(this.#last);
    this.#one.ask(request);
    this.#other.ask(request);
    await this.#agree(answered);
  }

  /** Waits until both have delivered the same events, including the awaited one. */
  async #agree(answered: () => boolean): Promise<void> {
    const [one, other] = [this.#one, this.#other];
    const agreed = () => answered() && isDeepStrictEqual(one.told, other.told);
    // What has been delivered is not taken back, so there is no need to wait.
    const contradict = () =>
      Object.entries(one.told).some(([id, told]) =>
        other.told[id]?.some((item, i) => i < told.length && !isDeepStrictEqual(item, told[i])),
      );
    for (let waited = 0; waited < PATIENCE_MS && !agreed() && !contradict(); waited += POLL_MS)
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    if (!isDeepStrictEqual(one.told, other.told))
      throw new Disagreement({ what: this.#last, kind: "watch" }, [one.told, other.told]);
    if (!answered()) throw new Unanswered(`no response to a watch within ${PATIENCE_MS / 1_000} s`);
    one.told = {};
    other.told = {};
  }

  #create(): pb.WatchCreateRequest {
    const random = this.#random;
    const { revision, compacted } = this.#sequence;
    const start = random.pick([0, 0, 0, 1, revision, revision + 1, revision + 4, random.below(revision + 1)]);
    return message(pb.WatchCreateRequest, {
      ...interval(random),
      // etcd 3.4 has lost what was deleted at the very revision that was compacted.
      startRevision: BigInt(start === compacted ? start + 1 : start),
      watchId: BigInt(random.pick([0, 0, 0, 1, 2, 5, 70])),
      filters: random.pick([[], [], [], [0], [1], [0, 1]] as const).slice(),
      prevKv: random.below(2) === 0,
      fragment: random.below(3) === 0,
    });
  }
}
