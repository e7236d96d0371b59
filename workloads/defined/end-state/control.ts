/** The control run, which has no faults. It writes, waits and restarts, to learn what an end state may be compared in. */
import {
  ComparableKeys,
  type Keys,
  LONGEST_TTL_SECONDS,
  longestTtl,
} from "../../../checkers/end-state/keys.ts";
import { ComparableReads, type Pair } from "../../../checkers/end-state/reads.ts";
import type { Call, Nanos, NodeId } from "../../../core/history/op.ts";
import { seededRandom } from "../../../core/runtime/random.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import type { Choose, ListedOperation } from "../../../core/workload.ts";
import { acrossReplicas, acrossTime, type Observer, type Reading } from "./observer.ts";

export interface Control {
  readonly reads: ComparableReads;
  /** By store. One that could not be listed is missing. */
  readonly keys: ReadonlyMap<string, ComparableKeys>;
  /** The writes that have succeeded. Nothing is known of the keys that others touch. */
  readonly writes: ReadonlySet<string>;
  /** Those after which the reads have shown more. */
  readonly adding: ReadonlySet<string>;
}

/** For programs to register and to elect. */
const START: Nanos = 5 * SECOND;
/** What replicas still disagree on after so long is masked. */
const PATIENCE: Nanos = 12 * SECOND;
const ROUNDS = { steady: 2, restarting: 3 };
/** How often a round of writes is interrupted for reads, at most. */
const LOOKS = 4;
const DRAWS = 3;
/** Above the serials of a load and of the probes. */
const LAST_SERIAL = 2_000_000;

/** A string says why nothing was learned. `declared` are the patterns of `intended.varying`. */
export async function learn(
  observer: Observer,
  operations: readonly ListedOperation[],
  declared: readonly string[],
): Promise<Control | string> {
  const { nodes } = observer.scene;
  const calls = drawnReads(operations);
  const stores = observer.stores();
  const evidence = { alike: [] as Pair[], written: [] as Pair[] };
  const [writes, adding] = [new Set<string>(), new Set<string>()];
  const listKeys = () => Promise.all(stores.map((store) => observer.keys(store)));
  let serial = 0;
  let last: Reading = [];

  /** Reads once the replicas agree, and returns the reading before. */
  const look = async (): Promise<Reading> => {
    const before = last;
    const known = new ComparableReads(evidence, declared);
    await observer.until(before.length === 0 ? 0 : PATIENCE, async () => {
      last = await observer.read(calls);
      return acrossReplicas(last).every((pair) => known.gaps(pair).length === 0);
    });
    evidence.alike.push(...acrossReplicas(last));
    return before;
  };
  const write = async (round: number, afterEach: () => Promise<unknown>): Promise<void> => {
    const all = seededRandom(round)
      .shuffle(operations.filter(({ isRead }) => !isRead))
      .toSorted((a, b) => a.needs.length - b.needs.length);
    for (const [i, operation] of all.entries()) {
      const node = nodes[++serial % nodes.length] as NodeId;
      const outcome = await observer.invoke(node, drawn(operation, serial, round % 2 === 0));
      if (outcome?.type === "ok") writes.add(operation.f);
      if ((all.length - 1 - i) % Math.ceil(all.length / LOOKS) > 0) continue;
      await observer.sleep(SECOND / 2);
      const before = await look();
      if (JSON.stringify(last).length > JSON.stringify(before).length) adding.add(operation.f);
      // A single replica may keep what is written to itself. Only a restart tells.
      if (nodes.length > 1) evidence.written.push(...acrossTime(before, last));
      await afterEach();
    }
  };

  await observer.sleep(START);
  await look();
  const initial = last;
  const steady = [await listKeys()];
  for (let round = 0; round < ROUNDS.steady; round++)
    await write(round, async () => steady.push(await listKeys()));
  const ttl = longestTtl(
    (steady[0] ?? []).flatMap((keys) => keys ?? []).filter((key) => longestTtl([key]) <= LONGEST_TTL_SECONDS),
  );
  await observer.sleep(Math.max((ttl + 2) * SECOND, PATIENCE));
  // The pause before lets the work of the writes end and caches expire, so that only time passes between these two.
  await look();
  await observer.sleep(2 * SECOND);
  evidence.alike.push(...acrossTime(await look(), last));
  steady.push(await listKeys());

  const restarts: (readonly (Keys | undefined)[])[][] = [];
  /** Whether a restart has changed a read of a single replica. It may have been behind, so it gets time from then on. */
  let isPatient = false;
  for (let round = 0; round < ROUNDS.restarting + Number(isPatient); round++) {
    await write(ROUNDS.steady + round, async () => {});
    if (isPatient) await observer.sleep(PATIENCE).then(look);
    const node = nodes[round % nodes.length] as NodeId;
    const keys = await listKeys();
    if (!(await observer.renew(node))) return `${node} did not become ready after a restart`;
    const before = await look();
    restarts.push([keys, await listKeys()]);
    // A cache may have hidden each single write.
    evidence.written.push(...acrossTime(initial, last));
    if (nodes.length > 1) continue;
    const [pairs, known] = [acrossTime(before, last), new ComparableReads(evidence, declared)];
    if (isPatient || pairs.every((pair) => known.gaps(pair).length === 0)) evidence.alike.push(...pairs);
    else isPatient = true;
  }

  const keys = stores.flatMap((store, i) => {
    if ([...steady, ...restarts.flat()].some((each) => each[i] === undefined)) return [];
    const own = (each: readonly (Keys | undefined)[] | undefined): Keys => each?.[i] ?? [];
    const seen = {
      steady: steady.map(own),
      restarts: restarts.map(([before, after]) => [own(before), own(after)] as const),
      replicas: nodes.length,
    };
    return [[store, new ComparableKeys(store, seen, declared)] as const];
  });
  return { reads: new ComparableReads(evidence, declared), keys: new Map(keys), writes, adding };
}

/** The writes of the probes may have undone each other, and leave a dead watch nothing to miss. */
export async function addOnce(
  observer: Observer,
  { adding }: Control,
  operations: readonly ListedOperation[],
): Promise<void> {
  const operation = operations.find(({ f }) => adding.has(f));
  if (operation)
    await observer.invoke(observer.scene.nodes[0] as NodeId, drawn(operation, LAST_SERIAL, true));
}

/** A few calls of each read. */
export function drawnReads(operations: readonly ListedOperation[]): Call[] {
  const reads = operations.filter(({ isRead }) => isRead);
  return distinct(
    reads.flatMap((read) => Array.from({ length: DRAWS }, (_, i) => drawn(read, i + 1, i === 0))),
  );
}

export function distinct(calls: readonly Call[]): Call[] {
  return [...new Map(calls.map((call) => [JSON.stringify(call), call])).values()];
}

/** With the usual value of each list, reads and writes meet on one object. */
function drawn({ f, draw }: ListedOperation, serial: number, isUsual: boolean): Call {
  const usual: Choose = (_, values, value) => value ?? (values[0] as (typeof values)[number]);
  return { f, value: draw(serial, seededRandom(serial).fork(f), isUsual ? usual : undefined) };
}
