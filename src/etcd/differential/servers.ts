/**
 * The two servers of a comparison. One that accepts a write which the other refuses would differ in every revision from
 * then on, so both are brought back to one state before each case.
 */
import type { Clients } from "../../../systems/etcd/client/stubs.ts";
import {
  AlarmRequest_AlarmAction,
  AuthService,
  KVService,
  LeaseService,
  MaintenanceService,
} from "../../../systems/etcd/protocol/generated/rpc.ts";
import { bytes, inTime } from "./outcome.ts";
import { PASSWORDS } from "./random/guarded-requests.ts";
import { Server, type Side } from "./server.ts";

export type Both<T> = readonly [old: T, new: T];

const EVERYTHING = { key: bytes("\0"), rangeEnd: bytes("\0") };

export class Servers {
  /** Up to where both stores were compacted by the last `fresh` that erased their history. */
  compacted = 0;
  readonly #sides: Both<Side>;
  #running: Both<Server> | undefined;

  constructor(sides: Both<Side>) {
    this.#sides = sides;
  }

  /** Both without keys, leases, users and alarms, at one revision. Throws UsageError if one cannot be started. */
  async fresh(eraseHistory: boolean): Promise<Both<Server>> {
    const running = this.#running;
    if (running?.every(({ isRunning }) => isRunning)) {
      try {
        await inTime(this.#level(running, eraseHistory));
        return running;
      } catch {
        // New servers are in one state, too.
      }
    }
    await this.stop();
    this.compacted = 0;
    this.#running = await start(this.#sides);
    return this.#running;
  }

  async stop(): Promise<void> {
    const running = this.#running ?? [];
    this.#running = undefined;
    await Promise.all(running.map((server) => server.stop()));
  }

  async #level(servers: Both<Server>, eraseHistory: boolean): Promise<void> {
    const revisions = await Promise.all(servers.map(({ clients }) => empty(clients)));
    if (!eraseHistory && revisions[0] === revisions[1]) return;
    // The compaction is at a put, because etcd 3.4 loses a delete there.
    const head = Math.max(...revisions) + 1;
    const erase = async (clients: Clients, revision: number): Promise<void> => {
      for (let at = revision; at < head; at++) await clients.send(KVService.put, { key: bytes("level") });
      await clients.send(KVService.compact, { revision: BigInt(head), physical: true });
      await clients.send(KVService.deleteRange, EVERYTHING);
    };
    await Promise.all(servers.map(({ clients }, i) => erase(clients, revisions[i] as number)));
    this.compacted = head;
  }
}

async function start(sides: Both<Side>): Promise<Both<Server>> {
  const started = await Promise.allSettled(sides.map((side) => Server.start(side)));
  const servers = started.flatMap((each) => (each.status === "fulfilled" ? [each.value] : []));
  const failed = started.findIndex(({ status }) => status === "rejected");
  if (failed < 0) return servers as [Server, Server];
  await Promise.all(servers.map((server) => server.stop()));
  const { reason } = started[failed] as PromiseRejectedResult;
  // The user has given no such option.
  const { name } = sides[failed] as Side;
  const message = String(reason.message).replace(/^etcd\.(binary|image): /, "");
  reason.message = message.startsWith(name) ? message : `${name}: ${message}`;
  throw reason;
}

/** Resolves to the revision. */
async function empty(clients: Clients): Promise<number> {
  const { users } = await clients.send(AuthService.userList).catch(async () => {
    await clients.logIn("root", PASSWORDS[0]).catch(() => clients.logIn("root", PASSWORDS[1]));
    await clients.send(AuthService.authDisable, {}, "root");
    return clients.send(AuthService.userList);
  });
  clients.tokens.clear();
  for (const name of users) await clients.send(AuthService.userDelete, { name });
  for (const role of (await clients.send(AuthService.roleList)).roles)
    await clients.send(AuthService.roleDelete, { role });
  for (const alarm of (await clients.send(MaintenanceService.alarm)).alarms)
    await clients.send(MaintenanceService.alarm, { ...alarm, action: AlarmRequest_AlarmAction.DEACTIVATE });
  // Keys first: leases are listed in any order, and each one that still has keys would take a revision.
  const { header } = await clients.send(KVService.deleteRange, EVERYTHING);
  for (const { ID } of (await clients.send(LeaseService.leaseLeases)).leases)
    await clients.send(LeaseService.leaseRevoke, { ID });
  return Number(header?.revision);
}
