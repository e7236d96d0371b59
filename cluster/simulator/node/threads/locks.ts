/** Web Locks: a copy of Node's own module, on a queue that belongs to the guest's process and ends with it. */
import { current } from "../current.ts";
import type { Guest } from "../guest.ts";
import { copyOfModule, internalBinding } from "../internals.ts";
import type { Thread } from "./thread.ts";

interface Lock {
  readonly name: string;
  readonly mode: string;
  readonly clientId: string;
}

type Callback = (lock: Lock | null) => unknown;

interface Request {
  readonly lock: Lock;
  /** Runs the program's callback, in the thread that has asked. */
  grant(): void;
  lose(): void;
}

class LockQueue {
  readonly held = new Set<Request>();
  readonly pending = new Set<Request>();

  /** Whether it conflicts with no holder, and with no request that has waited longer. */
  isGrantable(request: Request): boolean {
    const { name, mode } = request.lock;
    for (const other of [...this.held, ...this.pending]) {
      if (other === request) break;
      if (other.lock.name === name && [mode, other.lock.mode].includes("exclusive")) return false;
    }
    return true;
  }

  /** Takes the lock from its holders. */
  steal(request: Request): void {
    for (const holder of this.held)
      if (holder.lock.name === request.lock.name && this.held.delete(holder)) holder.lose();
    this.held.add(request);
    request.grant();
  }

  remove(request: Request): void {
    this.held.delete(request);
    this.pending.delete(request);
    this.advance();
  }

  advance(): void {
    for (const request of this.pending) {
      if (!this.isGrantable(request)) continue;
      this.pending.delete(request);
      this.held.add(request);
      request.grant();
    }
  }
}

const queueOf = (): LockQueue => new LockQueue();

/** A factory for `guest.local`. It makes `navigator.locks`. */
export function locksOf(guest: Guest): object {
  const queue = guest.mainThread.local(queueOf);
  const real = internalBinding<{ readonly LOCK_STOLEN_ERROR: string }>("locks");
  const own = new Set<Request>();
  guest.handles.add({
    holds: () => false,
    release() {
      for (const request of own) queue.remove(request);
    },
  });
  const inThread = (body: () => void): (() => void) => {
    const bound = guest.bound(body);
    return () => (current.loop === guest && guest.alive ? bound() : guest.queue("poll", bound));
  };
  const request = (
    ...[name, clientId, mode, steals, isOptional, callback]: [
      string,
      string,
      string,
      boolean,
      boolean,
      Callback,
    ]
  ): Promise<unknown> =>
    new guest.globals.Promise((resolve, reject) => {
      const run = (lock: Lock | null): Promise<unknown> => guest.globals.Promise.try(callback, lock);
      const release = (): void => void (own.delete(made) && queue.remove(made));
      const made: Request = {
        lock: { name, mode, clientId },
        grant: inThread(() => run(made.lock).finally(release).then(resolve, reject)),
        lose: inThread(() => reject(new Error(real.LOCK_STOLEN_ERROR))),
      };
      if (isOptional && !queue.isGrantable(made)) return resolve(run(null));
      own.add(made);
      if (steals) return queue.steal(made);
      queue.pending.add(made);
      queue.advance();
    });
  const listOf = (requests: Set<Request>): Lock[] => Array.from(requests, ({ lock }) => ({ ...lock }));
  const query = (): object => guest.adopt({ held: listOf(queue.held), pending: listOf(queue.pending) });
  const threadId = guest.mainThread === guest ? 0 : (guest as Thread).data.id;
  return copyOfModule<{ readonly locks: object }>("internal/locks", {
    process: guest.process,
    module: (id) => (id === "internal/worker" ? { threadId } : undefined),
    binding: () => ({ ...real, request, query }),
  }).locks;
}
