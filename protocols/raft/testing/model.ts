/**
 * A small Raft cluster that writes its messages to an observer. Messages wait in their process, overtake each other and get
 * lost; nodes restart, compact their logs and hold pre-votes. Each mistake breaks one rule.
 */
import type { Verdict } from "../../../core/checker.ts";
import type { ClusterEvent } from "../../../core/cluster.ts";
import { type Random, seededRandom } from "../../../core/runtime/random.ts";
import type { Omission } from "../../../core/scope.ts";
import { ProtoFiles } from "../../wire/proto-files.ts";
import { RaftObserver } from "../observer.ts";

export type Mistake =
  | "forgets its term"
  | "forgets its vote"
  | "forgets its last entry"
  | "leads with any vote"
  | "leads with the term of a rival"
  | "votes for any log"
  | "commits with any copy"
  | "commits entries of earlier terms"
  | "ignores the previous entry"
  | "reuses an index";

/** What safe libraries do beyond the paper. */
export const LIBERTIES = [
  "declines batches",
  "takes part of a batch",
  "names its replies by outcome",
  "repeats the request in a refusal",
  "omits zeros",
  "numbers its requests",
  "gives its match index",
  "saves no term for a heartbeat",
  "sends entries before it saves them",
  "asks learners for votes",
  "commits with half of the nodes",
] as const;

type Liberty = (typeof LIBERTIES)[number];

export interface Setting {
  readonly seed: number;
  readonly nodes: number;
  readonly transport: "http" | "one-way" | "pipelined";
  readonly liberties?: readonly Liberty[];
  readonly mistake?: Mistake;
}

interface Entry {
  readonly term: number;
  readonly command: number;
}

/** The fields of all messages. Each has only its own. */
interface Message {
  readonly term: number;
  readonly preVote?: boolean | undefined;
  readonly candidateId?: string;
  readonly lastLogIndex?: number;
  readonly lastLogTerm?: number;
  readonly voteGranted?: boolean;
  readonly prevLogIndex?: number;
  readonly prevLogTerm?: number;
  readonly entries?: readonly Entry[];
  readonly leaderCommit?: number;
  readonly success?: boolean;
  /** The last index that a follower has taken. */
  readonly stored?: number;
  readonly lastIncludedIndex?: number;
  readonly state?: readonly Entry[];
}

const STEPS = 1_500;

class Node {
  readonly name: string;
  term = 0;
  vote: Node | undefined;
  log: Entry[] = [{ term: 0, command: 0 }];
  /** Entries up to here are only in its snapshot. */
  compacted = 0;
  commit = 0;
  /** What a restart keeps at least. */
  saved: { term: number; vote: Node | undefined; last: number } = { term: 0, vote: undefined, last: 0 };
  process = 0;
  /** Only a leader has them. */
  followers: Map<Node, { next: number; match: number }> | undefined;

  constructor(name: string) {
    this.name = name;
  }

  get last(): number {
    return this.log.length - 1;
  }

  termAt(index: number): number {
    return this.log[index]?.term ?? -1;
  }

  save(): void {
    this.saved = { term: this.term, vote: this.vote, last: this.last };
  }

  observe(term: number): void {
    if (term > this.term) [this.term, this.vote, this.followers] = [term, undefined, undefined];
  }
}

export function simulate(setting: Setting): { verdict: Partial<Verdict & Omission>; events: ClusterEvent[] } {
  const cluster = new Cluster(setting);
  for (let step = 0; step < STEPS; step++) cluster.step();
  return { verdict: cluster.observer.verdict(), events: cluster.events };
}

class Cluster {
  readonly observer: RaftObserver;
  readonly events: ClusterEvent[] = [];
  readonly #setting: Setting;
  readonly #random: Random;
  readonly #nodes: readonly Node[];
  /** What is to happen, in any order. */
  readonly #pending: (() => void)[] = [];
  readonly #streams = new Map<string, ReturnType<RaftObserver["connection"]>>();
  #isolated: Node | undefined;
  #now = 0;

  constructor(setting: Setting) {
    this.#setting = setting;
    this.#random = seededRandom(setting.seed);
    this.#nodes = Array.from({ length: setting.nodes }, (_, i) => new Node(`n${i + 1}`));
    this.observer = new RaftObserver({
      nodes: this.#nodes.map(({ name }) => name),
      protocol: { name: "raft", fields: this.#has("declines batches") ? {} : { conflict: () => true } },
      schema: new ProtoFiles([]),
      now: () => this.#now,
      emit: (event) => this.events.push(event),
    });
  }

  step(): void {
    const [random, pending] = [this.#random, this.#pending];
    const node = random.pick(this.#nodes);
    this.#now++;
    if (pending.length > 0 && random.chance(0.8)) {
      const reach = random.chance(0.1) ? pending.length : Math.min(pending.length, 4);
      pending.splice(-1 - Math.floor(random.next() * reach), 1)[0]?.();
    } else if (random.chance(0.06)) this.#restart(node);
    else if (random.chance(0.04)) this.#isolated = random.chance(0.7) ? node : undefined;
    else if (random.chance(0.05)) node.compacted = Math.max(node.compacted, node.commit);
    else if (node.followers !== undefined) this.#replicate(node, random.chance(0.5));
    else if (random.chance(0.08)) this.#stand(node, random.chance(0.3));
  }

  #has(trait: Mistake | Liberty): boolean {
    const { mistake, liberties = [] } = this.#setting;
    return mistake === trait || liberties.includes(trait as Liberty);
  }

  get #voters(): readonly Node[] {
    return this.#has("asks learners for votes") ? this.#nodes.slice(0, 3) : this.#nodes;
  }

  #restart(node: Node): void {
    if (this.#has("saves no term for a heartbeat"))
      [node.term, node.vote] = [node.saved.term, node.saved.vote];
    if (this.#has("sends entries before it saves them"))
      node.log.splice(1 + Math.max(node.saved.last, node.commit));
    if (this.#has("forgets its term")) node.term = Math.max(0, node.term - 1);
    if (this.#has("forgets its vote")) node.vote = undefined;
    if (this.#has("forgets its last entry") && node.last > node.compacted && !node.followers) node.log.pop();
    [node.followers, node.commit] = [undefined, node.compacted];
    node.process++;
    this.observer.ended(node.name);
  }

  #stand(node: Node, preVote: boolean): void {
    if (!this.#voters.includes(node)) return;
    const term = node.term + 1;
    if (!preVote) [node.term, node.vote] = [term, node];
    node.save();
    const request = {
      term,
      preVote,
      candidateId: node.name,
      lastLogIndex: node.last,
      lastLogTerm: node.termAt(node.last),
    };
    const needed = this.#has("leads with any vote") ? 1 : this.#voters.length >> 1;
    let votes = 0;
    for (const peer of this.#peersOf(node))
      this.#call(node, peer, request, (reply) => {
        const isCurrent = node.term === term || this.#has("leads with the term of a rival");
        if (!reply.voteGranted || ++votes !== needed || !isCurrent) return;
        if (preVote) return;
        node.followers = new Map(
          this.#peersOf(node).map((each) => [each, { next: node.last + 1, match: 0 }]),
        );
        this.#replicate(node, false);
      });
  }

  #replicate(node: Node, proposes: boolean): void {
    const { term, followers = new Map<Node, never>() } = node;
    if (proposes && this.#has("reuses an index") && node.termAt(node.last) === term) node.log.pop();
    if (proposes) node.log.push({ term, command: this.#now });
    for (const [peer, progress] of followers) {
      const previous = Math.min(progress.next - 1, node.last);
      const entries = node.log.slice(previous + 1, previous + 3);
      const isSnapshot = previous < node.compacted;
      const end = isSnapshot ? node.compacted : previous + entries.length;
      const request = isSnapshot
        ? { term, lastIncludedIndex: end, state: node.log.slice(0, end + 1) }
        : {
            term,
            prevLogIndex: previous,
            prevLogTerm: node.termAt(previous),
            entries,
            leaderCommit: node.commit,
          };
      this.#call(node, peer, request, ({ success, stored = end }) => {
        if (node.followers !== followers) return;
        if (success === false) progress.next = Math.max(1, previous - 1);
        else [progress.next, progress.match] = [stored + 1, Math.max(progress.match, stored)];
        const matches = this.#voters
          .flatMap((each) => followers.get(each)?.match ?? [])
          .sort((a, b) => b - a);
        const needed = (this.#voters.length - Number(this.#has("commits with half of the nodes"))) >> 1;
        const index = matches[this.#has("commits with any copy") ? 0 : needed - 1] ?? 0;
        if (node.termAt(index) === term || this.#has("commits entries of earlier terms"))
          node.commit = Math.max(node.commit, index);
        node.saved.last = Math.max(node.saved.last, node.commit);
      });
    }
  }

  #answer(node: Node, from: Node, request: Message): Message {
    const { term, preVote, lastLogIndex, lastLogTerm = 0, prevLogIndex = 0, state } = request;
    const entries = request.entries?.slice(0, this.#has("takes part of a batch") ? 1 : undefined) ?? [];
    if (!preVote) node.observe(term);
    if (lastLogIndex !== undefined) {
      if (!this.#voters.includes(node)) return { term: node.term, preVote, voteGranted: false };
      const isFit = (lastLogTerm - node.termAt(node.last) || lastLogIndex - node.last) >= 0;
      if (preVote) return { term, preVote, voteGranted: isFit && term > node.term };
      const voteGranted =
        term === node.term && (node.vote ?? from) === from && (isFit || this.#has("votes for any log"));
      if (voteGranted) node.vote = from;
      return { term: node.term, voteGranted };
    }
    if (state !== undefined) {
      const index = state.length - 1;
      if (term === node.term && index > node.commit) {
        if (node.termAt(index) !== state[index]?.term) node.log = [...state];
        node.commit = node.compacted = index;
      }
      return { term: node.term };
    }
    const end = prevLogIndex + entries.length;
    const matches = this.#has("ignores the previous entry")
      ? prevLogIndex <= node.last
      : node.termAt(prevLogIndex) === request.prevLogTerm;
    const isCompacted = prevLogIndex < node.compacted && end <= node.compacted;
    const isBusy = this.#has("declines batches") && this.#random.chance(0.2);
    if (term < node.term || isBusy || !matches || isCompacted) return { term: node.term, success: false };
    const firstNew = entries.findIndex((entry, i) => entry.term !== node.termAt(prevLogIndex + 1 + i));
    if (firstNew >= 0) node.log.splice(prevLogIndex + 1 + firstNew, Infinity, ...entries.slice(firstNew));
    node.commit = Math.max(node.commit, Math.min(request.leaderCommit ?? 0, end));
    if (end > node.saved.last) node.save();
    return { term, success: true, stored: end };
  }

  /** A reply as it is written. */
  #spelled({ stored, ...reply }: Message, { prevLogIndex, prevLogTerm }: Message): object {
    const { success } = reply;
    const type = success ? "AppendEntriesAccepted" : "AppendEntriesRejected";
    return {
      ...reply,
      ...(this.#has("gives its match index")
        ? { matchIndex: stored }
        : this.#has("takes part of a batch") && { stored }),
      ...(success === false &&
        this.#has("repeats the request in a refusal") && { prevLogIndex, prevLogTerm }),
      ...(success !== undefined && this.#has("names its replies by outcome") && { type, success: undefined }),
    };
  }

  #call(from: Node, to: Node, request: Message, then: (reply: Message) => void): void {
    const isPipelined = this.#setting.transport === "pipelined";
    const link = `${from.name} ${from.process} ${to.name} ${to.process}`;
    const write = this.#streams.get(link) ?? this.observer.connection(from.name, to.name);
    if (isPipelined) this.#streams.set(link, write);
    const asker = from.process;
    const isHttp = this.#setting.transport === "http";
    const framed = (head: string, message: object): Buffer => {
      const whole = this.#has("numbers its requests") ? { ...message, id: this.#now } : message;
      const body = JSON.stringify(
        whole,
        (_, value) => value || (this.#has("omits zeros") ? undefined : value),
      );
      return Buffer.from(isHttp ? `${head}\r\ncontent-length: ${body.length}\r\n\r\n${body}` : `${body}\n`);
    };
    this.#send(
      from,
      to,
      () => write("client", framed("POST /raft HTTP/1.1", request)),
      () => {
        const reply = this.#answer(to, from, request);
        if (request.entries?.length !== 0) to.save();
        const bytes = framed("HTTP/1.1 200 OK", this.#spelled(reply, request));
        const back = (): void =>
          isHttp || isPipelined
            ? write("server", bytes)
            : this.observer.connection(to.name, from.name)("client", bytes);
        this.#send(to, from, back, () => {
          if (from.process !== asker) return;
          if (!reply.preVote) from.observe(reply.term);
          then(reply);
        });
      },
    );
  }

  /** A message is written some time after it was made, unless its process ends before. */
  #send(from: Node, to: Node, write: () => void, arrive: () => void): void {
    const { process } = from;
    this.#pending.push(() => {
      if (from.process !== process) return;
      write();
      if (this.#isolated !== from && this.#isolated !== to) this.#pending.push(arrive);
    });
  }

  #peersOf(node: Node): Node[] {
    return this.#nodes.filter((other) => other !== node);
  }
}
