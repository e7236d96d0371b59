/** Systems of one's own with the built-in clients. Their servers are the cheapest that speak each protocol. */
import * as faultline from "faultline";

const { defineConfig, defineSystem, mariadbClients, postgresClients, redisClients, z } = faultline;
const defaults = { place: "simulated", faults: [], duration: 1, rate: 200, concurrency: 4 };
const options = z.object({ isolation: z.string().default("serializable") });

export default defineConfig({
  systems: [
    defineSystem({
      name: "own-postgres",
      options,
      defaults: { ...defaults, workload: "append" },
      services: { db: faultline.postgres() },
      ...postgresClients(({ isolation }) => ({ user: "faultline", isolation })),
    }),
    defineSystem({
      name: "own-mariadb",
      options,
      defaults: { ...defaults, workload: "append" },
      services: { db: faultline.mariadb() },
      ...mariadbClients(({ isolation }) => ({ database: "faultline", isolation })),
    }),
    defineSystem({
      name: "own-redis",
      defaults,
      services: { db: faultline.redis() },
      ...redisClients(),
    }),
  ],
});
