/** One direction of a decoded connection. Positions count the bytes that its sender has written. */
import type { WireMessage } from "../../../../core/cluster/traffic/traffic.ts";
import { SEGMENT_SIZE } from "../../../retransmission.ts";
import type { End } from "../stream.ts";
import { Gate, type Mark, NOTHING } from "./gate.ts";

export class Flow {
  readonly end: End;
  readonly gate = new Gate();
  written = 0;
  /** The frames from `start` to `decoded`, which make up the next message. */
  frames: Buffer[] = [];
  start = 0;
  decoded = 0;

  constructor(end: End) {
    this.end = end;
    end.out.gate = this.gate;
  }

  begin(): void {
    this.start = this.decoded;
    this.frames = [];
  }

  /** Whether no byte of the last frame has arrived yet, so that it can still be changed. */
  get isLastOnItsWay(): boolean {
    return this.gate.passed <= this.#lastStart;
  }

  get #lastStart(): number {
    return this.decoded - (this.frames.at(-1)?.length ?? 0);
  }

  /** Makes `bytes` arrive ahead of the last frame. */
  insert(bytes: Buffer): void {
    this.gate.add({ at: this.#lastStart, kind: "replace", length: 0, bytes });
  }

  /** Returns a function that makes bytes arrive in place of the last frame. Of several calls, the latest counts. */
  replacer(): (bytes: Buffer) => void {
    const [at, end] = [this.#lastStart, this.decoded];
    let mark: Mark | undefined;
    return (bytes) => {
      if (mark !== undefined) this.gate.remove(mark);
      mark = { at, kind: "replace", length: end - at, bytes };
      this.gate.add(mark);
    };
  }

  discard(at: number): void {
    this.gate.add({ at, kind: "replace", length: Infinity, bytes: NOTHING });
  }

  /** The function returned releases the bytes, and says whether any had to wait. */
  hold(at: number): () => boolean {
    const mark: Mark = { at, kind: "hold" };
    this.gate.add(mark);
    return () => {
      this.gate.remove(mark);
      this.end.out.resume();
      return mark.isReached === true;
    };
  }

  /** Returns a function that makes `first` arrive in place of the last frame, and holds `second`, which follows it. */
  splitter(): (first: Buffer, second: Buffer) => () => boolean {
    // Bytes arrive only in place of bytes that were sent, so the frame's last byte stands for the second part.
    const [at, last] = [this.#lastStart, this.decoded - 1];
    return (first, second) => {
      this.gate.add({ at, kind: "replace", length: last - at, bytes: first });
      this.gate.add({ at: last, kind: "replace", length: 1, bytes: second });
      return this.hold(last);
    };
  }

  message(text: string): WireMessage {
    const { gate, frames, start } = this;
    const at = Math.max(start, gate.passed);
    // What precedes it in its write, and in its packet, shares its fate.
    const packet = Math.max(gate.passed, start - (Math.max(0, start - this.written) % SEGMENT_SIZE));
    return {
      text,
      bytes: Buffer.concat(frames).subarray(at - start),
      lose: () => gate.add({ at: packet, kind: "lose" }),
      hold: () => this.hold(packet),
      split: (byte) => gate.add({ at: at + byte, kind: "split" }),
      cut: (byte) => gate.add({ at: byte === 0 ? packet : at + byte, kind: "cut" }),
    };
  }
}
