/** The oracles of the workloads that read the record of an effects service. */
import { MILLISECOND } from "../../../../../core/runtime/runtime.ts";
import { wait } from "../../../../../core/runtime/wait.ts";
import type { ServiceContext } from "../../../../../core/system.ts";
import { projectOf } from "../../../../../src/project/config.ts";
import type { Registry } from "../../../../../src/registry.ts";
import { defineSystem } from "../../../../../systems/define.ts";
import { effects } from "../../../../../systems/effects/service.ts";
import type { Http } from "../../../../../workloads/http/protocol.ts";
import type { Oracle, Subject } from "../subject.ts";
import { isOk, lastReads } from "./operations.ts";

/** The clients themselves have the effects. Before the load, two leaders have led in turn, and a third goes on leading. */
function effectsSystem(): Registry {
  const rows: string[] = [];
  const send = ({ http }: { http: Http }, body: object): Promise<{ id: number }> => http.post("/send", body);
  const system = defineSystem({
    name: "effects",
    services: { mail: effects() },
    clients: {
      jobs: (context) => ({ submit: (id: string) => send(context, { id }) }),
      outbox: (context) => ({
        write: (id: string) => rows.push(id) && send(context, { id }),
        read: () => rows,
      }),
    },
    async setup(context: ServiceContext & { http: Http }) {
      if (context.plan.workload !== "leader") return;
      for (const term of [1, 2]) await send(context, { term, after: (await send(context, { term })).id });
      const lead = async (): Promise<void> => {
        for (let after: number | undefined; ; await wait(context.runtime, 200 * MILLISECOND))
          after = (await send(context, { term: 3, after })).id;
      };
      // The loop ends with the first request that fails, when the run is over.
      lead().catch(() => undefined);
    },
  });
  return projectOf({ systems: [system] }, "test");
}

function delivery(guarantee: string): Oracle {
  const [least, most] = [guarantee === "at-most-once" ? 0 : 1, guarantee === "at-least-once" ? Infinity : 1];
  return {
    isLegal: (history) =>
      lastReads(history, "final").every(({ output }) => {
        const { effects: ids, rows } = output as { effects: string[]; rows?: string[] };
        const writes = history.client.filter(({ f }) => f !== "final");
        return [...ids, ...writes.map(({ input }) => String(input))].every((id) => {
          const count = ids.filter((each) => each === id).length;
          const outcome = writes.find(({ input }) => input === id)?.type ?? "fail";
          const isCommitted = rows?.includes(id) ?? (outcome === "ok" || count > 0);
          if (outcome === "fail") return count === 0;
          return isCommitted ? least <= count && count <= most : count === 0 && outcome !== "ok";
        });
      }),
    // An earlier read may already show a lasting violation, such as a duplicate.
    mustPass: (history) =>
      new Set(history.byFunction("final").map(({ output }) => JSON.stringify(output))).size === 1,
  };
}

/** A term lasts at least from its first effect until after the effect that it names as `after`. */
const oneLeader: Oracle = {
  isLegal: ({ client }) =>
    client.filter(isOk).every(({ output }) => {
      const terms = output as { first: number; after: number }[];
      return terms.every((a, i) => terms.slice(0, i).every((b) => a.after < b.first || b.after < a.first));
    }),
};

const plan = { faults: [], nodes: 1, rate: 8 };

export const delivered: readonly Subject[] = [
  ...["exactly-once", "at-least-once", "at-most-once"].flatMap((guarantee, i) =>
    ["jobs", "outbox"].map((workload, j) => ({
      workload,
      client: workload,
      options: { guarantee, withinMs: 1_000, stableMs: 0 },
      plan,
      registry: effectsSystem,
      isRare: i !== j,
      oracle: delivery(guarantee),
    })),
  ),
  { workload: "leader", client: "own", plan, registry: effectsSystem, oracle: oneLeader },
];
