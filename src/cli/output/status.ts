/**
 * Says what a command is doing: the lines of each `Status`, and the tasks that the code below has announced. A terminal
 * shows them in its live area. Anywhere else they are one plain line on standard error, now and then.
 */

import { stderr } from "node:process";
import { styleText } from "node:util";
import { isMainThread } from "node:worker_threads";
import { followThreads, type Notice, reportTasks } from "../../tasks/threads.ts";
import { TaskTracker } from "../../tasks/tracker.ts";
import { beforeEachCommand } from "../command-state.ts";
import { isLiveTerminal, LiveArea } from "./live/area.ts";
import { PlainProgress } from "./plain-progress.ts";
import { maskedLine } from "./secrets.ts";
import { printable } from "./terminal.ts";

const REFRESH_MS = 200;
/** How long before a plain line the leader of a run is first asked for. */
const LEAD_MS = 1_000;
/** The most runs of other threads that are shown. */
const MOST_THREADS = 4;

/** Gives the lines of a status. If it calls `takeTask`, it shows the main thread's task itself. A log has room for one line. */
type Text = (takeTask: () => string | undefined, isLog: boolean) => string | readonly string[];

const statuses = new Map<Status, { readonly text: Text; readonly topic: string }>();
let statusCount = 0;
let area: LiveArea | undefined;
let tracker: TaskTracker | undefined;
let ofThreads: ReadonlyMap<number, string> = new Map();
/** What the live area says if there is nothing more exact. Undefined if it is to stay empty. */
let fallback: string | undefined;
let refreshedAt = 0;
let plain = new PlainProgress();

beforeEachCommand(() => {
  statuses.clear();
  plain = new PlainProgress();
});

/** Starts to show the progress of this process. `title` says what its command does. */
export function startProgress(title: string | undefined): void {
  if (!isMainThread) {
    reportTasks("all");
    return;
  }
  if (tracker === undefined) {
    if (isLiveTerminal()) area = new LiveArea();
    tracker = new TaskTracker(refresh);
    ofThreads = followThreads(refreshIfDue, printNotice);
    setInterval(refresh, REFRESH_MS).unref();
  }
  fallback = title;
  refresh();
}

/** For a command that is idle from now on, and has said so. */
export function hideProgress(): void {
  fallback = undefined;
  refresh();
}

/** To be called when the user has answered a question, which keeps the live area away until then. */
export function resumeProgress(): void {
  area?.noteLineEnd();
}

/** Some lines that a command keeps up to date. */
export class Status {
  /** Tells this work from the work before it. */
  readonly id = statusCount++;

  /**
   * Shows `text()` from now on. It is cheap to call often, and works while timers cannot fire. A log gets a line for each
   * new `topic`, which should change only with something that a reader wants to know soon.
   */
  update(text: Text, topic = ""): void {
    statuses.set(this, { text, topic });
    refreshIfDue();
  }

  /** Shows `text` at once, since what comes next may block the thread. */
  announce(text: string): void {
    statuses.set(this, { text: () => text, topic: text });
    refresh();
  }

  clear(): void {
    if (statuses.delete(this)) refresh();
  }
}

function printNotice({ kind, text }: Notice): void {
  const label = {
    violation: styleText("red", "violation:"),
    warning: styleText("yellow", "warning:"),
    report: "progress:",
  }[kind];
  stderr.write(`${label} ${printable(text)}\n`);
}

function refreshIfDue(): void {
  if (Date.now() - refreshedAt >= REFRESH_MS) refresh();
}

function refresh(): void {
  refreshedAt = Date.now();
  if (area === undefined) printIfDue(refreshedAt);
  else {
    const lines = currentLines();
    area.show(lines.length > 0 || fallback === undefined ? lines : [fallback]);
  }
}

function printIfDue(now: number): void {
  const wait = plain.untilDue(now, currentTopic());
  // The line of a run names the leader that an earlier call has asked for.
  if (wait < LEAD_MS) tracker?.line();
  if (wait <= 0)
    stderr.write(
      plain.text(
        now,
        currentLines()
          .slice(0, 2)
          .map((line) => maskedLine(line.trim()))
          .join("; "),
      ),
    );
}

/** Only the outermost work is news. The runs of a campaign, and their phases, come and go. */
function currentTopic(): string | undefined {
  const [first] = statuses;
  if (first !== undefined) return `${first[0].id} ${first[1].topic}`;
  return tracker?.outermost ?? (ofThreads.size > 0 ? "other threads" : undefined);
}

function currentLines(): string[] {
  let task = tracker?.line();
  const takeTask = (): string | undefined => {
    const taken = task;
    task = undefined;
    return taken;
  };
  const own = [...statuses.values()].flatMap(({ text }) => text(takeTask, area === undefined));
  const threads = [...ofThreads].sort(([a], [b]) => a - b).map(([, line]) => line);
  const more = threads.length - MOST_THREADS;
  const others = more > 1 ? [...threads.slice(0, MOST_THREADS), `and ${more} more runs`] : threads;
  const indent = own.length > 0 ? "  " : "";
  return [...own, ...[task ?? [], others].flat().map((line) => indent + line)].map(printable);
}
