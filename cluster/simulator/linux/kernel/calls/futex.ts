/** The futex, on which the locks and condition variables of threads rest, and System V's semaphores. */
import { E, ERESTARTNOINTR, ERESTARTSYS, ints, PAGE, unsupported } from "../abi.ts";
import { mappingAt } from "../mappings.ts";
import type { Blocking, Deadline, Handlers, Thread } from "../thread.ts";
import { deadlineAt } from "./time.ts";

const [WAIT, WAKE, REQUEUE, CMP_REQUEUE, WAKE_OP, LOCK_PI, UNLOCK_PI, TRYLOCK_PI] = [0, 1, 3, 4, 5, 6, 7, 8];
const [WAIT_BITSET, WAKE_BITSET, LOCK_PI2, PRIVATE, REALTIME, ANY] = [9, 10, 13, 128, 256, -1];
/** The parts of a word that names its owner. */
const [HAS_WAITERS, OWNER_DIED, OWNER] = [1 << 31, 1 << 30, 2 ** 30 - 1];
const [IPC_NOWAIT, SEMBUF_BYTES] = [0x800, 6];

interface Word {
  readonly thread: Thread;
  address: number;
  readonly isShared: boolean;
  /** Where it lies in shared memory, once that was looked up; empty in private memory. */
  place?: string | undefined;
}

interface Waiter {
  readonly word: Word;
  readonly expected: number;
  readonly bits: number;
  isWoken: boolean;
  /** Its place among the sleepers that its process is sure of, or -1. */
  slot: number;
}

function unlist(waiter: Waiter): void {
  if (waiter.slot >= 0) waiter.word.thread.process.sure.sleepers[waiter.slot] = 0;
  waiter.slot = -1;
}

function placeOf(word: Word): string {
  if (word.place === undefined) {
    const mapping = mappingAt(word.thread.task, word.address);
    word.place = mapping?.isShared ? `${mapping.file} ${mapping.offset}` : "";
  }
  return word.place;
}

function isSame(a: Word, b: Word): boolean {
  if (a.address === b.address && a.thread.process === b.thread.process) return true;
  return (
    a.isShared &&
    b.isShared &&
    (a.address - b.address) % PAGE === 0 &&
    placeOf(a) !== "" &&
    placeOf(a) === placeOf(b)
  );
}

export class Futexes {
  readonly #waiters = new Set<Waiter>();

  *wait(
    word: Word,
    expected: number,
    { deadline = Infinity, isWall = false }: Deadline,
    bits: number,
    interrupt = deadline === Infinity ? ERESTARTSYS : E.EINTR,
  ): Blocking<number> {
    if (word.thread.int(word.address) !== expected) return -E.EAGAIN;
    const { sleepers } = word.thread.process.sure;
    const waiter = { word, expected, bits, isWoken: false, slot: word.isShared ? -1 : sleepers.indexOf(0) };
    if (waiter.slot >= 0) sleepers[waiter.slot] = word.address;
    this.#waiters.add(waiter);
    try {
      return (yield { until: () => waiter.isWoken, deadline, isWall, interrupt }) ? 0 : -E.ETIMEDOUT;
    } finally {
      this.#waiters.delete(waiter);
      unlist(waiter);
    }
  }

  /** Wakes `most` waiters, and moves `moved` more to the address `to`. Returns how many these were. */
  wake(word: Word, most: number, bits = ANY, moved = 0, to = 0): number {
    let count = 0;
    for (const waiter of this.#waiters) {
      if (count >= most + moved) break;
      if (waiter.isWoken || !(waiter.bits & bits) || !isSame(word, waiter.word)) continue;
      unlist(waiter);
      if (count++ < most || waiter.word.thread.process !== word.thread.process) waiter.isWoken = true;
      else Object.assign(waiter.word, { address: to, place: undefined });
    }
    return count;
  }

  /** When a thread ends, Linux clears its id for pthread_join and marks its robust locks. It wakes nobody here. */
  review(): void {
    const bytes = ints(0);
    for (const waiter of this.#waiters) {
      const { thread, address, isShared } = waiter.word;
      if (isShared && thread.task.read(address, bytes) > 0)
        waiter.isWoken ||= bytes.readInt32LE() !== waiter.expected;
    }
  }
}

/** All threads have one priority, so a lock with priority inheritance is a plain lock. */
function* lock(word: Word, deadline: Deadline | undefined): Blocking {
  const { thread, address } = word;
  for (;;) {
    const value = thread.int(address);
    if ((value & OWNER) === thread.tid) return -E.EDEADLK;
    if ((value & OWNER) === 0) return thread.write(address, ints(thread.tid | (value & OWNER_DIED)));
    if (deadline === undefined) return -E.EAGAIN;
    thread.write(address, ints(value | HAS_WAITERS));
    const result = yield* thread.kernel.futexes.wait(
      word,
      value | HAS_WAITERS,
      deadline,
      ANY,
      ERESTARTNOINTR,
    );
    if (result < 0) return result;
  }
}

/** Changes a word as FUTEX_WAKE_OP encodes it, and returns the comparison with its old value. */
function change({ thread, address }: Word, code: number): boolean {
  const [old, given, other] = [thread.int(address), (code << 8) >> 20, (code << 20) >> 20];
  const operand = code >>> 31 ? 1 << given : given;
  thread.write(
    address,
    ints([operand, old + operand, old | operand, old & ~operand, old ^ operand][(code >> 28) & 7] ?? old),
  );
  return (
    [old === other, old !== other, old < other, old <= other, old > other, old >= other][(code >> 24) & 15] ??
    false
  );
}

function semop(thread: Thread, id: number, address: number, count: number, timeout: number): Blocking {
  const operations = thread.read(address, SEMBUF_BYTES * count);
  let limit = thread.kernel.now + thread.time(timeout);
  for (let at = 4; at < operations.length; at += SEMBUF_BYTES) {
    if (operations.readUInt16LE(at) & IPC_NOWAIT) limit = 0;
    operations.writeUInt16LE(operations.readUInt16LE(at) | IPC_NOWAIT, at);
  }
  return thread.retry(() => thread.perform("semop", id, operations, count), E.EINTR, limit);
}

export const futex: Handlers = {
  futex(thread, address, operation, value, fourth, second, last) {
    const { futexes, now } = thread.kernel;
    const word: Word = { thread, address, isShared: !(operation & PRIVATE) };
    const command = operation & ~(PRIVATE | REALTIME);
    const isWall = (operation & REALTIME) !== 0;
    const most = Math.max(1, value | 0);
    if (address % 4 !== 0) return -E.EINVAL;
    switch (command) {
      case WAIT:
        return futexes.wait(word, value | 0, { deadline: now + thread.time(fourth) }, ANY);
      case WAKE:
        return futexes.wake(word, most);
      case WAIT_BITSET:
        return last | 0 ? futexes.wait(word, value | 0, deadlineAt(thread, fourth, isWall), last) : -E.EINVAL;
      case WAKE_BITSET:
        return last | 0 ? futexes.wake(word, most, last) : -E.EINVAL;
      case REQUEUE:
      case CMP_REQUEUE:
        if ((value | fourth) < 0) return -E.EINVAL;
        if (command === CMP_REQUEUE && thread.int(address) !== (last | 0)) return -E.EAGAIN;
        return futexes.wake(word, value | 0, ANY, fourth | 0, second);
      case WAKE_OP: {
        const other = { ...word, address: second };
        return (
          (change(other, last) ? futexes.wake(other, Math.max(1, fourth | 0)) : 0) + futexes.wake(word, most)
        );
      }
      case LOCK_PI:
      case LOCK_PI2:
        return lock(word, deadlineAt(thread, fourth, isWall || command === LOCK_PI));
      case TRYLOCK_PI:
        return lock(word, undefined);
      case UNLOCK_PI:
        if ((thread.int(address) & OWNER) !== thread.tid) return -E.EPERM;
        futexes.wake(word, Infinity);
        return thread.write(address, ints(0));
      default:
        return unsupported(`the futex operation ${command}`);
    }
  },
  semop: (thread, id, address, count) => semop(thread, id, address, count, 0),
  semtimedop: semop,
};
