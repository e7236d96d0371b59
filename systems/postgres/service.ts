/** PostgreSQL as a service of a system. */
import { UsageError } from "../../core/plan.ts";
import { defineService, type SharedService } from "../define.ts";
import { type ServiceOptions, serviceOf } from "../service.ts";
import type { PostgresOptions } from "./options.ts";
import { DATABASE, USER } from "./server.ts";
import { acceptsSessions, migrated } from "./setup.ts";
import { postgres as system } from "./system.ts";

type Options = Pick<PostgresOptions, "schema" | "migrations" | "migrate" | "migrateInputs" | "bin" | "image">;

/**
 * A PostgreSQL server. Its `url` is a connection string.
 *
 * @example
 * services: { db: postgres({ schema: "create table accounts (id int primary key, balance int)" }) }
 */
export function postgres(options: ServiceOptions<Options> = {}): SharedService {
  const { leads: _, ...service } = serviceOf<PostgresOptions>(system, options);
  return defineService({
    ...service,
    url: ({ address, port }) => `postgres://${USER}@${address}:${port}/${DATABASE}`,
    setup: migrated,
    ready: acceptsSessions,
    check({ nodes }) {
      if (nodes > 1) throw new UsageError("postgres() is one server, with one URL; leave out its replicas");
    },
  });
}
