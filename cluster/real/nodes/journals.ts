/**
 * Collects the journals of real nodes. No clock says which of their records came before a fault, so they are read
 * before the fault takes effect, and their lengths are noted.
 */
import type { Nanos, NodeId } from "../../../core/history/op.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import { JOURNAL_BYTES } from "../../../protocols/raft/journal/file.ts";
import { type CheckedJournals, checkJournals } from "../../../protocols/raft/journal/journals.ts";

interface Collected {
  text: string;
  /** The parts that count, by their offsets. The last is open. */
  readonly stretches: { readonly from: number; to?: number; endsInWipe?: boolean }[];
}

export class NodeJournals {
  readonly #read: (node: NodeId) => Promise<string>;
  readonly #journals: ReadonlyMap<NodeId, Collected>;
  #ending: Promise<void> | undefined;
  #endedBy: string | undefined;
  /** After a failed read, nothing says where a later fault has cut a journal. */
  #failure: string | undefined;
  #checked: CheckedJournals | undefined;

  /** `read` resolves to all that a node has written. */
  constructor(nodes: readonly NodeId[], read: (node: NodeId) => Promise<string>) {
    this.#read = read;
    this.#journals = new Map(nodes.map((node) => [node, { text: "", stretches: [{ from: 0 }] }]));
  }

  /** Reads what the nodes have written so far. */
  async collect(): Promise<void> {
    await Promise.all([...this.#journals.keys()].map((node) => this.#update(node)));
  }

  /** Whatever a node writes during `work`, which ends its process, does not count. */
  async without<T>(node: NodeId, work: () => Promise<T>): Promise<T> {
    const { stretches, text } = await this.#update(node);
    Object.assign(stretches.at(-1) as object, { to: text.length });
    const result = await work();
    stretches.push({ from: (await this.#update(node)).text.length });
    return result;
  }

  /** The disk of a dead node is about to be wiped. */
  async wiping(node: NodeId): Promise<void> {
    const { stretches, text } = await this.#update(node);
    Object.assign(stretches.at(-1) as object, { to: text.length, endsInWipe: true });
    stretches.push({ from: text.length });
  }

  /** `cause` is about to destroy what is durable, so that nothing counts from now on. */
  end(cause: string): Promise<void> {
    this.#ending ??= this.collect().then(() => {
      this.#endedBy = cause;
    });
    return this.#ending;
  }

  /** Checks what has been collected. `now` is the time of the run. */
  check(now: Nanos): CheckedJournals {
    const journals = [...this.#journals];
    const stretchesOf = ({ text, stretches }: Collected) =>
      stretches.map(({ from, to, endsInWipe = false }) => ({ text: text.slice(from, to), endsInWipe }));
    const tooLong = journals
      .filter(([, { text }]) => text.length >= JOURNAL_BYTES)
      .map(([node]) => ({
        what: `the rest of ${node}'s journal`,
        why: `only the first ${JOURNAL_BYTES >> 20} MiB of a journal are read`,
      }));
    this.#checked ??= checkJournals({
      stretches: new Map(journals.map(([node, journal]) => [node, stretchesOf(journal)])),
      began: performance.timeOrigin + performance.now() - now / MILLISECOND,
      duration: now,
      endedBy: this.#endedBy,
      unread: tooLong,
      failure: this.#failure,
    });
    return this.#checked;
  }

  get #isOver(): boolean {
    return this.#endedBy !== undefined || this.#failure !== undefined;
  }

  async #update(node: NodeId): Promise<Collected> {
    const journal = this.#journals.get(node) as Collected;
    try {
      const text = this.#isOver ? "" : (await this.#read(node)).slice(0, JOURNAL_BYTES);
      // An earlier read may end later.
      if (!this.#isOver && text.length > journal.text.length)
        [journal.text, this.#checked] = [text, undefined];
    } catch (error) {
      const why = `${node}'s journal could not be read (${(error as Error).message})`;
      if (!this.#isOver) this.#failure = why;
    }
    return journal;
  }
}
