/** PostgreSQL as a service of a system. */
import { UsageError } from "../../core/usage-error.ts";
import { defineService, type SharedService } from "../define.ts";
import { type ServiceOptions, serviceOf } from "../service.ts";
import { ServerOptions } from "./options.ts";
import { DATABASE, USER } from "./server.ts";
import { acceptsSessions, migrated } from "./setup.ts";
import { postgres as system } from "./system.ts";

/**
 * A PostgreSQL server. Its `url` is a connection string.
 *
 * @example
 * const services = { db: postgres({ schema: "create table accounts (id int primary key, balance int)" }) };
 */
export function postgres(options: ServiceOptions<ServerOptions> = {}): SharedService {
  const { leads: _, failoverMs: __, ...service } = serviceOf<ServerOptions>(system, options);
  return defineService({
    ...service,
    options: ServerOptions,
    url: ({ address, port }) => `postgres://${USER}@${address}:${port}/${DATABASE}`,
    setup: migrated,
    ready: acceptsSessions,
    check({ nodes }) {
      if (nodes > 1) throw new UsageError("postgres() is one server, with one URL; leave out its replicas");
    },
  });
}
