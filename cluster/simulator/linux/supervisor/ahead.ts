/**
 * The calls that a thread has made without a stop, since their results were sure (`run_ahead` in clock.c). The kernel
 * gets them afterwards, one by one, as if the thread had stopped at each. So a run is the same with and without this.
 */
import type { Foresight } from "../kernel/machine.ts";
import { SURE_BYTES } from "../kernel/sure.ts";
import { SHARED, theHost } from "./host.ts";

/** Positions in `struct ahead` and in `struct early_call`, which has only doubles. */
const [UNTIL, COST, MOST, COUNT, USED, SURE] = [0, 1, 2, 3, 4, 5];
const [NUMBER, ARGUMENTS, RESULT, POSITION, NOW, UNREAD, SOURCE, OFFSET, FIELDS] = [
  0, 1, 6, 7, 8, 9, 10, 11, 12,
];
const START = SHARED.ahead / 8;
const CALLS = START + SURE + SURE_BYTES / 8;

export class EarlyCalls {
  readonly #host = theHost();
  readonly #memory = this.#host.shared.buffer;
  /** Where the present call lies, and where the calls end. */
  #at = 0;
  #end = 0;

  /** Whether the kernel is at one of these calls, and not at the thread's real stop. */
  get isPresent(): boolean {
    return this.#at < this.#end;
  }

  get number(): number {
    return this.#field(NUMBER);
  }

  get result(): number {
    return this.#field(RESULT);
  }

  /** Of the descriptor, before the call. */
  get position(): number {
    return this.#field(POSITION);
  }

  get now(): number {
    return this.#field(NOW);
  }

  /** How many of the foreseen bytes the thread had yet to read. */
  get unread(): number {
    return this.#field(UNREAD);
  }

  argument(position: number): number {
    return position < RESULT - ARGUMENTS ? this.#field(ARGUMENTS + position) : 0;
  }

  /** The memory that the call has read, as it was then. */
  read(address: number, into: Uint8Array): number {
    const start = SHARED.arguments + this.#field(OFFSET) + address - this.#field(SOURCE);
    into.set(new Uint8Array(this.#memory, start, into.length));
    return into.length;
  }

  /** Before the thread moves. */
  allow({ calls, until, cost, sure }: Foresight): void {
    const { clock, shared } = this.#host;
    clock[START + MOST] = calls;
    clock[START + COUNT] = 0;
    if (calls === 0) return;
    clock[START + UNTIL] = until;
    clock[START + COST] = cost;
    clock[START + USED] = 0;
    shared.set(sure, 8 * (START + SURE));
  }

  /** After it has moved. */
  collect(): void {
    this.#at = CALLS;
    this.#end = CALLS + FIELDS * (this.#host.clock[START + COUNT] as number);
  }

  /** Ends the present call. */
  pass(result: number | undefined): void {
    if (result !== this.result) throw new Error(`call ${this.number} gave ${result}, and not ${this.result}`);
    this.#at += FIELDS;
  }

  #field(index: number): number {
    return this.#host.clock[this.#at + index] as number;
  }
}
