/** What a lock is for: a counter that is read and then written under it, by holders that may pause in between. */

import { DefiniteError } from "../../core/client.ts";
import { noter } from "../../core/cluster/client-notes.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import { wait } from "../../core/runtime/wait.ts";
import type { ClientContext } from "../../core/system.ts";
import type { CounterClient } from "../../workloads/clients.ts";
import { lock } from "./locks.ts";
import type { RedisOptions } from "./options.ts";
import { Primary } from "./primary.ts";

/** Neither lock gives a fencing token, so the holder draws one as it reads. */
const READ = "return {redis.call('incr', KEYS[2]), redis.call('get', KEYS[1]) or '0'}";
const FENCED_WRITE = `
if redis.call('get', KEYS[2]) ~= ARGV[2] then return false end
return redis.call('set', KEYS[1], ARGV[1])`;
const RETRY_MS = 20;

export function lockedCounter(context: ClientContext<RedisOptions>): CounterClient {
  const { options, runtime, timeout, process = 0 } = context;
  const random = runtime.random.fork("redis").fork(process);
  const [primary, mutex] = [new Primary(context), lock(context)];
  const note = noter(runtime, context.process);
  const counter = primary.key("counter");
  const keys = [2, counter, primary.key("token")];

  async function acquire(): Promise<void> {
    const deadline = runtime.clock.monotonic() + timeout / 4;
    while (!(await mutex.acquire())) {
      if (runtime.clock.monotonic() > deadline) throw new Error("the lock is taken");
      await wait(runtime, random.between(1, 2 * RETRY_MS) * MILLISECOND);
    }
  }

  async function update(amount: number): Promise<void> {
    const [token, before] = (await primary.write("EVAL", READ, ...keys).catch(notWritten)) as [
      number,
      string,
    ];
    if (random.chance(options.pauses)) {
      const ttl = options.lockMs * MILLISECOND;
      note({ did: "pause", read: Number(before), length: 2 * ttl, ttl });
      await wait(runtime, 2 * ttl);
    }
    const after = Number(before) + amount;
    if (!options.fencing) await primary.write("SET", counter, after);
    else if ((await primary.write("EVAL", FENCED_WRITE, ...keys, after, token)) === null)
      throw new DefiniteError("the fencing token is old");
  }

  return {
    async add(amount) {
      await acquire().catch(notWritten);
      // A lock that cannot be released expires.
      await update(amount).finally(() => mutex.release().catch(() => {}));
    },
    read: async () => Number((await primary.read("GET", counter)) ?? 0),
    close() {
      primary.close();
      mutex.close();
    },
  };
}

function notWritten(error: Error): never {
  throw new DefiniteError(error.message);
}
