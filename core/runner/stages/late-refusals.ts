/**
 * The probes of a workload that declares none. A system may pass its readiness probe and the final reads, and still refuse
 * every write, as a store does that is full. So the requests that it refused at the end of the load are sent again, and so
 * are those of a function that has stopped working (stopped-functions.ts).
 */
import type { Fault } from "../../fault.ts";
import { faultSpans } from "../../history/fault-spans.ts";
import { groupBy } from "../../history/group.ts";
import type { History, Operation } from "../../history/history.ts";
import type { Probed, Unserved } from "../../history/probed.ts";
import { MILLISECOND, SECOND } from "../../runtime/runtime.ts";
import { wait } from "../../runtime/wait.ts";
import { destructiveAmong, plannedCauseOf } from "../../timeline/planned.ts";
import { isUnasked } from "../../timeline/requests.ts";
import { isPlain, lacksSpace, symptomOf } from "../../timeline/symptoms.ts";
import { patternOf } from "../../timeline/tracks.ts";
import type { EndingScene } from "../ending.ts";
import { IN_A_ROW, type Suspect, stoppedIn } from "./stopped-functions.ts";

/** A readiness probe fails with these errors too, so the recovery has shown that they are over. */
const PASSING = /^(?:UNAVAILABLE|CANCELLED)\b/;
/** A new client cannot send the request, since it lacks a session such as a lock. Then only the load shows whether it works. */
const UNASKED = Symbol("unasked");
const PAUSE = { first: 100 * MILLISECOND, longest: 5 * SECOND };

/** At most one request of each kind. */
export function lateRefusalsIn(history: History, faults: readonly Fault[]): Suspect[] {
  const all = [...refusedIn(history).map((request) => ({ request, isProof: true })), ...stoppedIn(history)];
  if (all.length === 0) return [];
  const spans = faultSpans(history);
  const unplanned = all.filter(
    ({ request }) => plannedCauseOf(request.error ?? "", spans, destructiveAmong(faults)) === undefined,
  );
  return [...groupBy(unplanned, ({ request }) => request.f).values()].flatMap((each) => each.slice(0, 1));
}

/** A full store still serves some requests of a kind, such as transactions that only read. */
function refusedIn(history: History): Operation[] {
  const errors = new Set(
    history.columns.errors.filter(
      (error) => !PASSING.test(error) && symptomOf("fail", error) === "unavailable",
    ),
  );
  if (errors.size === 0) return [];
  return [...groupBy(history.client, ({ f }) => f).values()].flatMap((requests) => {
    const lastSuccess = requests.findLastIndex(({ type }) => type === "ok");
    const since =
      lastSuccess < 0 ? [] : requests.slice(lastSuccess).filter(({ error = "" }) => errors.has(error));
    const refused =
      since.length >= IN_A_ROW ? since.at(-1) : requests.findLast(({ error = "" }) => lacksSpace(error));
    return refused ?? [];
  });
}

/** Sends each request to every node, until some node serves it, no node repeats its refusal, or the bound has passed. */
export async function retryLateRefusals(scene: EndingScene): Promise<Probed> {
  const { history, faults, runtime, bound, nodes } = scene;
  const deadline = runtime.clock.monotonic() + bound;
  let open = lateRefusalsIn(history, faults);
  const pairs = open.length * nodes.length;
  const untried: Unserved[] = [];
  for (let attempts = 1; ; attempts++) {
    const isLate = runtime.clock.monotonic() >= deadline;
    const unserved: Unserved[] = [];
    for (const { request, isProof, inARow = 0 } of open) {
      const { f, error = "", askedNode = "" } = request;
      const found = await refusingNode(request, scene);
      if (found === UNASKED) {
        if (inARow >= IN_A_ROW)
          untried.push({ f, node: askedNode, attempts: inARow, succeeded: 0, error, certain: false });
      } else if (found !== undefined)
        unserved.push({ f, node: found, attempts, succeeded: 0, error, certain: isLate && isProof });
    }
    open = open.filter(({ request }) => unserved.some(({ f }) => f === request.f));
    if (open.length === 0 || isLate || scene.isOver())
      return { bound, pairs, unserved: [...unserved, ...untried] };
    await wait(runtime, Math.min(PAUSE.first * attempts * attempts, PAUSE.longest));
  }
}

/** A node that refuses the request as before, unless another node serves it. */
async function refusingNode(
  { f, key, input, error = "", askedNode }: Operation,
  scene: EndingScene,
): Promise<string | typeof UNASKED | undefined> {
  const refusing: string[] = [];
  for (const node of scene.nodes) {
    const outcome = await scene.invoke(node, { f, value: input, ...(key !== undefined && { key }) });
    if (outcome.type !== "ok" && isUnasked(outcome.error)) return UNASKED;
    if (outcome.type === "ok" || !isPlain(symptomOf(outcome.type, outcome.error) ?? "unclear"))
      return undefined;
    if (patternOf(outcome.error) === patternOf(error)) refusing.push(node);
  }
  return refusing.find((node) => node === askedNode) ?? refusing[0];
}
