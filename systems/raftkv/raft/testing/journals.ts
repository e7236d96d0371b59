/** The journals of cores that a test drives by hand. Each record is checked at once, and throws a `Violation`. */
import { RaftInvariants } from "../../../../protocols/raft/journal/invariants.ts";
import { Journal, type JournalOptions, type Start } from "../../observers/journal.ts";
import type { MemberId } from "../message.ts";

export class Journals {
  readonly invariants: RaftInvariants = new RaftInvariants({ isOmniscient: true });
  readonly #journals = new Map<MemberId, Journal>();
  readonly #options: JournalOptions;

  /** `write` takes the records in place of the checker. */
  constructor(maxInflight: number, write?: JournalOptions["write"]) {
    this.#options = {
      maxInflight,
      batches: 0,
      write: write ?? ((...record) => this.invariants.add(...record)),
    };
  }

  /** A member starts, or starts again after a crash. */
  start(member: MemberId, start: Omit<Start, "state">, hash: number): void {
    this.#journals.set(member, new Journal(member, this.#options));
    this.of(member).started({ ...start, state: hashed(hash) });
  }

  /** That of the member's newest process. */
  of(member: MemberId): Journal {
    return this.#journals.get(member) as Journal;
  }
}

export const hashed = (hash: number): Start["state"] => ({ hash: () => hash });
