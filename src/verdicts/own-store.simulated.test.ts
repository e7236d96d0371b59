/** A replicated store that is defined by little more than a program and a client. */
import { expect, it } from "vitest";
import type { Op } from "../../core/history/op.ts";
import { projectsOf, testCases } from "./testing/cases.ts";

const open = projectsOf("own-store");
const RUN = "run --shrink-budget 0 --system";
const CALM = "--faults none --duration 4s --rate 10 --seed 1";
const VARIANT = `${RUN} ./variant.mjs --faults none --seed 1`;
const CUT_OFF = `${RUN} fourth --set electionMs=3000 --plan cut-off.yaml`;
const REJOIN = "--plan rejoin.yaml --set availability.minority=8s";
const LEADERLESS = `${RUN} fourth --faults kill --target all --fault-interval 4s --duration 10s --rate 10 --seed 1`;
const LOCAL_READS = `${VARIANT} --set reads=local --rate 30`;
const DECLARE = "{ fail: [503] }";

testCases(open, {
  "followers refuse": { args: `${RUN} first ${CALM}`, code: 0, prints: [DECLARE] },
  "ready has http": { args: `${RUN} second ${CALM}`, code: 0, omits: [DECLARE] },
  "a refusal is not declared": { args: `${RUN} third ${CALM}`, code: 0, prints: [DECLARE] },
  "followers refuse with 500": { args: `${VARIANT} --set followers=500`, code: 0 },
  "the first election is slow": { args: `${RUN} fourth --set electionMs=15000 ${CALM}`, code: 0 },
  "leadership moves away and back": { args: `${RUN} fourth --plan back-and-forth.yaml`, code: 0 },
  "no write of the load succeeds": {
    args: `${VARIANT} --duration 2s --set mistake=drops-writes`,
    code: 2,
    reason: /load: none of its \d+ writes succeeded/,
  },
  "no node ever serves": {
    args: `${VARIANT} --set peerPort=1`,
    code: 254,
    reason: "the cluster never formed",
    prints: ["It logged nothing"],
  },
  "the nodes are ready, and never elect a leader": {
    args: `${RUN} ./probed.mjs --faults none --seed 1 --set peerPort=1`,
    code: 254,
    reason: "never formed",
    prints: ["n3 logged nothing"],
  },
  "a former leader serves reads": {
    args: `${CUT_OFF} --set mistake=leader-reads`,
    code: 1,
    anomaly: "linearizable: stale read",
  },
  "a former leader refuses them": { args: CUT_OFF, code: 0 },
  "no leader is elected after a restart": {
    args: `${LEADERLESS} --set mistake=no-election`,
    code: 1,
    anomaly: "liveness: no recovery",
  },
  "one is elected": { args: LEADERLESS, code: 0 },
  "a follower never rejoins": {
    args: `${RUN} fourth ${REJOIN} --set mistake=never-rejoins`,
    code: 2,
    reason: /while n[12] was cut off, but/,
  },
  "it never rejoins, and the system promises a majority": {
    args: `${RUN} ./majority.mjs ${REJOIN} --set mistake=never-rejoins`,
    code: 1,
    anomaly: "minority: no failover",
  },
  "it rejoins": { args: `${RUN} ./majority.mjs ${REJOIN}`, code: 0, prints: ["minority"] },
  "it rejoins late": {
    args: `${RUN} ./majority.mjs ${REJOIN} --set mistake=rejoins-late`,
    code: 0,
    prints: ["without a minority right after the faults"],
  },
  "followers serve stale reads": { args: LOCAL_READS, code: 1, anomaly: "linearizable: stale read" },
  "the store documents them": {
    args: `${LOCAL_READS} --set workloadOptions.consistency=sequential`,
    code: 0,
    prints: ["sequential-reads", "stale reads", "consistency is sequential"],
  },
  "a store in memory is not restarted": {
    args: `${RUN} ./memory.mjs --fault-interval 2s --duration 8s --seed 1`,
    code: 0,
    prints: ["durable: false"],
    omits: ["kill"],
  },
  "nor on request": { args: `${RUN} ./memory.mjs --faults kill`, code: 254, reason: "durable: false" },
});

it.each(["307", "forward"])("finds the leader if followers send clients on (%s)", async (followers) => {
  const project = open();
  const { result } = await project.check({
    args: `${RUN} ./variant.mjs --set followers=${followers} --faults kill --target leaders --fault-interval 3s --duration 5s --seed 1`,
    code: 0,
    omits: ["no node ever said"],
  });
  const { directory } = result as { readonly directory: string };
  const run = directory.slice(directory.indexOf("store/"));
  const events = project.readJsonLines<Op>(`${run}/history.jsonl`);
  const kill = events.find(({ f, type }) => f === "start-kill" && type === "ok") as Op;
  const [, leader] = /(n\d) is the leader of term 1\n/.exec(project.readAll(`${run}/members`).join("")) ?? [];
  expect(kill.value).toMatchObject({ nodes: [leader] });
  const servers = events.flatMap(({ type, node, index }) =>
    type === "ok" && node && index < kill.index ? node : [],
  );
  expect(new Set(servers)).toEqual(new Set(followers === "307" ? [leader] : ["n1", "n2", "n3"]));
});
