/**
 * The functions of a gRPC store that worked, and then failed until the end of the load. A fault or the requests themselves
 * may explain that, so it convicts nobody. The scope names such a function, unless its last request works after the heal.
 */
import { groupBy } from "../../history/group.ts";
import type { History, Operation } from "../../history/history.ts";
import { probedIn } from "../../history/probed.ts";
import type { Omission } from "../../scope.ts";
import { calmPeriods, periodAt } from "../../timeline/periods.ts";
import { hasResult, isUnasked } from "../../timeline/requests.ts";
import type { EndingScene } from "../ending.ts";
import { IN_A_ROW, RECENT } from "./stopped-functions.ts";

const STATUS = /^(?:[A-Z_]{7,}: |no answer in time$)/;

/** The last failed request of each such function. */
export function failingIn(history: History): Operation[] {
  if (!history.columns.errors.some((error) => STATUS.test(error))) return [];
  const healed = history.nemesis.findLast(({ f }) => f === "heal-all")?.index ?? Infinity;
  const calm = calmPeriods(history);
  const hasFailed = (each: Operation): boolean =>
    each.type !== "ok" && STATUS.test(each.error ?? "") && !isUnasked(each.error ?? "") && !hasResult(each);
  const load = history.client.filter(({ invokeIndex }) => invokeIndex < healed);
  const servedUntil = new Map(
    load.flatMap((each) => (each.type === "ok" ? [[each.askedNode, each.invokeTime]] : [])),
  );
  const isOfServingNode = ({ askedNode, invokeTime, completeTime }: Operation): boolean =>
    invokeTime <= (servedUntil.get(askedNode) ?? -1) ||
    completeTime <= (periodAt(calm, invokeTime)?.until ?? -1);
  return [...groupBy(history.client, ({ f }) => f).values()].flatMap((requests) => {
    const lastSuccess = requests.findLastIndex(({ type }) => type === "ok");
    if (lastSuccess < 0) return [];
    const since = requests.slice(lastSuccess).filter(hasFailed);
    if (since.length >= IN_A_ROW) return since.findLast(isOfServingNode) ?? since.slice(-1);
    // The transactions that only read may still work.
    const recent = requests
      .filter((each) => each.invokeIndex < healed && isOfServingNode(each))
      .slice(-RECENT);
    const failed = recent.filter(hasFailed);
    return failed.length >= RECENT / 2 ? failed.slice(-1) : [];
  });
}

/** Sends each request again, and resolves to the functions that some node has served. */
export async function servedAgain(requests: readonly Operation[], scene: EndingScene): Promise<string[]> {
  const served: string[] = [];
  for (const { f, key, input } of requests)
    for (const node of scene.nodes) {
      if (served.includes(f) || scene.isOver()) break;
      const outcome = await scene.invoke(node, { f, value: input, ...(key !== undefined && { key }) });
      if (hasResult(outcome)) served.push(f);
    }
  return served;
}

export function untestedRecoveries(history: History): Omission[] {
  const { servedAgain: served = [] } = probedIn(history) ?? {};
  return failingIn(history)
    .filter(({ f }) => !served.includes(f))
    .map(({ f, error = "" }) => ({
      what: `whether ${f} still works`,
      why: "it had succeeded, but then kept failing until the end",
      detail: error.split("\n", 1)[0] as string,
    }));
}
