/** The CPU limit of a running container. The daemon sets it, so the tester needs no privileges. */
import fs from "node:fs";
import type Docker from "dockerode";
import { unlessThrown } from "../../../core/attempt.ts";
import { MICROSECOND } from "../../../core/runtime/runtime.ts";
import { UsageError } from "../../../core/usage-error.ts";
import { cpuQuotaOf } from "../../limits.ts";
import { readProc } from "../../proc.ts";
import { reasonOf, unlessMissing } from "../daemon/engine.ts";
import type { Daemon } from "../daemon/survey.ts";

/** In microseconds. A quota of -1 is no limit. */
interface Quota {
  readonly quota: number;
  readonly period: number;
}

const USUAL_PERIOD = 100_000;

/** Writes Compose's `cpus` as the quota that it stands for, since Docker refuses to change the quota beside it. */
export function withCpusAsQuota({ NanoCpus, ...others }: Docker.HostConfig = {}): Docker.HostConfig {
  if (!NanoCpus) return others;
  return { ...others, CpuPeriod: USUAL_PERIOD, CpuQuota: Math.round((NanoCpus / 1e9) * USUAL_PERIOD) };
}

export interface Throttle {
  /**
   * Leaves the container this share of a core, unless its own limit is lower. Resolves to false if the daemon has refused
   * that for a container that does not run.
   */
  set(share: number): Promise<boolean>;
  /** The share of a core that the kernel enforces; undefined if the container's cgroup cannot be read from here. */
  enforced(): number | undefined;
  /** Resolves to the number of periods in which the container was throttled so far. Its cgroup's count ends with it. */
  observe(): Promise<number>;
  /** Lifts the limit, and resolves to that number. */
  lift(): Promise<number>;
}

/** The control of a container's CPU limit for one incarnation, which need not have started yet. */
export async function throttle(container: Docker.Container, daemon: Daemon): Promise<Throttle> {
  const { HostConfig, State } = await container.inspect();
  const own = { quota: HostConfig.CpuQuota || -1, period: HostConfig.CpuPeriod || USUAL_PERIOD };
  let [pid, isLimited, throttled] = [State.Pid, false, 0];
  let seen = await throttledPeriods(container, pid);
  const observe = async (): Promise<number> => {
    const now = Math.max(seen, await throttledPeriods(container, pid));
    if (isLimited) throttled += now - seen;
    seen = now;
    return throttled;
  };
  const set = async (share: number): Promise<boolean> => {
    pid ||= (await container.inspect()).State.Pid;
    await observe();
    const wasLimited = isLimited;
    isLimited = share < (own.quota > 0 ? own.quota / own.period : Infinity);
    if (!isLimited) return !wasLimited || setQuota(container, daemon, own);
    const { quota, period } = cpuQuotaOf(share);
    return setQuota(container, daemon, {
      quota: Math.round(quota / MICROSECOND),
      period: Math.round(period / MICROSECOND),
    });
  };
  return {
    set,
    enforced: () => shareIn(cgroupOf(container, pid)),
    observe,
    // A container that has ended may have been removed since.
    lift: () => unlessMissing(set(Infinity)).then(() => throttled),
  };
}

/**
 * The share of a core that a cgroup of either version allows, which is Infinity without a limit. The daemon reports the quota
 * that it was asked for, while runc with systemd rounds that quota up to a whole percent.
 */
export function shareIn(cgroup: string | undefined): number | undefined {
  if (cgroup === undefined) return undefined;
  const read = (file: string): string =>
    unlessThrown(() => fs.readFileSync(`${cgroup}/${file}`, "latin1")) ?? "";
  const text = read("cpu.max") || `${read("cpu.cfs_quota_us")} ${read("cpu.cfs_period_us")}`;
  const [quota, period] = text.trim().split(/\s+/);
  if (period === undefined) return undefined;
  return quota === "max" || quota === "-1" ? Infinity : Number(quota) / Number(period);
}

/** The folder of the container's cgroup for the controller cpu, if the container runs on this machine. */
function cgroupOf(container: Docker.Container, pid: number): string | undefined {
  const cgroups = readProc(pid, "cgroup");
  const [, controllers, path = ""] =
    /^\d+:((?:\w+,)*cpu(?:,\w+)*):(.*)$/m.exec(cgroups) ?? /^0:():(.*)$/m.exec(cgroups) ?? [];
  return path.includes(container.id) ? `/sys/fs/cgroup/${controllers}${path}` : undefined;
}

async function setQuota(container: Docker.Container, { engine }: Daemon, cpu: Quota): Promise<boolean> {
  try {
    if (engine === "Docker") await container.update({ CpuQuota: cpu.quota, CpuPeriod: cpu.period });
    else await updateInPodman(container, cpu);
    return true;
  } catch (error) {
    if (!(await container.inspect()).State.Running) return false;
    throw new UsageError(
      `fault cpu-slow: ${engine} cannot limit the CPU of a container (${reasonOf(error)}); give the daemon the cgroup controller cpu, or use --place simulated`,
      { cause: error },
    );
  }
}

/** Podman has had this request since 4.3, and Docker's only since 5.1. */
function updateInPodman({ modem, id }: Docker.Container, cpu: Quota): Promise<unknown> {
  const path = `/v4.3.0/libpod/containers/${id}/update`;
  const request = { path, method: "POST", options: { cpu }, statusCodes: { 200: true, 201: true } };
  return new Promise((resolve, reject) =>
    modem.dial(request, (error: unknown) => (error ? reject(error) : resolve(null))),
  );
}

/** Podman's statistics lack this count, so it is read from the cgroup if the container runs on this machine. */
async function throttledPeriods(container: Docker.Container, pid: number): Promise<number> {
  const cgroup = cgroupOf(container, pid);
  const file = `${cgroup}/cpu.stat`;
  if (cgroup !== undefined && fs.existsSync(file))
    return Number(/^nr_throttled (\d+)$/m.exec(fs.readFileSync(file, "latin1"))?.[1] ?? 0);
  if (!(await container.inspect()).State.Running) return 0;
  const { cpu_stats } = await container.stats({ stream: false, "one-shot": true });
  return cpu_stats.throttling_data?.throttled_periods ?? 0;
}
