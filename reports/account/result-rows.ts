/** The rows of the operations' results, the wrong one beside what was expected. */
import { FINAL } from "../../checkers/properties/settling.ts";
import type { Facts } from "../../core/checker.ts";
import type { Operation } from "../../core/history/history.ts";
import type { Json } from "../../core/history/op.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import { factsOf } from "../explain/incident.ts";
import { labelOf, linesOf, presenceOf } from "../explain/operations.ts";
import { RANK, type Row } from "../explain/row.ts";
import { clipped } from "../explain/values.ts";
import { counted } from "../html/format.ts";
import type { Focus } from "./focus.ts";

const VALUE_LENGTH = 48;
/** Of a state that breaks a property, since no expected value shows where to look. */
const STATE_LENGTH = 100;
const STEPS_LENGTH = 100;
const MOST_EXPECTED = 2;
/** Of so few operations, each result is needed to follow the wrong one. */
const FEW = 4;

/** If other rows are `leading`, a result matters only if it is part of the proof. */
export function resultRows(focus: Focus, leading: boolean): Row[] {
  const failures = new Set<string>();
  const { culprit, incident } = focus;
  const proof = [incident.window.lastRight, ...(culprit?.f === FINAL ? [] : incident.witness)];
  const readings = new Set(culprit ? [readingOf(culprit)] : []);
  return focus.operations.flatMap((operation): Row[] => {
    const { invokeTime, completeTime, node } = operation;
    const calls = focus.calls.filter((call) => call.operation === operation);
    const { request, replies } = calls.findLast((call) => call.request.from === CLIENTS) ?? {};
    const response = replies?.find(({ arrived }) => arrived === completeTime);
    const isCulprit = operation === focus.culprit;
    const rank = isCulprit
      ? RANK.essential
      : focus.involved.includes(operation) || focus.operations.length <= FEW
        ? RANK.result
        : RANK.read;
    const row = {
      time: request?.arrived ?? invokeTime,
      order: isCulprit || response === undefined ? completeTime : response.sent,
      node,
      invocation: operation.invokeIndex,
      who: focus.nameOf(operation),
      rank,
    };
    // If the service made no call, the line that responded is all that is known.
    const isOwn = operation.type === "ok" && calls.every((call) => call.request.from === CLIENTS);
    const sites = focus.sitesOf(isOwn ? response?.site : undefined);
    if (isCulprit) return [{ ...row, text: wrongResult(operation, focus), sites, role: "wrong" }];
    if (completeTime > focus.until) return [];
    const text = resultOf(operation);
    // A service that is down refuses every operation alike.
    const isRepeated = failures.has(text);
    if (focus.isBroken && operation.type === "fail" && calls.length === 0) failures.add(text);
    const isAlike = isOwn && operation.f === culprit?.f && readings.has(readingOf(operation));
    readings.add(readingOf(operation));
    const isIdle =
      !proof.includes(operation) &&
      (leading || focus.polls.includes(operation) || (isAlike && text !== "succeeds"));
    return [{ ...row, text, sites, rank: isRepeated || isIdle ? RANK.detail : rank }];
  });
}

/** Equal for operations whose rows look alike. */
function readingOf(operation: Operation): string {
  return JSON.stringify([operation.f, operation.input, operation.node, resultOf(operation)]);
}

/** The line at which the failing operation hangs; or without one, the first probe that did. */
export function hangRows({ calls, culprit, isBroken, incident, until, nameOf, sitesOf }: Focus): Row[] {
  const { request } =
    calls.find(
      ({ operation, request: { waitsAt, sent } }) =>
        waitsAt && (culprit ? operation === culprit : isBroken && sent >= incident.from && sent <= until),
    ) ?? {};
  if (request?.waitsAt === undefined) return [];
  const { waitsAt, to, sent, arrived } = request;
  return [
    {
      time: arrived ?? sent,
      order: culprit?.completeTime ?? until,
      rank: RANK.essential,
      node: to,
      exchange: request.decoded?.exchange,
      who: culprit ? nameOf(culprit) : to,
      text: waitsAt.text.replace(/^.*?\bawait /, ""),
      sites: sitesOf(waitsAt),
      outcome: "never returns",
    },
  ];
}

function resultOf({ type, input, output = null, error }: Operation): string {
  if (type !== "ok") return `${type === "fail" ? "fails" : "outcome unknown"}${error ? `: ${error}` : ""}`;
  return output === null || output === input ? "succeeds" : `returns ${value(output)}`;
}

function wrongResult(operation: Operation, { incident, isBroken }: Focus): string {
  const facts = factsOf(incident);
  const { subject } = incident.window;
  const { path, actual, expected } = facts;
  if (actual !== undefined && Array.isArray(expected))
    return operation.type === "ok"
      ? difference(path ? `${path}:` : "returns", actual, expected)
      : `${resultOf(operation)}; expected ${expected[0] === null || path ? "success" : value(expected[0])}`;
  if (operation.type !== "ok") return `${resultOf(operation)}${isBroken ? ", with no fault active" : ""}`;
  if (incident.anomaly.name === "leaderless election") return "sees no new effect of a leader";
  if (facts.otherTerm !== undefined)
    return `sees that term ${facts.term} went on after term ${facts.otherTerm} began`;
  if (operation.f === "txn" && facts.key !== undefined && linesOf(operation, []).length > 0)
    return `commits ${labelOf(operation, facts, undefined, STEPS_LENGTH).call}`;
  const length = facts.property === undefined ? VALUE_LENGTH : STATE_LENGTH;
  const shown = (subject && presenceOf(operation, subject, facts)) ?? value(operation.output ?? null, length);
  const right = expectation(operation, facts);
  return `returns ${shown}${right === undefined ? "" : `; expected ${right}`}`;
}

/** Long lists begin alike, so they are compared by an item that only one of them has. */
function difference(lead: string, actual: Json, expected: readonly Json[]): string {
  const [nearest] = expected;
  if (
    Array.isArray(actual) &&
    Array.isArray(nearest) &&
    [actual, nearest].some((list) => value(list).endsWith("…"))
  ) {
    const [extra, missing] = [surplus(actual, nearest), surplus(nearest, actual)];
    const notes = [extra && `extra: ${extra}`, missing && `missing: ${missing}`].filter(Boolean);
    return `${lead} ${counted(actual.length, "item")}; expected ${nearest.length} (${notes.join("; ") || "in another order"})`;
  }
  return `${lead} ${value(actual)}; expected ${expected
    .slice(0, MOST_EXPECTED)
    .map((each) => value(each))
    .join(" or ")}`;
}

function surplus(items: readonly Json[], others: readonly Json[]): string | undefined {
  const left = others.map((item) => JSON.stringify(item));
  for (const item of items) {
    const at = left.indexOf(JSON.stringify(item));
    if (at < 0) return value(item);
    left.splice(at, 1);
  }
  return undefined;
}

/** From the facts that checkers have in common. */
function expectation(
  { output }: Operation,
  { least, most, expected, newerValue = expected, property }: Facts,
): string | undefined {
  if (typeof most === "number" && Number(output) > most) return `at most ${most}`;
  if (typeof least === "number" && Number(output) < least) return `at least ${least}`;
  if (newerValue !== undefined) return value(newerValue);
  return typeof property === "string" ? `${property} to hold` : undefined;
}

function value(json: Json, length = VALUE_LENGTH): string {
  return clipped(JSON.stringify(json), length);
}
