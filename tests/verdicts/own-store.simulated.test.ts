/** A replicated store that is defined by little more than a program and a client. */
import { expect, it } from "vitest";
import { History } from "../../core/history/history.ts";
import type { Op } from "../../core/history/op.ts";
import { projectsOf, testCases } from "./testing/cases.ts";
import { MISTAKES } from "./testing/styled.ts";

const open = projectsOf("styled");
const RUN = "run --shrink-budget 0 --system";
const CALM = "--faults none --duration 4s --rate 10 --seed 1";
const VARIANT = `${RUN} bare --duration 4s --rate 10 --faults none --seed 1`;
const REJOIN = "--plan rejoin.yaml --seed 1";
const LEADERLESS = `${RUN} probed --faults kill --target all --fault-interval 4s --duration 10s --rate 10 --seed 1`;
const LOCAL_READS = `${RUN} bare --faults none --seed 1 --duration 4s --rate 30`;
const DECLARE = "{ fail: [503] }";

testCases(open, {
  "followers refuse": { args: `${RUN} bare ${CALM}`, code: 0, prints: [DECLARE] },
  "ready has http": { args: `${RUN} probed ${CALM}`, code: 0, omits: [DECLARE] },
  "followers refuse with 500": {
    edits: [["src/raft.mjs", "status: 503", "status: 500"]],
    args: VARIANT,
    code: 0,
  },
  "the first election is slow": { args: `${RUN} probed --set electionMs=15000 ${CALM}`, code: 0 },
  "leadership moves away and back": { args: `${RUN} probed --plan back-and-forth.yaml`, code: 0 },
  "no write of the load succeeds": {
    edits: MISTAKES["drops-writes"],
    args: VARIANT,
    code: 1,
    anomaly: "liveness: no recovery",
    prints: ["try again"],
  },
  "no node ever serves": {
    edits: MISTAKES["never-forms"],
    args: VARIANT,
    code: 254,
    reason: "the cluster never formed",
    prints: ["It logged nothing"],
  },
  "the nodes are ready, and never elect a leader": {
    edits: MISTAKES["never-forms"],
    args: `${RUN} probed --faults none --seed 1`,
    code: 254,
    reason: "never formed",
    prints: ["n3 logged nothing"],
  },
  "no leader is elected after a restart": {
    edits: MISTAKES["no-election"],
    args: LEADERLESS,
    code: 1,
    anomaly: "liveness: no recovery",
  },
  "one is elected": { args: LEADERLESS, code: 0 },
  "a follower never rejoins": {
    edits: MISTAKES["never-rejoins"],
    args: `${RUN} probed ${REJOIN}`,
    code: 2,
    reason: /while n\d was cut off, but/,
  },
  "it rejoins late": {
    edits: MISTAKES["rejoins-late"],
    args: `${RUN} probed ${REJOIN}`,
    code: 0,
    prints: ["without a minority right after the faults"],
  },
  "followers serve stale reads": {
    edits: MISTAKES["local-reads"],
    args: LOCAL_READS,
    code: 1,
    anomaly: "linearizable: stale read",
  },
  "the store documents them": {
    edits: MISTAKES["local-reads"],
    args: `${LOCAL_READS} --set workloadOptions.consistency=sequential`,
    code: 0,
    prints: ["sequential consistency of each key", "stale reads", "consistency is sequential"],
  },
  "a store in memory is not restarted": {
    args: `${RUN} memory --fault-interval 2s --duration 8s --seed 1`,
    code: 0,
    prints: ["durable: false"],
    omits: ["kill"],
  },
  "nor on request": { args: `${RUN} memory --faults kill`, code: 254, reason: "durable: false" },
});

it.each(["redirect", "forward"])("finds the leader if followers send clients on (%s)", async (followers) => {
  const project = open();
  const { result } = await project.check({
    args: `${RUN} bare --rate 10 --set followers=${followers} --faults kill --target leaders --fault-interval 3s --duration 5s --seed 1`,
    code: 0,
    omits: ["no node ever said"],
  });
  const { directory } = result as { readonly directory: string };
  const run = directory.slice(directory.indexOf("store/"));
  const events = project.readJsonLines<Op>(`${run}/history.jsonl`);
  const kill = events.find(({ f, type }) => f === "start-kill" && type === "ok") as Op;
  const [, leader] = /(n\d) is the leader of term 1\n/.exec(project.readAll(`${run}/members`).join("")) ?? [];
  expect(kill.value).toMatchObject({ nodes: [leader] });
  const served = new History(events).client.filter(({ type }) => type === "ok");
  expect(new Set(served.map(({ askedNode }) => askedNode)).size).toBe(3);
  expect(served.some(({ node, askedNode }) => node !== askedNode)).toBe(followers === "redirect");
});
