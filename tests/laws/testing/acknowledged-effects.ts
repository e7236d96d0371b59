/** The toy stores of the workloads that take request ids, each with its own rule of what a read must show. */
import type { Call, Json, Nanos } from "../../../core/history/op.ts";
import type { Applied, Look, Request, Toy } from "./retrying-clients.ts";

/** What the clients know of a request when a read begins. The numbers are indexes of the history. */
interface Known {
  readonly call: Call;
  readonly isAcknowledged: boolean;
  /** The store cannot have applied the request before `from`, or after `until`. */
  readonly from: number;
  readonly until: number;
}

export interface Model extends Toy {
  /** Whether no correct store can be in this state, because an acknowledged effect is missing. */
  lacks(applied: readonly Call[], known: readonly Known[]): boolean;
}

/** With more late acknowledgements than this, the manual lets each of them take effect at any later time. */
const MOST_EXACT = 4;

export function knownAt(
  { invocation: read }: Look,
  requests: readonly Request[],
  remembered: Nanos,
): Known[] {
  const all = requests.map(({ call, attempts }) => {
    const forgotten = (attempts[0]?.invocation.time ?? 0) + remembered;
    const sent = attempts.filter(
      (each) => each.invocation.index < read.index && each.completion?.type !== "fail",
    );
    const [first, ...later] = sent
      .flatMap(({ completion }) => (completion?.type === "ok" ? completion : []))
      .sort((a, b) => a.index - b.index);
    const isInFlight = read.time > forgotten && sent.some(({ completion }) => completion?.type === "info");
    return { call, sent, first, isInFlight, late: later.filter(({ time }) => time > forgotten) };
  });
  const isExact = all.flatMap(({ late }) => late).length <= MOST_EXACT;
  return all.flatMap(({ call, sent: [earliest], first, isInFlight, late }) => {
    if (earliest === undefined) return [];
    const last = isInFlight || (late.length > 0 && !isExact) ? undefined : (late.at(-1) ?? first);
    const isAcknowledged = first !== undefined && first.index < read.index;
    return { call, isAcknowledged, from: earliest.invocation.index, until: last?.index ?? Infinity };
  });
}

export function writesIn(applied: Applied): Call[] {
  return applied.filter((call) => call !== undefined);
}

function acknowledged(known: readonly Known[]): Call[] {
  return known.flatMap(({ call, isAcknowledged }) => (isAcknowledged ? call : []));
}

/** What a register or an element holds after this write. */
function heldAfter(write: Call | undefined): Json {
  return write === undefined || write.f === "delete" ? null : write.value;
}

/** Whether an acknowledged write has replaced every write that could have left this state. */
function isReplaced(applied: readonly Call[], known: readonly Known[]): boolean {
  return [{ call: undefined, until: -1 }, ...known]
    .filter(({ call }) => heldAfter(call) === heldAfter(applied.at(-1)))
    .every(({ until }) => known.some(({ isAcknowledged, from }) => isAcknowledged && from > until));
}

function sumOf(calls: readonly Call[]): number {
  return calls.reduce((sum, { value }) => sum + (Object(value).amount ?? value), 0);
}

const lacksAmount: Model["lacks"] = (applied, known) => sumOf(applied) < sumOf(acknowledged(known));
const lacksCall: Model["lacks"] = (applied, known) =>
  acknowledged(known).some((call) => !applied.includes(call));
const messageOf = ({ value }: Call): Json => Object(value)[0][2];

const READ: Call = { f: "read", value: null };
const POLL: Call = { f: "poll", value: [["poll"]] };
const ELEMENTS = [0, 1, 2];

export const MODELS: { readonly [workload: string]: Model } = {
  register: {
    write: (value, pick) => ({
      key: "r0",
      ...(pick < 9 ? { f: "write", value } : { f: "delete", value: null }),
    }),
    read: (applied) => [[{ ...READ, key: "r0" }, heldAfter(writesIn(applied).at(-1))]],
    lacks: isReplaced,
  },
  set: {
    write: (_, pick) => ({ f: pick < 7 ? "add" : "delete", value: pick % ELEMENTS.length }),
    read: (applied) => [
      [READ, ELEMENTS.filter((element) => applied.findLast((call) => call?.value === element)?.f === "add")],
    ],
    lacks: (applied, known) =>
      ELEMENTS.some((element) =>
        isReplaced(
          applied.filter(({ value }) => value === element),
          known.filter(({ call }) => call.value === element),
        ),
      ),
  },
  counter: {
    write: (_, pick) => ({ f: "add", value: 1 + (pick % 3) }),
    read: (applied) => [[READ, sumOf(writesIn(applied))]],
    lacks: lacksAmount,
  },
  queue: {
    write: (value) => ({ f: "enqueue", value }),
    read: (applied) => [[{ f: "browse", value: null }, writesIn(applied).map(({ value }) => value)]],
    lacks: lacksCall,
  },
  log: {
    write: (message) => ({ f: "send", value: [["send", "k0", message]] }),
    resultOf: (send, offset) => [["send", "k0", [offset, messageOf(send)]]],
    read: (applied) => [
      [{ f: "assign", value: { keys: ["k0"], from: "beginning" } }, { k0: 0 }],
      [
        POLL,
        [["poll", { k0: applied.flatMap((send, offset) => (send ? [[offset, messageOf(send)]] : [])) }]],
      ],
      [POLL, [["poll", {}]]],
    ],
    lacks: lacksCall,
  },
  bank: {
    write: (_, pick) => ({ f: "transfer", value: { from: "a0", to: "a1", amount: 1 + (pick % 3) } }),
    read: (applied) => [[READ, { a0: 100 - sumOf(writesIn(applied)), a1: 100 + sumOf(writesIn(applied)) }]],
    lacks: lacksAmount,
  },
};
