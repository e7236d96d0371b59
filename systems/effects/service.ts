/** A stand-in for the outside world: a payment provider, a mail server, a webhook. */
import { z } from "zod";
import { program } from "../../cluster/installation.ts";
import { UsageError } from "../../core/usage-error.ts";
import { EFFECTS_PORT } from "../../workloads/effects/record.ts";
import { defineService, type SharedService } from "../define.ts";

const SERVER = "systems/effects/server";
const IN_CONTAINER = "/opt/faultline/effects.mjs";

const Options = z.object({
  idempotency: z.boolean().default(false).describe("a repeated `Idempotency-Key` has no second effect"),
  latencyMs: z.number().min(0).max(60_000).default(50).describe("time from an effect to its response"),
});

export interface EffectsOptions {
  /**
   * If true, a call with the `Idempotency-Key` header of an earlier one gets the earlier response and has no effect.
   * False by default.
   */
  readonly idempotency?: boolean;
  /** The time from an effect to its response, in which a fault leaves the caller in doubt; 50 by default. */
  readonly latencyMs?: number;
}

/**
 * A mock of an external API. It records every `POST`, `PUT`, `PATCH` and `DELETE` to its `url` as an {@link Effect},
 * and responds with `{ id }`. Its record survives all faults. A workload reads the
 * record with `effects()` of its {@link OperationContext}.
 *
 * @example
 * const services = { payments: effects({ idempotency: true }) };
 */
export function effects(settings: EffectsOptions = {}): SharedService {
  return defineService({
    name: "effects",
    options: Options,
    settings,
    ports: [EFFECTS_PORT],
    url: ({ address, port }) => `http://${address}:${port}`,
    syncsDirectories: true,
    lacks: { disks: "an effects service never loses its record" },
    observesIn: ({ workload, workloadOptions }, name) =>
      workload === "leader" && (workloadOptions.effects || name) === name,
    image: () => ({
      copy: { [IN_CONTAINER]: program(SERVER) },
      entrypoint: [],
      dataDirectory: "/data",
      workdir: "/data",
    }),
    program: ({ backend, listen, options }) => ({
      command: [
        ...(backend === "docker" ? ["node", IN_CONTAINER] : [process.execPath, program(SERVER)]),
        ...[listen, EFFECTS_PORT, options.latencyMs, String(options.idempotency)],
      ],
    }),
    check({ nodes }) {
      if (nodes !== 1)
        throw new UsageError(
          "an effects service has one record, and so one replica; leave its replicas at 1",
        );
    },
  });
}
