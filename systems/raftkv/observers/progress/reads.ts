/**
 * A leader responds to every request for a read index that reaches it in its term. Followers retry, which hides a lost
 * one from any bound on time; but responses go out in order, so a later one shows it.
 */
import type { MemberId, Message } from "../../raft/message.ts";
import type { Context, Subject } from "./subject.ts";

export class ReadRules {
  readonly #context: Context;
  readonly #subject: Subject;
  /** What it received as the leader of `#term`, oldest first. */
  #waiting: { readonly from: MemberId; readonly context: number }[] = [];
  #term = 0;

  constructor(context: Context, subject: Subject) {
    this.#context = context;
    this.#subject = subject;
  }

  received(message: Message): void {
    // Under a lease, a read may overtake those that wait for a round of heartbeats.
    if (message.type !== "read-index" || this.#context.options.readMode === "lease") return;
    const { raft, member } = this.#subject.node;
    if (raft.role !== "leader" || message.to !== member) return;
    if (raft.term !== this.#term) this.#waiting = [];
    this.#term = raft.term;
    this.#waiting.push(message);
  }

  sent(message: Message): void {
    if (message.type !== "read-index-response" || message.term !== this.#term) return;
    const oldest = this.#waiting.shift();
    if (oldest === undefined || (oldest.from === message.to && oldest.context === message.context)) return;
    const { nameOf, report } = this.#context;
    report(
      "unanswered request",
      `${this.#subject.name}, the leader of term ${this.#term}, dropped ${nameOf(oldest.from)}'s request for a read index, and responded to a later one.`,
    );
  }
}
