/** A short lease is renewed once and left alone: its key must stay for the whole TTL, and then go. */
import { setTimeout } from "node:timers/promises";
import { type Node, statusOf } from "../cluster/survey.ts";
import { duration } from "../figures.ts";
import { NotChecked } from "../finding.ts";
import type { Exercise, Exercised } from "./exercise.ts";

const TTL_SECONDS = 2;
/** Members lengthen leases to suit their election timeout. */
const LONGEST_SECONDS = 20;
const POLL_MS = 100;
/** Clocks of two machines do not run at quite the same rate. */
const CLOCK_RATE = 0.98;
const ATTEMPTS = 3;

export const exerciseLeases: Exercise = async (nodes, scratch) => {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const exercised = await followLease(nodes, scratch);
    if (exercised !== undefined) return exercised;
  }
  throw new NotChecked("leases expired before they could be renewed", "run it again on a less busy machine");
};

/** Undefined if this client was too slow to renew it. */
async function followLease(...[nodes, scratch]: Parameters<Exercise>): Promise<Exercised | undefined> {
  const { connection, status } = nodes[0];
  const key = scratch.key("lease");
  let renewing = performance.now();
  const { id, ttl: seconds } = await scratch.grant(connection, TTL_SECONDS);
  if (seconds > LONGEST_SECONDS)
    throw new NotChecked(`the shortest lease lasts ${seconds} s`, "lower --election-timeout on the members");
  const ttl = seconds * 1000;
  const result = (validity: Exercised["validity"], summary: string) => ({ validity, summary, errors: [] });
  /** Each time is taken on the side that favours the cluster. */
  const gone = (): Exercised => {
    const lasted = performance.now() - renewing;
    const figure = `a lease of ${duration(ttl)} expired ${duration(lasted)} after its last renewal`;
    return result(lasted < CLOCK_RATE * ttl ? "invalid" : "valid", figure);
  };
  const goneUnrenewed = () => (gone().validity === "invalid" ? gone() : undefined);

  try {
    await connection.request({ kind: "put", key, value: "", lease: id });
  } catch (error) {
    if ((error as Error).message.includes("lease not found")) return goneUnrenewed();
    throw error;
  }
  await setTimeout(ttl / 3);
  const sent = performance.now();
  if ((await (nodes.at(-1) as Node).connection.keepAlive(id)) <= 0) return goneUnrenewed();
  renewing = sent;
  const deadline = performance.now() + ttl + connection.access.commandTimeout;
  for (let turn = 0; ; turn++) {
    const asked = performance.now();
    const { kvs } = await (nodes[turn % nodes.length] as Node).connection.request({ kind: "range", key });
    if (kvs.length === 0) return gone();
    if (asked > deadline) break;
    await setTimeout(POLL_MS);
  }
  if ((await statusOf(connection)).term !== status.term)
    throw new NotChecked("an election extended the lease", "run it again");
  const lasted = duration(performance.now() - renewing);
  return result(
    "invalid",
    `the key of a lease of ${duration(ttl)} is still there ${lasted} after its last renewal`,
  );
}
