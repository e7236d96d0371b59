/** PostgreSQL as a service of a system. */
import { replies } from "../../cluster/services/probes.ts";
import { UsageError } from "../../core/plan.ts";
import { defineService, type SharedService } from "../define.ts";
import { type ServiceOptions, serviceOf } from "../service.ts";
import type { PostgresOptions } from "./options.ts";
import { USER } from "./server.ts";
import { postgres as system } from "./system.ts";

const DATABASE = "postgres";

/**
 * A PostgreSQL server. Its `url` is a connection string.
 *
 * @example
 * services: { db: postgres({ schema: "create table accounts (id int primary key, balance int)" }) }
 */
export function postgres(options: ServiceOptions<PostgresOptions> = {}): SharedService {
  const { setup: _, leads: __, ...service } = serviceOf(system, options);
  return defineService({
    ...service,
    url: ({ address, port }) => `postgres://${USER}@${address}:${port}/${DATABASE}`,
    // A server that still recovers accepts the connection, and replies with an error.
    ready: replies(startupMessage(), /^R/),
    check({ nodes }) {
      if (nodes > 1) throw new UsageError("postgres() is one server, with one URL; leave out its replicas");
    },
  });
}

/** What opens a session in version 3.0 of the protocol. */
function startupMessage(): Buffer {
  const message = Buffer.from(`\0\0\0\0\0\x03\0\0user\0${USER}\0database\0${DATABASE}\0\0`, "latin1");
  message.writeInt32BE(message.length);
  return message;
}
