/** Decides in which order the points of one scenario are tried. A search seldom has the time for all of them. */
import type { SeenPoint } from "../../../../core/runtime/stalls.ts";

export interface RankedPoint {
  readonly point: SeenPoint;
  /** How many reasons there are to try other points first. */
  readonly penalty: number;
}

/** Programs release their locks around these calls, because they are slow. */
const ON_DISK =
  /^(?:(?:middle|end) of )?(?:f(?:data)?sync|sync|datasync|open|close|rename|pwrite|unlink|f?truncate|(?:write|append)File)/;
/** These set up a connection or manage memory, and rarely lie between two steps of a protocol. */
const PLUMBING =
  /^(?:accept|socket|bind|listen|epoll|[gs]etsock|getpeer|fcntl|m(?:un)?map|madvise|getpid|tgkill|sched)/;
/** A thread comes to a point so often only in a timer's loop or for every message. */
const FREQUENT = 40;
const PENALTIES = { library: 2, plumbing: 3, sameLine: 1, frequent: 0.5, ordinary: 1, inMemory: 0.5 };

export function isOnDisk({ call }: SeenPoint): boolean {
  return ON_DISK.test(call);
}

/** A function that writes or syncs a file mostly serves several tasks, so each way to it counts as a function of its own. */
function functionOf(point: SeenPoint): string {
  return isOnDisk(point) && point.callers !== undefined ? `${point.in} ${point.callers}` : point.in;
}

export function keyOfPoint(point: SeenPoint): string {
  return `${point.call} ${functionOf(point)} ${point.source}`;
}

/**
 * One point of each function comes before any second one, and that is its call on the disk if it has one. Equal points
 * keep the order of their first arrivals, since an early thread is held across more of the disturbance. The `ordinary`
 * points are those that other scenarios have too.
 */
export function inOrder(points: readonly SeenPoint[], ordinary: ReadonlySet<string>): RankedPoint[] {
  const perFunction = new Map<string, number>();
  const firstCalls = new Map<string, string>();
  const penaltyOf = (point: SeenPoint): number => {
    const [earlier, line] = [perFunction.get(functionOf(point)) ?? 0, `${point.in} ${point.source}`];
    for (const key of new Set([point.in, functionOf(point)]))
      perFunction.set(key, (perFunction.get(key) ?? 0) + 1);
    firstCalls.set(line, firstCalls.get(line) ?? point.call);
    const reasons: { readonly [reason in keyof typeof PENALTIES]: boolean } = {
      library: point.isLibrary === true,
      plumbing: PLUMBING.test(point.call),
      sameLine: firstCalls.get(line) !== point.call,
      frequent: point.count >= FREQUENT,
      ordinary: ordinary.has(keyOfPoint(point)),
      inMemory: !isOnDisk(point),
    };
    return Object.entries(PENALTIES).reduce(
      (sum, [reason, penalty]) => sum + (reasons[reason as keyof typeof PENALTIES] ? penalty : 0),
      earlier,
    );
  };
  const diskFirst = points.toSorted((a, b) => Number(isOnDisk(b)) - Number(isOnDisk(a)));
  const penalties = new Map(diskFirst.map((point) => [point, penaltyOf(point)]));
  return points
    .map((point) => ({ point, penalty: penalties.get(point) as number }))
    .sort((a, b) => a.penalty - b.penalty);
}
