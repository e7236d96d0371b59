/** The `etcd3` package against the stand-in for etcd, in virtual time. */
import { once } from "node:events";
import { Etcd3 } from "etcd3";
import { expect, it } from "vitest";
import { etcd } from "../../etcd/service.ts";
import { simulate } from "../../testing/simulate.ts";

it("serves puts, transactions, watches, leases, locks and elections, and keeps its data through a kill", async () => {
  const { value, nodeEnds } = await simulate(etcd({ replicas: 3 }), async ({ url, sleep, restart }) => {
    const client = new Etcd3({ hosts: url });
    const watched = [];
    const watcher = await client.watch().prefix("key").create();
    watcher.on("put", ({ value }) => watched.push(String(value))).on("delete", () => watched.push("deleted"));

    await client.put("key").value("a");
    const swap = async (from, to) =>
      (await client.if("key", "Value", "==", from).then(client.put("key").value(to)).commit()).succeeded;
    const swaps = [await swap("a", "b"), await swap("a", "c")];

    const kept = client.lease(2);
    await kept.put("kept").value("alive");
    await client.lease(2, { autoKeepAlive: false }).put("key/leased").value("d");
    await sleep(5_000);
    const leased = [await client.get("kept").string(), await client.get("key/leased").string()];
    await kept.revoke();

    const lock = await client.lock("lock").acquire();
    const take = () =>
      client
        .lock("lock")
        .do(() => "taken")
        .catch((error) => error.constructor.name);
    const locks = [await take(), await lock.release().then(take)];

    const election = client.election("leader");
    const first = await election.campaign("first").wait();
    const second = election.campaign("second");
    await sleep(1_000);
    const leaders = [await election.leader()];
    await Promise.all([first.resign(), once(second, "elected")]);
    leaders.push(await election.leader());
    await second.resign();

    await restart("kill");
    await sleep(10_000);
    await swap("b", "e");
    await sleep(1_000);
    await watcher.cancel();
    client.close();
    return { swaps, leased, locks, leaders, watched };
  });
  expect(value).toEqual({
    swaps: [true, false],
    leased: ["alive", null],
    locks: ["EtcdLockFailedError", "taken"],
    leaders: ["first", "second"],
    watched: ["a", "b", "d", "deleted", "e"],
  });
  expect(nodeEnds.filter(({ kind }) => kind === "crash")).toEqual([]);
});

it.each([[[]], [["db"]]])(
  "lets a watch from the past wait for a loop of 100 ms, with the real programs %j",
  async (linuxPrograms) => {
    const script = async ({ url, sleep, elapsed }) => {
      const client = new Etcd3({ hosts: url });
      const { header } = await client.put("key").value("a");
      const delays = [];
      for (let i = 0; i < 10; i++) {
        const watcher = await client.watch().key("key").startRevision(header.revision).create();
        const confirmed = elapsed();
        await once(watcher, "put");
        delays.push(elapsed() - confirmed);
        await watcher.cancel();
        await sleep(10 * i);
      }
      client.close();
      return delays;
    };
    // The first watch meets the loop anywhere, and each other one 10 ms later in its period than the last.
    const [, ...delays] = (await simulate(etcd(), script, { linuxPrograms })).value;
    for (const [i, delay] of delays.entries()) expect(Math.abs(delay - (90 - 10 * i))).toBeLessThan(5);
  },
);

it("passes etcd's flags on, and fails by the name of one that it lacks", async () => {
  await expect(simulate(etcd({ flags: ["--enable-pprof"] }), async () => {})).rejects.toThrow(
    "--enable-pprof",
  );
});
