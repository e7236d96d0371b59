/** Keeps track of the tasks that are under way in one thread. */

import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { unlessThrown } from "../../core/attempt.ts";
import { type Budget, budgetListeners } from "../../core/checker.ts";
import { TASKS, type Task, type TaskMessage } from "../../core/runner/tasks.ts";
import { RunLine } from "./run-line.ts";

export interface FinishedTask {
  readonly task: Task;
  readonly seconds: number;
  /** Whether other tasks were a part of it. */
  readonly hasParts: boolean;
  readonly hasFailed: boolean;
}

interface Running {
  readonly task: Task;
  /** In milliseconds since 1970. */
  readonly since: number;
  hasParts: boolean;
  /** The budget of the last long search within the task. */
  budget?: Budget;
}

export class TaskTracker {
  /** The innermost task is the last. */
  #running: Running[] = [];
  /** The lines of runs, by their lists of events, which all phases of a run share. */
  readonly #lines = new WeakMap<object, RunLine>();
  readonly #listener: (message: unknown) => void;
  readonly #onSearch: (budget: Budget) => void;

  /** `onChange` is called as soon as a task begins or ends, since the work may then block the thread. */
  constructor(onChange: (finished?: FinishedTask) => void) {
    this.#listener = (message) => {
      const { task, isOver, hasFailed = false } = message as TaskMessage;
      onChange(isOver ? this.#end(task, hasFailed) : this.#begin(task));
    };
    subscribe(TASKS, this.#listener);
    this.#onSearch = (budget) => {
      const innermost = this.#running.at(-1);
      if (innermost === undefined) return;
      innermost.budget = budget;
      onChange();
    };
    budgetListeners.add(this.#onSearch);
  }

  /** The title of the task that the others are a part of. Undefined if the thread is idle. */
  get outermost(): string | undefined {
    return this.#running[0]?.task.title;
  }

  /** The plan of the run in real time that is under way, if there is one. */
  get plan(): Task["plan"] {
    return this.#running.findLast(({ task }) => task.plan)?.task.plan;
  }

  /** What the thread is doing. A run in real time comes before the tasks that other work does beside it. */
  line(): string | undefined {
    const { task, budget } = this.#running.findLast((each) => each.task.live) ?? this.#running.at(-1) ?? {};
    if (task?.plan === undefined || task.live === undefined) return task && `${task.title}${spent(budget)}`;
    const line = this.#lines.get(task.live.events) ?? new RunLine(task.plan);
    this.#lines.set(task.live.events, line);
    const { live, title } = task;
    // A user's fault may give any evidence, and a line that cannot be made must not end the run.
    return unlessThrown(() => line.text(live)) ?? title;
  }

  close(): void {
    unsubscribe(TASKS, this.#listener);
    budgetListeners.delete(this.#onSearch);
  }

  #begin(task: Task): undefined {
    for (const outer of this.#running) outer.hasParts = true;
    this.#running.push({ task, since: Date.now(), hasParts: false });
  }

  #end(task: Task, hasFailed: boolean): FinishedTask | undefined {
    const ended = this.#running.find((each) => each.task === task);
    this.#running = this.#running.filter((each) => each !== ended);
    return (
      ended && { task, seconds: (Date.now() - ended.since) / 1_000, hasParts: ended.hasParts, hasFailed }
    );
  }
}

function spent(budget: Budget | undefined): string {
  if (budget === undefined) return "";
  const percent = Math.floor(100 * (1 - budget.left / budget.total));
  return `: a search has used ${percent}% of its ${budget.total.toLocaleString("en-US")} steps`;
}
