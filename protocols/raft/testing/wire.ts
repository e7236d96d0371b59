/** Writes single messages of the nodes a, b, c and so on to an observer. */
import type { Verdict } from "../../../core/checker.ts";
import type { ClusterEvent } from "../../../core/cluster.ts";
import type { Omission } from "../../../core/scope.ts";
import { ProtoFiles } from "../../wire/proto-files.ts";
import type { RaftProtocol } from "../declaration.ts";
import { RaftObserver } from "../observer.ts";

export const VOTE = { candidateId: "x", lastLogIndex: 0, lastLogTerm: 0 };
export const BEAT = { prevLogIndex: 0, prevLogTerm: 0, entries: [], leaderCommit: 0 };

export class Wire {
  readonly observer: RaftObserver;
  readonly events: ClusterEvent[] = [];
  /** Those of the next requests. */
  port = 80;
  headers = "";
  #now = 0;

  constructor(protocol: Omit<RaftProtocol, "name"> = {}, proto = "", nodes = "abc") {
    this.observer = new RaftObserver({
      nodes: [...nodes],
      protocol: { name: "raft", ...protocol },
      schema: new ProtoFiles([proto]),
      now: () => this.#now++,
      emit: (event) => this.events.push(event),
    });
  }

  get verdict(): Partial<Verdict & Omission> {
    return this.observer.verdict();
  }

  get anomalies(): string[] {
    return (this.verdict.anomalies ?? []).map(({ name }) => name);
  }

  get leftOut(): string[] {
    return (this.verdict.notCompared ?? []).map(({ what }) => what);
  }

  /** `link` names the two nodes. Each byte is a write of its own. */
  send(link: string, ...turns: (string | Buffer)[]): this {
    const write = this.observer.connection(link[0] as string, link[1] as string, this.port);
    for (const [i, turn] of turns.entries())
      for (const byte of Buffer.from(turn)) write(i % 2 === 0 ? "client" : "server", Buffer.of(byte));
    return this;
  }

  post(link: string, route: string, request: object, reply?: object): this {
    const body = JSON.stringify(request);
    const response = reply ? [`HTTP/1.0 200 OK\r\n\r\n${JSON.stringify(reply)}`] : [];
    return this.send(
      link,
      `POST ${route} HTTP/1.1\r\n${this.headers}content-length: ${body.length}\r\n\r\n${body}`,
      ...response,
    );
  }

  /** The first node of `link` wins a term with the vote of the second. */
  elect(link: string, term: number): this {
    this.post(link, "/vote", { term, ...VOTE }, { term, voteGranted: true });
    return this.post(link, "/append", { term, ...BEAT }, { term, success: true });
  }

  /** Each of these nodes stands for term 2, and so shows that it is no learner. */
  stand(nodes: string): this {
    for (const node of nodes)
      this.post(`${node}a`, "/vote", { term: 2, ...VOTE, lastLogIndex: 1, lastLogTerm: 1 });
    return this;
  }

  /** Node a sends its first entry. */
  append(link: string, leaderCommit: number, reply?: object): this {
    return this.post(
      link,
      "/append",
      { term: 1, ...BEAT, entries: [{ term: 1, command: "x" }], leaderCommit },
      reply,
    );
  }
}
