/**
 * Makes a stored real run say what it knows: it samples the nodes, has another thread check the journal so far and
 * render a page, and prints the first violation. A failure of any of these is a warning, and leaves the run alone.
 *
 * Each check reads the whole journal. The pause after a job is a multiple of that job's CPU time, so the jobs become
 * rarer as the history grows, and keep their share of a core.
 */

import { setTimeout as sleep } from "node:timers/promises";
import { unlessDiskFull } from "../../../cluster/full-disk.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { prefixCheckers } from "../../../core/runner/early-check.ts";
import type { OngoingRun } from "../../../core/runner/ongoing-run.ts";
import { overallVerdict } from "../../../core/runner/overall-verdict.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { knownSecrets } from "../../../core/secrets/declared.ts";
import { maskedText } from "../../../core/secrets/masking.ts";
import type { Secrets } from "../../../core/secrets/secrets.ts";
import { wordingOf } from "../../../reports/explain/glossary.ts";
import { lasting } from "../../../reports/html/format.ts";
import { shortened } from "../../../reports/html/html.ts";
import { named } from "../../../reports/names.ts";
import type { Project } from "../../project/config.ts";
import { builtins, workloadOf } from "../../registry.ts";
import type { RunDirectory } from "../../store/run-directory.ts";
import { type Notice, notify } from "../../tasks/threads.ts";
import { reasonOf } from "../best-effort.ts";
import type { CheckJob } from "./monitor-worker.ts";
import { MonitorThread } from "./thread.ts";
import { sampleUsage } from "./usage.ts";

/** The pause after a job, in multiples of its CPU time. Together with garbage collection, both stay below a fifth of a core. */
const PAUSE = { check: 8, page: 40 };
const SHORTEST_PAUSE: Nanos = 5 * SECOND;
/** Before a longer pause, the thread gives its memory back. */
const LONG_PAUSE: Nanos = 30 * SECOND;
/** A run that is planned to be shorter than so many seconds gets a thread only if it lasts `OVERDUE` after all. */
const LONG_RUN = { alone: 15, inCampaign: 30 };
const OVERDUE: Nanos = 60 * SECOND;
/** The rest of a run may excuse what this checker finds in a prefix, so that gets only a warning. */
const OF_OUTAGES = "liveness";
const TICK_MS = 250;

interface Options {
  readonly directory: RunDirectory;
  readonly project: Project;
  readonly secrets: Secrets;
  /** Whether the run is no trial of a campaign. */
  readonly isAlone: boolean;
}

/** Returns the function that ends the monitoring. Nothing is written or printed after it. */
export function monitor(run: OngoingRun, options: Options): () => void {
  const started = new Monitor(run, options);
  return () => started.end();
}

class Monitor {
  readonly #run: OngoingRun;
  readonly #options: Options;
  readonly #thread = new MonitorThread();
  readonly #ending = new AbortController();
  readonly #due: { check: Nanos; page: Nanos };
  readonly #warnings: string[] = [];
  /** Undefined if the thread does without the project's code. */
  #sources: Project["sources"];
  #violation: string | undefined;
  #hasPage = false;
  #hasOutage = false;

  constructor(run: OngoingRun, options: Options) {
    const { plan, usersCheckers = [] } = run.test;
    const { directory, project, isAlone } = options;
    this.#run = run;
    this.#options = options;
    const isLong = plan.duration * (plan.roundsPerBoot ?? 1) >= LONG_RUN[isAlone ? "alone" : "inCampaign"];
    const first = isLong && plan.script === undefined ? SHORTEST_PAUSE : OVERDUE;
    this.#due = { check: first, page: first };
    // Loading a module again repeats its side effects.
    if (usersCheckers.length > 0 || !this.#isBuiltIn()) this.#sources = project.sources;
    const { signal } = this.#ending;
    sampleUsage(run, (samples) => unlessDiskFull(() => directory.appendUsage(samples)), signal).catch(
      (error) => this.#warn("The memory and the CPU time of the nodes are no longer measured", error),
    );
    this.#follow(first).catch((error) => this.#warn("The history is checked only when the run ends", error));
  }

  end(): void {
    this.#ending.abort();
    this.#thread.close();
  }

  /** Whether the workload and the faults are built in, so that the built-in checkers need none of the project's code. */
  #isBuiltIn(): boolean {
    const { plan } = this.#run.test;
    const { project } = this.#options;
    const hasOwnFault = project.faults.some(
      (each) => plan.faults.includes(each.name) && !builtins.faults.includes(each),
    );
    return !hasOwnFault && builtins.workloads.includes(workloadOf(plan, project));
  }

  async #follow(first: Nanos): Promise<void> {
    const [{ recording, early }, due, { signal }] = [this.#run, this.#due, this.#ending];
    const pause = (kind: keyof typeof PAUSE, cpuSeconds: number): void => {
      due[kind] = recording.now() + Math.max(SHORTEST_PAUSE, PAUSE[kind] * cpuSeconds * SECOND);
    };
    for (;;) {
      await sleep(TICK_MS, undefined, { signal });
      const now = recording.now();
      if (now < first || recording.events.length === 0) continue;
      if (
        this.#violation === undefined &&
        (early.violation || this.#run.cluster.can.recovery?.hasCrashed?.())
      )
        this.#announce();
      const kind = due.check <= due.page ? "check" : "page";
      if (now >= due[kind]) pause(kind, await (kind === "check" ? this.#check() : this.#writePage()));
      else if (due[kind] - now > LONG_PAUSE) this.#thread.close();
    }
  }

  #subject(): Pick<CheckJob, "path" | "plan" | "circumstances"> {
    const { test, booted } = this.#run;
    const circumstances = booted.observedSoFar?.() ?? { trace: [], nodeEnds: [] };
    return { path: this.#options.directory.path, plan: test.plan, circumstances };
  }

  /** Resolves to its CPU-seconds, or to Infinity if no further check can follow. */
  async #check(): Promise<number> {
    const { test, early, healer, cluster } = this.#run;
    const sources = this.#sources;
    if (sources === undefined && !this.#isBuiltIn()) return Infinity;
    const left = sources === undefined ? (test.usersCheckers ?? []) : [];
    const checkers = prefixCheckers(test).flatMap((each) => (left.includes(each) ? [] : each.name));
    early.delegated = checkers;
    try {
      const recovery = { bound: healer.bound, nodes: cluster.nodes };
      const job = {
        ...this.#subject(),
        sources: sources ?? {},
        secrets: knownSecrets().values(),
        checkers: this.#hasOutage ? checkers : [...checkers, OF_OUTAGES],
        recovery,
      };
      const { result, cpuSeconds } = await this.#thread.run(job);
      early.checked = { ...result, undecided: [...result.undecided, ...left.map(({ name }) => name)] };
      early.take(result.violations.filter(({ checker }) => checkers.includes(checker)));
      const [outage] = result.violations.flatMap(({ checker, anomalies }) =>
        checkers.includes(checker) ? [] : anomalies,
      );
      if (outage !== undefined) this.#warn("An outage may fail this run when it ends", outage.explanation);
      this.#hasOutage ||= outage !== undefined;
      return cpuSeconds;
    } catch (error) {
      const isFull = Object(error).code === "ERR_WORKER_OUT_OF_MEMORY";
      if (!isFull) early.delegated = [];
      this.#sources = undefined;
      if (!isFull && sources !== undefined && this.#isBuiltIn()) {
        this.#warn("The project's own checkers run only when the run ends", error);
        return 0;
      }
      const cause = isFull
        ? "it has outgrown the heap of its thread; raise --max-old-space-size in NODE_OPTIONS"
        : error;
      this.#warn("The rest of the history is checked only when the run ends", cause);
      return Infinity;
    }
  }

  /** Resolves to its CPU-seconds, or to Infinity if no further page can follow. */
  async #writePage(): Promise<number> {
    const { test, early, recording } = this.#run;
    const { directory, secrets, isAlone } = this.#options;
    const state = {
      now: recording.now(),
      writtenAt: `${new Date().toISOString().slice(0, 19).replace("T", " ")} UTC`,
      checked: early.checked,
      violation: this.#violation,
      faults: test.faults.map(({ name, colour }) => ({ fault: name, colour })),
      warnings: this.#warnings,
    };
    try {
      const job = { ...this.#subject(), state, secrets: secrets.values(), nodeNames: test.nodeNames };
      const { result, cpuSeconds } = await this.#thread.run(job);
      unlessDiskFull(() => directory.writeReport(result));
      if (isAlone && !this.#hasPage)
        this.#notify("report", `the report so far is ${directory.path}/report.html`);
      this.#hasPage = true;
      return cpuSeconds;
    } catch (error) {
      this.#warn("The report is not updated until the run ends", error);
      return Infinity;
    }
  }

  #announce(): void {
    const { test, early, recording, sink } = this.#run;
    // A signal for the whole process group may also end the nodes.
    const ends = sink.cutoff?.cause === "interruption" ? [] : this.#subject().circumstances.nodeEnds;
    const { validity, summary } = overallVerdict(early.violation ? [early.violation] : [], [], ends);
    if (validity !== "invalid") return;
    const [anomaly] = early.violation?.anomalies ?? [];
    const [title] = wordingOf(anomaly?.name ?? "") ?? [];
    const said = title === undefined ? summary : `${title}: ${anomaly?.explanation}`;
    this.#violation = shortened(named(maskedText(said, this.#options.secrets), test), 1_000);
    Object.assign(this.#due, { check: Infinity, page: 0 });
    const { workload, seed } = test.plan;
    const where = `${workload}, seed ${seed}, found after ${lasting(recording.now())}`;
    this.#notify(
      "violation",
      `${this.#violation} (${where}; see ${this.#options.directory.path}/report.html)`,
    );
  }

  #warn(what: string, error: unknown): void {
    const sentence = maskedText(`${what}: ${reasonOf(error)}`, this.#options.secrets);
    this.#warnings.push(sentence);
    this.#notify("warning", sentence);
  }

  #notify(kind: Notice["kind"], text: string): void {
    if (!this.#ending.signal.aborted) notify({ kind, text });
  }
}
