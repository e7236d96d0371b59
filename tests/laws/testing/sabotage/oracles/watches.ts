/** The oracles of watches. They cover puts, and leave previous values, versions and compactions aside. */
import type { WatchOperation, WatchSignature } from "../../../../../checkers/watch/signature.ts";
import type { History } from "../../../../../core/history/history.ts";
import { MILLISECOND } from "../../../../../core/runtime/runtime.ts";
import { wait } from "../../../../../core/runtime/wait.ts";
import type { ClientContext } from "../../../../../core/system.ts";
import { builtins, type Registry } from "../../../../../src/registry.ts";
import type { SystemDefinition } from "../../../../../systems/define.ts";
import type { WatchClient } from "../../../../../workloads/clients.ts";
import type { Oracle, Subject } from "../subject.ts";

/** The operations that listened to the same watches. */
function lookSeries(history: History<WatchSignature>): WatchOperation[][] {
  const all: WatchOperation[][] = [];
  for (const look of history.byFunction("watch")) {
    if (look.type !== "ok") continue;
    const series = look.input.continues && all.findLast(([first]) => first?.process === look.process);
    if (series) series.push(look);
    else all.push([look]);
  }
  return all;
}

function isLegalWatch(
  history: History<WatchSignature>,
  looks: WatchOperation[],
  nth: number,
  isLatest: boolean,
) {
  const last = looks.at(-1) as WatchOperation;
  const request = looks[0]?.input.watches[nth];
  if (request === undefined) return true;
  const { key, end, start, filters } = request;
  const puts = history
    .byFunction("put")
    .filter(({ input }) => (end === "" ? input.key === key : key <= input.key && input.key < end))
    .filter(() => !filters.includes("no-put"));
  const responses = looks.flatMap(({ output }) => output.watches[nth]?.responses ?? []);
  const events = responses.flatMap((each) => (each.kind === "events" ? each.events : []));
  const revisions = events.map(({ revision }) => revision);
  const wereWritten = events.every((event) =>
    puts.some(
      ({ type, input, output }) =>
        input.key === event.key &&
        input.value === event.value &&
        (type === "info" || output?.revision === event.revision),
    ),
  );
  const areOrdered = revisions.every((each, i) => each + Number(isLatest) > (revisions[i - 1] ?? start - 1));
  const created = responses[0]?.kind === "created" ? responses[0].revision + 1 : undefined;
  const first = start || (created ?? revisions[0] ?? Infinity);
  const reached = Math.max(
    0,
    ...revisions,
    ...responses.map((each) => (each.kind === "progress" ? each.revision : 0)),
  );
  const areComplete = puts.every(
    ({ output }) =>
      output === undefined ||
      output.revision < first ||
      output.revision > reached ||
      revisions.includes(output.revision),
  );
  const isSilent = last.output.watches[nth]?.ended === "" && reached < last.input.until;
  // Without any fault, a watch that its client leaves open after the load must have received what was written.
  const loadEnd = history.nemesis.find(({ f }) => f === "heal-all")?.index ?? Infinity;
  const staysBehind =
    !history.nemesis.some(({ f }) => f.startsWith("start-")) &&
    last.invokeIndex > loadEnd &&
    last.input.keep &&
    last.output.watches[nth]?.ended === "" &&
    puts.some(
      ({ output, completeIndex }) =>
        output !== undefined &&
        output.revision >= first &&
        output.revision > reached &&
        completeIndex < last.invokeIndex,
    );
  return wereWritten && areOrdered && (areComplete || isLatest) && !isSilent && !staysBehind;
}

const watches: Oracle = {
  isLegal(untyped, { workloadOptions }) {
    const history = untyped as unknown as History<WatchSignature>;
    return lookSeries(history).every((looks) =>
      looks[0]?.input.watches.every((_, nth) =>
        isLegalWatch(history, looks, nth, workloadOptions.delivery === "latest"),
      ),
    );
  },
  mustPass: () => false,
  // The client reports each of its watches, and gives events only to responses of that kind.
  isPossible: (history) =>
    (history as unknown as History<WatchSignature>)
      .byFunction("watch")
      .every(
        ({ input, output }) =>
          output === undefined ||
          (output.watches.length === input.watches.length &&
            output.watches.every(({ responses }) =>
              responses.every(
                ({ kind, events }) => (kind === "events") === events.length > 0 && kind !== "canceled",
              ),
            )),
      ),
};

function watchedStore(): Registry {
  const log: { key: string; value: number }[] = [];
  const watch = ({ runtime }: ClientContext): WatchClient => ({
    write: (key, value) => log.push({ key, value }),
    async *watch(key, { after, confirm, signal }) {
      let next = Number(after ?? log.length);
      for (confirm(); !signal.aborted; await wait(runtime, 50 * MILLISECOND))
        for (let entry = log[next]; entry !== undefined; entry = log[++next])
          if (entry.key === key) yield { value: entry.value, cursor: next + 1 };
    },
  });
  const system = { name: "watched", node() {}, async ready() {}, clients: { watch } };
  return { ...builtins, systems: [system as unknown as SystemDefinition] };
}

const SMALL = { workload: "watch", client: "watch", registry: watchedStore, oracle: watches };

export const watchSubjects: readonly Subject[] = [
  { ...SMALL, options: { keys: 1 } },
  { ...SMALL, options: { keys: 1, delivery: "latest" } },
  {
    workload: "watch",
    client: "etcd",
    options: { keys: 2, deletes: 0, txns: 0, compactions: 0, minLifetimeMs: 100 },
    plan: { duration: 3, rate: 8, faultInterval: 1.5 },
    oracle: watches,
  },
];
