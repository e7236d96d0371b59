/** The oracles of ZooKeeper's own workloads, which run on a model of its server. */
import { MILLISECOND } from "../../../../../../core/runtime/runtime.ts";
import type { ClientContext } from "../../../../../../core/system.ts";
import { builtins, type Registry } from "../../../../../../src/registry.ts";
import { defineSystem } from "../../../../../../systems/define.ts";
import type { Server } from "../../../../../../systems/zookeeper/client/server.ts";
import { model } from "../../../../../../systems/zookeeper/testing/model.ts";
import type { SequentialSignature } from "../../../../../../systems/zookeeper/workloads/sequential-checker.ts";
import type { SessionSignature } from "../../../../../../systems/zookeeper/workloads/session-checker.ts";
import type { WatchSignature } from "../../../../../../systems/zookeeper/workloads/watch-checker.ts";
import type { Oracle, Subject } from "../../subject.ts";
import { keepsLastWrites } from "../etcd/orderings.ts";
import { canHappen, during, holds, type Step, type Task, typed } from "../tasks.ts";

const client = "zookeeper-server";

function modelled(): Registry {
  let server: Server | undefined;
  const open = ({ runtime }: ClientContext): Server => {
    server ??= model(runtime);
    return server;
  };
  const system = defineSystem({ name: "model", node() {}, async ready() {}, clients: { [client]: open } });
  return { ...builtins, systems: [system] };
}

/** Writes are linearizable, and their zxids grow. A read may be early, but follows the operations of its own process. */
const sequential: Oracle = {
  isLegal: typed<SequentialSignature>((history) => {
    type Znodes = {
      readonly zxid: number;
      readonly values: object;
      readonly turns: { readonly [process: string]: number };
    };
    const counted = history.client.filter(
      ({ f, type }) => type === "ok" || (f === "write" && type === "info"),
    );
    const tasks = counted.map((each): Task<Znodes> => {
      const { key = "", process } = each;
      const turn = counted.filter((other) => other.process === process).indexOf(each);
      const step: Step<Znodes> = (now) => {
        if ((now.turns[process] ?? 0) !== turn) return undefined;
        const turns = { ...now.turns, [process]: turn + 1 };
        const [value = null, zxid = each.output?.zxid] = Object(now.values)[key] ?? [];
        if (each.f === "read")
          return value === each.output?.value && zxid === each.output?.zxid ? { ...now, turns } : undefined;
        const next = each.output?.zxid ?? now.zxid + 1;
        return next > now.zxid
          ? { zxid: next, values: { ...now.values, [key]: [each.input, next] }, turns }
          : undefined;
      };
      return { ...during(each, step), ...(each.f === "read" && { after: -1 }) };
    });
    return canHappen(tasks, { zxid: -1, values: {}, turns: {} }) && keepsLastWrites(history as never);
  }),
  mustPass: () => false,
};

/** A watch has fired once if the znode has changed since it was cached, and otherwise not at all. No version is lost. */
const watch: Oracle = {
  isLegal: typed<WatchSignature>((history) => {
    const compares = history.byFunction("compare").flatMap(({ output }) => output ?? []);
    const writes = history.byFunction("write").filter((write) => write.type === "ok");
    const last = compares.at(-1)?.current ?? Infinity;
    const contents = [
      ...writes.map(({ input, output }) => [output.version, String(input)]),
      ...compares.map(({ current, data }) => [current, data]),
    ];
    return (
      compares.every(
        ({ cached, current, notifications }) =>
          cached <= current && notifications === Number(cached < current),
      ) &&
      writes.every(({ output }) => output.version <= last) &&
      contents.every(([version, data]) =>
        contents.every((other) => other[0] !== version || other[1] === data),
      )
    );
  }),
  mustPass: () => false,
};

/** A znode exists from the opening of its session, and goes for good once 90 % of the session's timeout have passed. */
const session: Oracle = {
  isLegal: typed<SessionSignature>((history) => {
    const opens = history.byFunction("open");
    const lists = [...history.byFunction("list"), ...history.byFunction("final-list")].filter(
      (each) => each.type === "ok",
    );
    const keepsSession = (open: (typeof opens)[number]): boolean => {
      const until = open.invokeTime + 0.9 * (open.output?.timeoutMs ?? 0) * MILLISECOND;
      const turn =
        (from: string, to: string): Step<string> =>
        (now) =>
          now === from ? to : undefined;
      const resumes = history.byFunction("resume").filter(({ input }) => input === open.input);
      const after = history.events.findLast(({ time }) => time < until)?.index ?? -1;
      const tasks = [
        during(open, turn("new", "alive")),
        { after, before: Infinity, steps: [turn("alive", "gone")] },
        ...lists.map((list) =>
          during<string>(
            list,
            holds((now) => (now === "alive") === list.output.includes(open.input)),
          ),
        ),
        ...resumes.flatMap((each) =>
          each.output === "alive"
            ? [
                during<string>(
                  each,
                  holds((now) => now !== "gone"),
                ),
              ]
            : [],
        ),
      ];
      return (
        canHappen(tasks, "new") &&
        resumes.every(({ output, completeTime }) => output !== "expired" || completeTime >= until)
      );
    };
    return (
      opens.every(keepsSession) &&
      lists.every(({ output }) => output.every((id) => opens.some(({ input }) => input === id)))
    );
  }),
  // Only a session that was opened can be resumed.
  isPossible: typed<SessionSignature>((history) =>
    history.byFunction("resume").every(({ type, input, output, invokeIndex }) => {
      const open = history.byFunction("open").find((each) => each.input === input);
      return (
        type !== "ok" ||
        (/^(alive|expired)$/.test(output) && open?.type === "ok" && open.completeIndex < invokeIndex)
      );
    }),
  ),
};

const common = { client, plan: { nodes: 1, faults: [] }, registry: modelled };

export const zookeeper: readonly Subject[] = [
  { ...common, workload: "sequential", options: { keys: 2 }, oracle: sequential },
  { ...common, workload: "watch", oracle: watch },
  { ...common, workload: "session", oracle: session },
];
