/** What each operation sent to nodes and what it was answered, as the recorded messages show it. */

import type { FinishedRun } from "../../../core/finished-run.ts";
import type { Operation } from "../../../core/history/history.ts";
import type { Nanos, Process } from "../../../core/history/op.ts";
import type { MessageRecord } from "../../../core/result.ts";

export class Exchanges {
  /** Those that are for an operation of the history, in the order in which they arrived or were lost. */
  readonly #byProcess = new Map<Process, MessageRecord[]>();

  /** By the moment of arrival; of several, the answer to the newest request, since older ones had been given up. */
  readonly #answers = new Map<Process, Map<Nanos, MessageRecord>>();

  constructor({ messages }: Pick<FinishedRun, "messages">) {
    for (const message of messages) {
      const { process } = message;
      if (process === undefined) continue;
      const own = this.#byProcess.get(process);
      if (own === undefined) this.#byProcess.set(process, [message]);
      else own.push(message);
      if (message.to !== CLIENTS || message.arrived === null) continue;
      const answers = this.#answers.get(process) ?? new Map<Nanos, MessageRecord>();
      if (Number(answers.get(message.arrived)?.asked) > Number(message.asked)) continue;
      this.#answers.set(process, answers.set(message.arrived, message));
    }
  }

  /**
   * What its client sent for it, in order, but for words of giving up. The next operation of a process may begin in the
   * moment in which one ends.
   */
  requestsOf({ process, invokeTime, completeTime }: Operation): readonly MessageRecord[] {
    return this.#of(process)
      .filter(
        ({ from, sent, what }) =>
          from === CLIENTS && sent >= invokeTime && sent < completeTime && what !== GIVE_UP,
      )
      .sort((a, b) => a.sent - b.sent);
  }

  /** What arrived for it until it ended, in order. */
  answersTo({ process, invokeTime, completeTime }: Operation): readonly MessageRecord[] {
    return this.#of(process).filter(
      ({ to, arrived }) =>
        to === CLIENTS && arrived !== null && arrived > invokeTime && arrived <= completeTime,
    );
  }

  /** The message with which an operation ended, if it ended with one. */
  lastAnswerTo({ process, invokeTime, completeTime }: Operation): MessageRecord | undefined {
    return completeTime > invokeTime ? this.#answers.get(process)?.get(completeTime) : undefined;
  }

  /** The request that an answer belongs to, be it of another operation. */
  requestOf({ process = Number.NaN, from, asked }: MessageRecord): MessageRecord | undefined {
    return this.#of(process).find(({ to, sent, what }) => to === from && sent === asked && what !== GIVE_UP);
  }

  #of(process: Process): readonly MessageRecord[] {
    return this.#byProcess.get(process) ?? [];
  }
}

const CLIENTS = "clients";
const GIVE_UP = "give-up";
