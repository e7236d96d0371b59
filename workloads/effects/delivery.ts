/** Jobs and outboxes: each write has an id, and must lead to as many effects that name it as its guarantee says. */
import { z } from "zod";
import {
  type Delivered,
  deliveryChecker,
  GUARANTEES,
  type Guarantee,
  problemsOf,
  unproven,
} from "../../checkers/effects/delivery.ts";
import { FINAL, FINAL_TIMEOUT, seconds } from "../../checkers/properties/settling.ts";
import type { Json, Nanos, Outcome } from "../../core/history/op.ts";
import { inert } from "../../core/plan/inert.ts";
import type { Omission } from "../../core/scope.ts";
import type { WorkloadFactory } from "../../core/workload.ts";
import { type Expected, returned } from "../client-errors.ts";
import { completed } from "../client-workload.ts";
import type { BaseClient, JobsClient, OutboxClient } from "../clients.ts";
import type { SystemConnection } from "../connection.ts";
import { argumentSource } from "../defined/arguments.ts";
import { AttemptLog } from "../defined/attempt-log.ts";
import { load, probesOf } from "../defined/load.ts";
import { Wait } from "../defined/parse.ts";
import { polling } from "../defined/polling.ts";
import { PLAIN_READ } from "../functions.ts";
import { boundOf, FAILOVER_ROUND_TRIPS, parseOptions } from "../options.ts";
import { BATCH_ITEMS, deliveredIds } from "./batches.ts";
import { onlyMentioned } from "./mentions.ts";
import { effectsUrl } from "./record.ts";
import { selectedEffects, selectionOptions } from "./selection.ts";

interface Delivery<Client> {
  readonly name: string;
  readonly summary: string;
  /** The function that writes, and what its ids start with. */
  readonly f: string;
  readonly prefix: string;
  readonly guarantee: Guarantee;
  write(client: Client, id: string): unknown;
  rows?(client: Client): Promise<readonly string[]>;
}

const strings: Expected<readonly string[]> = {
  description: "an array of strings",
  matches: (value) => Array.isArray(value) && value.every((id) => typeof id === "string"),
};

export const jobs = deliveryWorkload<JobsClient>({
  name: "jobs",
  summary: "submits jobs: each has its effect exactly once, at least once or at most once",
  f: "submit",
  prefix: "job",
  guarantee: "exactly-once",
  write: (client, id) => client.submit(id),
});

export const outbox = deliveryWorkload<OutboxClient>({
  name: "outbox",
  summary: "writes rows with a message each: a message is sent if and only if its row is committed",
  f: "write",
  prefix: "row",
  guarantee: "at-least-once",
  write: (client, id) => client.write(id),
  rows: async (client) => [...returned("read", await client.read(), strings)],
});

function lateEffects(guarantee: Guarantee, stable: Nanos): Omission {
  const wrong = guarantee === "at-least-once" ? "wrong effects" : "wrong effects and duplicates";
  return {
    what: `${wrong} that come more than ${seconds(stable)} after the last effect`,
    why: "the run stops waiting then",
    remedy: "Raise workloadOptions.stableMs.",
  };
}

function deliveryWorkload<Client extends BaseClient>(
  delivery: Delivery<Client>,
): WorkloadFactory<SystemConnection<Client>> {
  const { name, summary, f, prefix } = delivery;
  const Options = z.strictObject({
    guarantee: z.enum(GUARANTEES).default(delivery.guarantee).describe("the delivery guarantee to check"),
    retries: z
      .int()
      .min(0)
      .default(0)
      .describe("how often a write of unknown outcome is sent again with the same id"),
    // Queues commonly take up to a minute to notice that a worker has died.
    withinMs: Wait.default(120_000).describe(
      "after healing, the time without a new effect until a missing one counts as lost",
    ),
    stableMs: Wait.default(60_000).describe(
      "how long to wait for a wrong effect when none is missing; lower it on real backends",
    ),
    batchItems: inert(z.enum(BATCH_ITEMS))
      .optional()
      .describe(
        "whether items of a list that have one id and differ otherwise are `messages`, or `parts` of one",
      ),
    ...selectionOptions,
  });
  const args = argumentSource(name, (_: unknown, serial: number) => `${prefix}-${serial}`);
  const ids = new RegExp(`${prefix}-\\d+`, "g");
  return {
    name,
    summary,
    client: name,
    create(run) {
      const options = parseOptions(name, Options, run.options);
      const { guarantee, retries } = options;
      const within = boundOf(run, options, "withinMs", FAILOVER_ROUND_TRIPS);
      const stable = boundOf(run, options, "stableMs", 0);
      const log = new AttemptLog();
      const problems = (state: Json) => problemsOf(log.attempts, state as Delivered, guarantee);
      const read = async (connection: SystemConnection<Client>, client: Client): Promise<Delivered> => {
        const recorded = await selectedEffects(connection.context, options);
        const effects = recorded.flatMap((effect) =>
          deliveredIds(effect, ids, options.batchItems ?? "parts"),
        );
        const unclear = recorded
          .map((effect) => deliveredIds(effect, ids, options.batchItems ?? "messages"))
          .flatMap((all) => all.filter((id, i) => all.indexOf(id) < i))
          .find((id) => effects.indexOf(id) === effects.lastIndexOf(id));
        const mentioned = onlyMentioned(recorded, ids);
        return {
          effects,
          ...(mentioned.length > 0 && { mentioned }),
          ...(unclear && { unclear }),
          ...(delivery.rows && { rows: await delivery.rows(client) }),
        };
      };
      return {
        name,
        functions: () => ({
          [f]: {
            argument: z.string().regex(new RegExp(`^${ids.source}$`), `expected ${prefix}- and a number`),
            draw: (serial, random) => args.draw(random, serial),
          },
          [FINAL]: PLAIN_READ,
        }),
        generator: load([{ f, args, weight: 1, retries }]),
        probes: () => probesOf([{ f, args, weight: 1, writes: true, invariants: [] }], within),
        isResumable: true,
        settlesWithin: within + stable,
        ...(!("withinMs" in run.options) && { redeliversAfter: within }),
        operations: () => [
          { f, isRead: false, retries, needs: [], draw: (serial, random) => args.draw(random, serial) },
        ],
        timeouts: { [FINAL]: FINAL_TIMEOUT },
        final: polling({
          nodes: delivery.rows === undefined ? 1 : run.nodes.length,
          within,
          stable,
          holds: (state) =>
            problems(state).length === 0 &&
            unproven(log.attempts, state as Delivered, guarantee) === undefined,
          isHopeless: (state) => problems(state).some(({ isPermanent }) => isPermanent),
        }),
        checkers: [deliveryChecker(name, guarantee, within)],
        omissions: () => ({ notCompared: [lateEffects(guarantee, stable)] }),
        async setup(connection) {
          log.clear();
          effectsUrl(connection.context.services, options.effects || undefined);
          await connection.setUp((client) => client.setup?.());
        },
        open: (connection) => ({
          invoke: {
            [f]: (id) =>
              log.record(
                f,
                id,
                connection.write((client) => completed(delivery.write(client, String(id)))),
              ),
            [FINAL]: (): Promise<Outcome> =>
              connection.read((client) => read(connection, client), FINAL_TIMEOUT),
          },
          close: () => connection.close(),
        }),
      };
    },
  };
}
