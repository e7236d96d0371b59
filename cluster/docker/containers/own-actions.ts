/**
 * Tells what the run has done to the containers of a service from what somebody else has done, given the daemon's events
 * in their order. The events may come late, and daemons differ in how many of them a stop causes.
 */

/** The time from one start of a container to the next. */
interface Span {
  isEndedByRun: boolean;
}

export class OwnActions {
  /** The starts whose events have not come yet, the oldest first. */
  readonly #unreported: Span[] = [];
  #latest: Span | undefined;
  /** The span that the events have reached. */
  #reported: Span | undefined;
  #unreportedPauses = 0;

  /** Whether the daemon has reported every start. */
  get isReported(): boolean {
    return this.#unreported.length === 0;
  }

  async start<T>(request: () => Promise<T>): Promise<T> {
    const span = { isEndedByRun: false };
    this.#latest = span;
    this.#unreported.push(span);
    return request().catch((error: unknown) => {
      if (this.#unreported.at(-1) === span) this.#unreported.pop();
      throw error;
    });
  }

  /** `request` kills or stops the container that was started last. */
  end<T>(request: () => Promise<T>): Promise<T> {
    if (this.#latest !== undefined) this.#latest.isEndedByRun = true;
    return request();
  }

  /** `isReported` says whether the daemon has an event for a pause that has failed with this error. */
  async pause(request: () => Promise<unknown>, isReported?: (error: unknown) => boolean): Promise<void> {
    this.#unreportedPauses++;
    await request().catch((error: unknown) => {
      if (!isReported?.(error)) this.claim("pause");
      throw error;
    });
  }

  /** Call it once for each event. Returns whether the run has asked for that action. */
  claim(action: string): boolean {
    if (action === "start") {
      this.#reported = this.#unreported.shift();
      return this.#reported !== undefined;
    }
    if (action !== "pause") return action !== "restart" && this.#reported?.isEndedByRun === true;
    if (this.#unreportedPauses === 0) return false;
    this.#unreportedPauses--;
    return true;
  }
}
