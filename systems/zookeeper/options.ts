/** How ZooKeeper is set up, and how its clients use it. */
import { z } from "zod";
import { markOption } from "../../core/plan/option-marks.ts";

export const ZooKeeperOptions = z.object({
  read: markOption(
    {
      givesUp: (read, _, { workload }) =>
        workload === "register" &&
        read !== "quorum" && {
          guarantee: "linearizability",
          risk:
            read === "local"
              ? "a read may return stale data"
              : "a read after a sync may be stale while the leader changes",
        },
    },
    z
      .enum(["quorum", "sync", "local"])
      .default("quorum")
      .describe(
        "what a client of the workload `register` sends before each read: a write (`quorum`), a `sync`, or nothing (`local`); ZooKeeper documents only the first way as linearizable",
      ),
  ),
  sessionTimeoutMs: z
    .number()
    .int()
    .min(100)
    .max(60_000)
    .default(4_000)
    .describe("timeout of every session, and so the lock's lease"),
  tickMs: z.number().int().min(10).max(10_000).default(500).describe("`tickTime`"),
  syncLimit: z
    .number()
    .int()
    .min(1)
    .max(1_000)
    .default(5)
    .describe("ticks of silence until leader and follower disconnect"),
  snapCount: z.number().int().min(2).default(100_000).describe("transactions between snapshots"),
  forceSync: markOption(
    {
      givesUp: (syncs) =>
        !syncs && { guarantee: "durability", risk: "a power failure may lose acknowledged writes" },
    },
    z.boolean().default(true).describe("sync the log before a write is acknowledged"),
  ),
  home: z.string().min(1).optional().describe("an unpacked binary release, in place of Debian's package"),
  image: z
    .string()
    .min(1)
    .default("zookeeper:3.9")
    .describe("in Docker: any image with `zkServer.sh` on its PATH"),
});
export type ZooKeeperOptions = z.infer<typeof ZooKeeperOptions>;
