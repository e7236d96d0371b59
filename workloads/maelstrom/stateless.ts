/** The workloads whose requests do not depend on each other: echo and unique-ids. */

import { z } from "zod";
import { echo as echoChecker } from "../../checkers/catalogue/echo.ts";
import { uniqueIds as idsChecker, type UniqueIdsSignature } from "../../checkers/collections/unique-ids.ts";
import { lift } from "../../core/generator/combinators.ts";
import { canonical } from "../../core/history/canonical.ts";
import type { Json } from "../../core/history/op.ts";
import { finalReads } from "../final-reads.ts";
import { inOnePass } from "../read-back.ts";
import { field } from "./client.ts";
import { stringifyExactly } from "./exact-json.ts";
import { ATTEMPTS, type Load, maelstromWorkload } from "./workload.ts";

type EchoSignature = { echo: { in: string; out: Json } };

export const echo = maelstromWorkload(
  { name: "echo", summary: "every response repeats its request's payload" },
  {},
  (): Load<EchoSignature> => ({
    functions: () => ({
      echo: { isRead: true, argument: z.string(), draw: (serial) => `Please echo ${serial}` },
    }),
    generator: lift(({ random }) => ({ f: "echo", value: `Please echo ${random.fork("echo").below(128)}` })),
    checkers: [echoChecker],
    availability: 1,
    handlers: (client) => ({
      echo: (payload) =>
        client.request({ type: "echo", echo: payload }, (reply) => ({ echo: field(reply, "echo") })),
    }),
  }),
);

export const uniqueIds = maelstromWorkload(
  { name: "unique-ids", summary: "generates identifiers of any JSON type: no two are equal" },
  {},
  (): Load<UniqueIdsSignature> => ({
    functions: () => ({ generate: {} }),
    generator: lift(() => ({ f: "generate", value: null })),
    readBack: inOnePass(() => finalReads({ f: "generate", value: null }, ATTEMPTS)),
    checkers: [idsChecker],
    handlers: (client) => ({
      generate: () =>
        client.request({ type: "generate" }, (reply) => {
          const id = field(reply, "id");
          return typeof id === "number" || typeof id === "string" ? id : stringifyExactly(canonical(id));
        }),
    }),
  }),
);
