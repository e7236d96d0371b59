/** Removes the Jobs and finalizers of runs. An agent heals its faults when its Job is deleted. */
import { setTimeout as sleep } from "node:timers/promises";
import { UsageError } from "../../../core/usage-error.ts";
import { withoutFinalizer } from "./agent/protocol.ts";
import { FINALIZER, RUN_LABEL, remedyFor, SET_LABEL } from "./agent-job.ts";
import { kubectl, listed, remove } from "./kubectl.ts";
import { type Pod, podsOf } from "./pods.ts";
import { type AgentSetting, describeSet, type StatefulSet } from "./stateful-set.ts";

interface Job {
  readonly metadata: {
    readonly name: string;
    readonly creationTimestamp: string;
    readonly labels: { readonly [name: string]: string };
  };
  readonly status: { readonly ready?: number; readonly succeeded?: number; readonly failed?: number };
}

/** The agent of a dead tester has ended by itself within this time. */
const ENDING = { ms: 30_000, pollMs: 2_000 };
/** A tester may wait so long for its agent, whose image has to be pulled. */
const STARTING_MS = 150_000;

/** Removes what the run with this mark has made. Returns what has failed. */
export async function removeOwn(set: StatefulSet, agent: AgentSetting, mark: string): Promise<string[]> {
  const failure =
    (what: string) =>
    ({ message }: Error): string[] => [`${what} may be left (${message}); the next run tries again`];
  const ofJobs = await deleteJobs(agent, mark).then(() => [], failure("the agent's Job"));
  return [...ofJobs, ...(await release(set, FINALIZER + mark).then(() => [], failure("a finalizer")))];
}

/** Removes what earlier runs have left. Rejects with UsageError if another run is still injecting faults. */
export async function removeAbandoned(set: StatefulSet, agent: AgentSetting): Promise<void> {
  const list = (): Promise<readonly Job[]> => jobsOf(set, agent);
  let jobs = await list();
  for (const deadline = Date.now() + ENDING.ms; jobs.length > 0 && Date.now() < deadline; jobs = await list())
    await sleep(ENDING.pollMs);
  const rival = jobs.find(isInUse);
  if (rival !== undefined) throw rivalError(set, agent, rival.metadata.name);
  for (const mark of new Set(jobs.flatMap(({ metadata }) => metadata.labels[RUN_LABEL] ?? [])))
    await deleteJobs(agent, mark);
  await release(set, FINALIZER);
}

/** Why the pods may be under faults of another run, with the remedy. Only an agent heals what a killed agent has left. */
export function foreignFaults(pods: readonly (Pod | undefined)[]): string | undefined {
  const names = pods.flatMap((pod) => (pod?.mayHaveFaults ? pod.name : []));
  if (names.length === 0) return undefined;
  return `faults of another run may be in force in ${names.join(", ")}; wait if that run is still going on, and if it was killed together with its agent, a run with kubernetes.agent and --faults pause heals them`;
}

/** Whether a run with another mark has an agent for the StatefulSet. Rejects with UsageError. */
export async function hasRival(set: StatefulSet, agent: AgentSetting, mark: string): Promise<boolean> {
  return (await jobsOf(set, agent)).some((job) => job.metadata.labels[RUN_LABEL] !== mark && isInUse(job));
}

export function rivalError(set: StatefulSet, agent: AgentSetting, job: string): UsageError {
  return new UsageError(
    `kubernetes: another run is injecting faults into ${describeSet(set)}; wait for it, or end it with kubectl delete job ${job} --namespace ${agent.namespace}`,
  );
}

function isInUse({ metadata, status: { ready, succeeded, failed } }: Job): boolean {
  const isNew = Date.now() - Date.parse(metadata.creationTimestamp) < STARTING_MS;
  return Boolean(ready) || (isNew && !succeeded && !failed);
}

function jobsOf(set: StatefulSet, agent: AgentSetting): Promise<readonly Job[]> {
  return listed<Job>(agent, "jobs", `--selector=${SET_LABEL}=${set.uid}`).catch(({ message }: Error) => {
    throw new UsageError(`kubernetes: the agent cannot work: ${message}; ${remedyFor(message, agent)}`);
  });
}

/** Deletes the Jobs of the run with this mark. Rejects with UsageError. */
export function deleteJobs(agent: AgentSetting, mark: string): Promise<void> {
  return remove(
    agent,
    "jobs",
    `--selector=${RUN_LABEL}=${mark}`,
    "--cascade=foreground",
    "--ignore-not-found",
  );
}

/** Removes the finalizers that begin with `prefix`. */
async function release(set: StatefulSet, prefix: string): Promise<void> {
  for (const { name, finalizers } of await podsOf(set))
    for (const finalizer of finalizers.filter((each) => each.startsWith(prefix)))
      await kubectl(set, [
        "patch",
        `pod/${name}`,
        `--patch=${JSON.stringify(withoutFinalizer(finalizer))}`,
      ]).catch((error: Error) => {
        if (!/not found/.test(error.message)) throw error;
      });
}
