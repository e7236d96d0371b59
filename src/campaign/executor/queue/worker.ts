/** A worker looks for campaigns, joins those with its own build and project, and reports why it refuses the others. */
import { randomUUID } from "node:crypto";
import { hostname } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { cpuClock } from "../../../../cluster/cpu-time.ts";
import { within } from "../../../../cluster/within.ts";
import { CUT_CAUSES } from "../../../../core/runtime/cutoff.ts";
import { counted } from "../../../../reports/html/format.ts";
import type { Project } from "../../../project/config.ts";
import type { Allowance } from "../../../run/gate/allowance.ts";
import { difference, type Fingerprint, fingerprintOf } from "../../../store/fingerprint.ts";
import type { TrialKind } from "../executor.ts";
import { Admission } from "./admission.ts";
import type { Connection } from "./connection.ts";
import {
  Announcement,
  decode,
  keyOf,
  listCampaigns,
  type Offer,
  POLL_MS,
  removeCampaign,
} from "./protocol.ts";
import { Shift, type ShiftOptions } from "./shift.ts";
import { Slots } from "./slots.ts";

export interface WorkerOptions extends Pick<ShiftOptions, "jobs" | "store" | "leaseMs" | "runTrial" | "log"> {
  readonly project: Project;
  readonly kinds: readonly TrialKind[];
  readonly allowances: readonly Allowance[];
}

interface Membership {
  readonly coordinator: string;
  /** None if the campaign was refused at once. */
  readonly shift: Shift | undefined;
  refusal: string | undefined;
}

/** The time limit for the last writes to Redis, after the trials have ended. */
const LEAVE_MS = 5_000;

export class QueueWorker {
  readonly name = `${hostname()}:${process.pid}`;
  /** In containers, host and pid may be the same for all. */
  readonly #id = randomUUID();
  readonly #place: ShiftOptions;
  readonly #fingerprint: Fingerprint;
  readonly #log: (message: string) => void;
  readonly #campaigns = new Map<string, Membership>();
  #beat = 0;
  #isStopping = false;
  #trouble: string | undefined;

  constructor(connection: Connection, { project, kinds, allowances, log, ...options }: WorkerOptions) {
    let clock = cpuClock();
    this.#log = log;
    this.#fingerprint = fingerprintOf(project);
    this.#place = {
      ...options,
      log,
      connection,
      name: this.name,
      slots: new Slots(options.jobs),
      serialSlot: new Slots(1),
      admission: new Admission(project, kinds, allowances),
      cpuSeconds() {
        const used = clock();
        clock = cpuClock();
        return used;
      },
    };
  }

  /** Takes trials until `stop` resolves. Then it waits for the running ones, unless `abandon` resolves first. */
  async serve(stop: Promise<unknown>, abandon: Promise<unknown>): Promise<void> {
    const { redis, trouble } = this.#place.connection;
    const watchdog = setInterval(
      () => redis.status === "ready" || this.#report(trouble() ?? "connection lost"),
      POLL_MS,
    );
    let isOver = false;
    const polling = async (): Promise<void> => {
      for (; !isOver; await sleep(POLL_MS))
        await this.#poll().then(
          () => this.#report(undefined),
          (error: Error) => isOver || this.#report(error.message),
        );
    };
    void polling();
    await stop;
    this.#isStopping = true;
    await Promise.race([
      Promise.all([...this.#campaigns.values()].map(({ shift }) => shift?.close())),
      abandon,
    ]);
    isOver = true;
    clearInterval(watchdog);
    await within(LEAVE_MS, Promise.allSettled([...this.#campaigns.keys()].map((id) => this.#leave(id))));
    redis.disconnect();
  }

  #report(trouble: string | undefined): void {
    const { shown } = this.#place.connection;
    if (trouble === undefined && this.#trouble !== undefined) this.#log(`the queue at ${shown} works again`);
    if (trouble !== undefined && this.#trouble === undefined)
      this.#log(`the queue at ${shown} does not work (${trouble}); trying again`);
    this.#trouble = trouble;
  }

  async #poll(): Promise<void> {
    const { redis } = this.#place.connection;
    const listed = await listCampaigns(redis);
    const open = listed.filter(({ lease }) => lease === "open");
    for (const id of this.#campaigns.keys()) if (!open.some((each) => each.id === id)) await this.#leave(id);
    for (const { id, lease } of listed) if (lease === null) await removeCampaign(redis, id);
    for (const { id, announcement } of open) {
      if (!this.#campaigns.has(id) && !this.#isStopping) this.#join(id, announcement);
      await this.#offer(id);
      const cut = await redis.get(keyOf(id, "cut"));
      const cause = CUT_CAUSES.find((each) => each === cut);
      if (cause !== undefined) this.#campaigns.get(id)?.shift?.cut(cause);
    }
  }

  #join(id: string, text: string): void {
    const announcement = decode(Announcement, text);
    const coordinator = announcement?.coordinator ?? "an unknown coordinator";
    const refusal =
      announcement === undefined
        ? "another build of Faultline; install the same on both"
        : difference(["the coordinator", announcement.fingerprint], ["the worker", this.#fingerprint]);
    // Time spent idle belongs to no campaign.
    if (this.#campaigns.size === 0) this.#place.cpuSeconds();
    this.#campaigns.set(id, {
      coordinator,
      refusal,
      shift: refusal === undefined ? new Shift(id, this.#place) : undefined,
    });
    this.#log(
      refusal === undefined
        ? `working for ${coordinator}`
        : `refusing the runs of ${coordinator}: ${refusal}`,
    );
  }

  async #offer(id: string): Promise<void> {
    const member = this.#campaigns.get(id);
    if (member === undefined) return;
    if (member.refusal === undefined && member.shift?.refusal !== undefined) {
      member.refusal = member.shift.refusal;
      this.#log(`refusing the runs of ${member.coordinator}: ${member.refusal}`);
    }
    const jobs = this.#isStopping ? 0 : this.#place.jobs;
    const offer: Offer = { name: this.name, jobs, refusal: member.refusal, beat: this.#beat++ };
    await this.#place.connection.redis.hset(keyOf(id, "workers"), this.#id, JSON.stringify(offer));
  }

  async #leave(id: string): Promise<void> {
    const { redis } = this.#place.connection;
    const member = this.#campaigns.get(id);
    this.#campaigns.delete(id);
    if (member?.shift !== undefined) {
      const closed = member.shift.close();
      member.shift.abandon();
      await within(LEAVE_MS, closed);
      this.#log(`${counted(member.shift.replies, "task")} done for ${member.coordinator}`);
    }
    await redis.hdel(keyOf(id, "workers"), this.#id);
    if ((await redis.exists(keyOf(id, "lease"))) === 0) await removeCampaign(redis, id);
  }
}
