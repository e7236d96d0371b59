import { describe, expect, it } from "vitest";
import { ApiError, type KvApi, type KvRequest } from "../../../workloads/etcd/client/api.ts";
import type { Applied, Command } from "../kv/command.ts";
import { ErrLeaseNotFound } from "../kv/errors.ts";
import { encodeProposal } from "../node/proposal.ts";
import type { Entry } from "../raft/message.ts";
import { SiteWatch } from "./coverage.ts";
import { GroundTruth } from "./ground-truth.ts";

const PUT: KvRequest = { kind: "put", key: "k", value: "v" };
const DONE: Applied = { response: { kind: "put" }, revision: 2, events: [] };
const REFUSED: Applied = { ...DONE, response: ErrLeaseNotFound };

function entry(index: number, data: Uint8Array = new Uint8Array(0)): Entry {
  return { index, term: 1, kind: "normal", data };
}

/** One client, and a member that proposes what it is sent. */
class Scene {
  readonly reached: string[] = [];
  readonly sites = new SiteWatch(
    { onEvent() {}, reach: (site) => this.reached.push(site), isCut: () => false },
    1,
  );
  readonly truth = new GroundTruth(this.sites, () => this.#entries * 1e9);
  #proposals = 0;
  #entries = 0;

  /** Sends a request that the node answers so; returns what reached the node. */
  async send(answer: "ok" | "fail" | "info", request: KvRequest = PUT): Promise<Command> {
    let arrived: KvRequest = request;
    const api: KvApi = {
      async request(sent) {
        arrived = sent;
        if (answer !== "ok") throw new ApiError("UNAVAILABLE", "no luck", answer === "fail");
        return { header: { revision: 2 } } as never;
      },
      watch: () => ({ requestProgress() {}, cancel() {} }),
      close() {},
    };
    await this.truth
      .overhear(api, "n1", 4)
      .request(request)
      .catch(() => {});
    return arrived as Command;
  }

  propose(command: Command): Uint8Array {
    const data = encodeProposal(1, 1, ++this.#proposals, new Uint8Array(0));
    this.truth.proposed(command, data);
    return data;
  }

  apply(data: Uint8Array, applied = DONE, index = ++this.#entries, command = PUT as Command): void {
    this.truth.commandApplied(entry(index, data), command, applied);
  }

  get found(): readonly string[] | undefined {
    return this.truth.verdict()?.anomalies.map(({ name }) => name);
  }
}

describe("ground truth", () => {
  it("names the writes that it has skipped", async () => {
    const scene = new Scene();
    await scene.send("info");
    expect(scene.truth.verdict().notCompared).toBeUndefined();
    await scene.send("ok", { kind: "lease-grant", ttl: 5 });
    await scene.send("ok", { kind: "lock", name: "l", lease: "1" });
    expect(scene.truth.verdict().notCompared.map(({ what }) => what)).toEqual([
      expect.stringContaining("leases"),
      expect.stringContaining("locks"),
    ]);
  });

  it.each([
    ["ok", "applied", []],
    ["ok", "refused", ["acknowledged, not carried out as sent"]],
    ["ok", "lost", ["acknowledged, not carried out as sent"]],
    ["fail", "applied", ["failed yet applied"]],
    ["fail", "refused", []],
    ["fail", "lost", []],
    ["info", "applied", []],
    ["info", "refused", []],
    ["info", "lost", []],
  ] as const)("of a write that is %s and %s", async (answer, fate, anomalies) => {
    const scene = new Scene();
    const data = scene.propose(await scene.send(answer));
    if (fate !== "lost") scene.apply(data, fate === "refused" ? REFUSED : DONE);
    expect(scene.found).toEqual(anomalies);
  });

  it("is checked by every entry once, however many members apply it", async () => {
    const scene = new Scene();
    const data = scene.propose(await scene.send("ok"));
    scene.apply(data, DONE, 1);
    scene.apply(data, DONE, 1);
    expect(scene.found).toEqual([]);
  });

  it("objects to a write that took effect in two entries, proposed once or twice", async () => {
    const scene = new Scene();
    const data = scene.propose(await scene.send("ok"));
    scene.apply(data);
    scene.apply(data);
    const command = await scene.send("ok");
    scene.apply(scene.propose(command));
    scene.apply(scene.propose(command));
    expect(scene.found).toEqual(["applied twice", "applied twice"]);
  });

  it("reports each entry that is applied, and who had requested it", async () => {
    const scene = new Scene();
    const told: unknown[] = [];
    scene.truth.onCarriedOut(({ node, kind, detail }) => told.push({ node, kind, ...detail }));
    const data = scene.propose(await scene.send("ok"));
    scene.apply(data, DONE, 1);
    scene.truth.applied("n1", entry(1, data), 7);
    scene.apply(data, REFUSED, 2);
    scene.truth.applied("n1", entry(2, data), 7);
    scene.truth.applied("n1", entry(3), 7);
    const event = { node: "n1", kind: "carried-out", term: 1 };
    const write = { ...event, revision: 2, process: 4, asked: 0, of: "n1" };
    expect(told).toEqual([
      { ...write, index: 1, did: "put", key: "k" },
      { ...write, index: 2, did: "put", refused: ErrLeaseNotFound.message },
      { ...event, index: 3, did: "nothing" },
    ]);
  });

  it("tells apart two requests made of one object", async () => {
    const scene = new Scene();
    for (let i = 0; i < 2; i++) scene.apply(scene.propose(await scene.send("ok")));
    expect(scene.found).toEqual([]);
  });

  it("does not take another command with the same number for the write", async () => {
    const scene = new Scene();
    const data = scene.propose(await scene.send("ok"));
    scene.apply(data);
    scene.apply(Uint8Array.of(...data, 1));
    expect(scene.found).toEqual([]);
    scene.apply(data);
    expect(scene.found).toEqual(["applied twice"]);
  });

  it("says if another entry made the revision of which the client was told", async () => {
    const scene = new Scene();
    const data = scene.propose(await scene.send("ok"));
    const event = { type: "put" } as unknown as Applied["events"][number];
    const other = { ...PUT, value: "w" } as Command;
    scene.apply(Uint8Array.of(...data, 1), { ...DONE, events: [event] }, 1, other);
    expect(scene.truth.verdict()?.anomalies[0]?.facts).toMatchObject({
      process: 4,
      index: 1,
      fields: ["value"],
    });
  });

  it("does not check once two members hold different data after the same entry", async () => {
    const scene = new Scene();
    await scene.send("ok");
    scene.truth.applied("n1", entry(1), 7);
    scene.truth.applied("n2", entry(1), 7);
    expect(scene.truth.verdict()?.validity).toBe("invalid");
    scene.truth.applied("n1", entry(2), 8);
    scene.truth.applied("n2", entry(2), 9);
    expect(scene.truth.verdict()).toMatchObject({
      validity: "unknown",
      anomalies: [],
      evidence: { index: 2, nodes: ["n2", "n1"] },
    });
  });

  it("does not check reads, and nothing without a write", async () => {
    const scene = new Scene();
    const read: KvRequest = { kind: "range", key: "k" };
    await scene.send("ok", read);
    await scene.send("ok", { kind: "txn", compare: [], success: [read], failure: [] });
    expect(scene.found).toBeUndefined();
  });

  it("reaches a site when a write whose client does not know took effect", async () => {
    const scene = new Scene();
    await scene.send("info");
    scene.truth.verdict();
    expect(scene.reached).toEqual([]);
    scene.apply(scene.propose(await scene.send("info")));
    scene.truth.verdict();
    expect(scene.reached).toEqual(["timed-out-yet-applied"]);
  });
});
