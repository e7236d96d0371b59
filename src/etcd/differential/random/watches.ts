/**
 * Random watches on one stream to each of two servers: each watch must deliver the same, in the same order. How many
 * revisions come in one response, and which watch hears first, is each server's own affair; so is when a watch has
 * caught up with the past, until which a compaction ends it.
 */
import { isDeepStrictEqual } from "node:util";
import type { Random } from "../../../../core/runtime/random.ts";
import type { CallStream } from "../../../../systems/etcd/client/channel.ts";
import type { EtcdClient } from "../../../../systems/etcd/client/client.ts";
import { fromCreate } from "../../../../systems/etcd/client/watch.ts";
import * as pb from "../../../../systems/etcd/protocol/generated/rpc.ts";
import { brief, comparable, Disagreement, Unanswered } from "../outcome.ts";
import type { Requests } from "./requests.ts";

const PATIENCE_MS = 20_000;
const POLL_MS = 5;
/** A put whose event shows that all earlier ones were delivered, and the id of the watch on its key. */
export const MARK = { kind: "put", key: "mark", value: "" } as const;
const MARKED = 1000n;

/** One stream, and what its watches received since both streams were last found equal. */
class Listener {
  told: { [id: string]: unknown[] } = {};
  /** Watches that were created and have not ended. */
  readonly open = new Set<string>();
  /** Responses that reported creations and ends. */
  answers = 0;
  /** The last revision of the mark that was delivered. */
  marked = 0;
  readonly #stream: CallStream<pb.WatchRequest>;

  constructor(client: EtcdClient) {
    this.#stream = client.open(pb.WatchService.watch);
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
  readonly #requests: Requests;
  readonly #one: Listener;
  readonly #other: Listener;
  /** Those that began in the past. */
  readonly #late = new Set<string>();
  readonly #tell: (what: string) => void;
  /** The last request, in words. */
  #last = "";

  /** Beside the other `requests`. `tell` hears of what is asked. */
  constructor(
    random: Random,
    requests: Requests,
    [one, other]: readonly [one: EtcdClient, other: EtcdClient],
    tell: (what: string) => void,
  ) {
    this.#random = random;
    this.#requests = requests;
    this.#tell = tell;
    this.#one = new Listener(one);
    this.#other = new Listener(other);
  }

  /** Looks out for the mark. */
  async begin(): Promise<void> {
    const createRequest = fromCreate({ key: MARK.key, watchId: Number(MARKED) });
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
    const { head, compacted } = this.#requests.state;
    // With the id 0 the server chooses one.
    const watchId = this.#random.pick([0, 0, 0, 1, 2, 5, 70]);
    const createRequest = fromCreate({ ...this.#requests.watch(this.#random), watchId });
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
    if (start > 0 && start <= head.revision) for (const id of created()) this.#late.add(id);
  }

  /** Waits until both have delivered everything up to the mark, which was the last request. Rejects if they differ. */
  reachMark(): Promise<void> {
    const { revision } = this.#requests.state.head;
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
    this.#last = `watch ${brief({ ...request, $case: "" })}`;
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
}
