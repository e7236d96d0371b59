/** How ZooKeeper is set up, and how its clients use it. */
import { z } from "zod";
import { int } from "../../core/bounds.ts";

export const ZooKeeperOptions = z.object({
  read: z
    .enum(["quorum", "sync", "local"])
    .default("quorum")
    .describe(
      "what precedes a read of `register`: a write, a `sync`, or nothing; ZooKeeper documents only the first as linearizable",
    ),
  sessionTimeoutMs: int(100, 60_000)
    .default(4_000)
    .describe("timeout of every session, and so the lock's lease"),
  tickMs: int(10, 10_000).default(500).describe("`tickTime`"),
  syncLimit: int(1, 1_000).default(5).describe("ticks of silence until leader and follower disconnect"),
  snapCount: int(2).default(100_000).describe("transactions between snapshots"),
  forceSync: z.boolean().default(true).describe("sync the log before a write is acknowledged"),
  home: z.string().min(1).optional().describe("an unpacked binary release, in place of Debian's package"),
  image: z
    .string()
    .min(1)
    .default("zookeeper:3.9")
    .describe("in Docker: any image with `zkServer.sh` on its PATH"),
});
export type ZooKeeperOptions = z.infer<typeof ZooKeeperOptions>;
