/** `faultline worker`: runs the trials that campaigns put into a queue. */

import { stdout } from "node:process";
import { Command } from "commander";
import { UsageError } from "../../../../core/usage-error.ts";
import { counted } from "../../../../reports/html/format.ts";
import { TRIAL_WORKER } from "../../../campaign/executor/open.ts";
import { closePool, workerPool } from "../../../campaign/executor/pool.ts";
import { runInPool } from "../../../campaign/executor/pooled-trial.ts";
import { connect } from "../../../campaign/executor/queue/connection.ts";
import { QueueWorker } from "../../../campaign/executor/queue/worker.ts";
import type { News } from "../../../campaign/executor/threads.ts";
import { trialKinds } from "../../../campaign/trial-kinds.ts";
import { jobsOf } from "../../../flags/limits.ts";
import { reasonOf } from "../../../run/best-effort.ts";
import { seconds } from "../../../settings/numbers.ts";
import { wholeBuild } from "../../../store/build.ts";
import { RunDirectory } from "../../../store/run-directory.ts";
import { allowOption, storeOption, systemOption } from "../../options/options.ts";
import { hideProgress } from "../../output/status.ts";
import { printable } from "../../output/terminal.ts";
import { allowances, project, sources } from "../../project.ts";
import { queueAddress } from "./campaign.ts";

interface WorkerFlags {
  readonly queue: string;
  readonly jobs?: string;
  readonly lease: string;
  readonly store: string;
}

/** This is within the 30 s that Kubernetes gives a pod by default. */
const GRACE_MS = 20_000;

const EXAMPLES = `
Start it with the same project and the same build of Faultline as the command that hands out runs.
The password of the queue is in FAULTLINE_QUEUE_PASSWORD.

Examples:
  npx faultline worker --queue redis://127.0.0.1:6379
  npx faultline worker --queue rediss://queue.example:6380 --jobs 4
  npx faultline worker --queue redis://127.0.0.1:6379 --allow etcd.binary=/opt/etcd-3.5/etcd`;

export function workerCommand(): Command {
  return new Command("worker")
    .description("make the runs that hunt, sweep, suite and tune send with --queue")
    .requiredOption("--queue <url>", "the Redis or Valkey server: redis://host:port, or rediss:// for TLS")
    .option("--jobs <count>", "parallel runs (default: one per core)")
    .addOption(systemOption())
    .addOption(allowOption())
    .option("--lease <time>", "if this worker dies, its runs are retried after this long", "10s")
    .addOption(storeOption())
    .addHelpText("after", EXAMPLES)
    .action(work);
}

async function work(flags: WorkerFlags): Promise<void> {
  const jobs = jobsOf(flags);
  const lease = seconds("--lease", flags.lease) ?? 0;
  if (lease < 1 || lease > 3_600) throw new UsageError(`--lease: ${flags.lease} is not between 1s and 1h`);
  RunDirectory.requireWritable(flags.store);
  const connection = await connect(queueAddress(flags.queue));
  const pool = workerPool(TRIAL_WORKER, jobs);
  const log = (message: string): void => void stdout.write(`${printable(message)}\n`);
  // An error between two trials, in what one left behind; the pool replaces the thread.
  pool.on("error", (error) => log(`a thread ended: ${reasonOf(error)}`));
  const report = (news: News): void => {
    if (typeof news === "object" && "lostWrite" in news) log(news.lostWrite);
  };
  const worker = new QueueWorker(connection, {
    project: project(),
    kinds: trialKinds,
    allowances: allowances(),
    jobs,
    store: flags.store,
    leaseMs: Math.round(lease * 1_000),
    runTrial: (assignment, cutoff) =>
      runInPool(pool, { ...assignment, sources: sources() }, { cutoff, report }),
    log,
  });
  const stop = signalled().then(() =>
    log(`stopping; runs get ${GRACE_MS / 1_000} s to end, or until a second signal`),
  );
  const abandon = stop.then(() => signalled(GRACE_MS));
  log(
    `worker ${worker.name}, Faultline ${wholeBuild()}, ${counted(jobs, "job")}: waiting for runs at ${connection.shown}`,
  );
  hideProgress();
  await worker.serve(stop, abandon);
  await closePool(pool);
}

/** Resolves at the next SIGINT, SIGTERM or SIGHUP, or after `ms`. */
function signalled(ms?: number): Promise<void> {
  return new Promise((resolve) => {
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => resolve());
    if (ms !== undefined) setTimeout(resolve, ms);
  });
}
