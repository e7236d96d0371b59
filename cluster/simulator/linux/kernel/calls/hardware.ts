/** What a program can learn about its computer. It has one processor, so that runtimes do not spin, and is idle. */
import { MICROSECOND, MILLISECOND, SECOND } from "../../../../../core/runtime/runtime.ts";
import { ints, longs, timeBytes } from "../abi.ts";
import type { Handlers } from "../thread.ts";

export const MEMORY = 4 * 2 ** 30;
export const RELEASE = "5.15.0";
export const TICK = 10 * MILLISECOND;

export const hardware: Handlers = {
  getrandom(thread, out, wanted) {
    const length = Math.min(wanted >>> 0, 2 ** 25 - 1);
    return thread.write(out, thread.kernel.randomBytes(length)) + length;
  },
  uname(thread, out) {
    const fields = ["Linux", thread.kernel.computer.hostname, RELEASE, "#1 SMP", "x86_64", "(none)"];
    return thread.write(
      out,
      Buffer.concat(fields.map((field) => Buffer.concat([Buffer.from(field).subarray(0, 64)], 65))),
    );
  },
  sched_getaffinity: (thread, _pid, _size, out) => thread.write(out, longs(1)) + 8,
  sched_getparam: (thread, _pid, out) => thread.write(out, ints(0)),
  getpriority: () => 20,
  getcpu: (thread, processor, node) => thread.write(processor, ints(0)) + thread.write(node, ints(0)),
  getrusage: (thread, _who, out) =>
    thread.write(out, Buffer.concat([timeBytes(thread.process.processorTime, MICROSECOND)], 144)),
  times: (thread, out) =>
    thread.write(out, longs(Math.floor(thread.process.processorTime / TICK), 0, 0, 0)) +
    Math.floor(thread.kernel.now / TICK),
  sysinfo: (thread, out) =>
    thread.write(
      out,
      longs(Math.floor(thread.kernel.now / SECOND), 0, 0, 0, MEMORY, MEMORY, 0, 0, 0, 0, 1, 0, 0, 1),
    ),
  /** Whether a page is resident depends on the host. */
  mincore: (thread, _address, length, out) =>
    thread.perform() || thread.write(out, Buffer.alloc(Math.ceil(length / 4_096), 1)),
};
