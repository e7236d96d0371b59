/** Tells the supervisor the results of the calls that a thread is likely to make next. */
import { IN, NOTHING, OUT, PAGE } from "./abi.ts";
import { Epoll } from "./files/epoll.ts";
import { CALL_COST } from "./pace.ts";
import { TcpSocket } from "./sockets/tcp.ts";
import type { Thread } from "./thread.ts";

export function resume(thread: Thread, result: number | undefined): void {
  const { kernel, process, task } = thread;
  const { likelyRead, likelyEpoll } = process;
  const file = thread.file(likelyRead);
  const epoll = thread.file(likelyEpoll);
  const isPlain = file instanceof TcpSocket && !file.blocks && (file.poll() | IN) === (IN | OUT);
  const bytes = isPlain ? file.waiting : undefined;
  const stopsAtClock = kernel.stalls?.isLooking === true;
  const isKnown = bytes !== undefined && bytes.length <= PAGE / 2;
  const hasRead = task.resume(result, kernel, {
    socket: isKnown ? likelyRead : -1,
    bytes: isKnown ? bytes : NOTHING,
    epoll: epoll instanceof Epoll && epoll.isQuiet ? likelyEpoll : -1,
    calls: task.mayRunAhead && !task.isAhead ? kernel.undisturbedCalls() : 0,
    until: kernel.turnEnd,
    cost: CALL_COST,
    sure: process.sure.bytes,
    stopsAtClock,
  });
  if (hasRead && isKnown) file?.read(bytes.length, { thread });
}
