/** Short random histories of the model of etcd. */
import type { Op } from "../../../core/history/op.ts";
import type { Random } from "../../../core/runtime/random.ts";
import { type EtcdCall, etcd, etcdOutcome } from "../../models/etcd.ts";
import type { ObservedEvent } from "../../watch/signature.ts";
import type { EtcdRange, EtcdSignature } from "../signature.ts";

/**
 * A history of one copy of the store, by several clients, of which some lose answers: all but such a share. In the end
 * a watch may deliver all changes.
 */
export function honest(random: Random, size: number, heard = 0.85, watched = false): Op<EtcdSignature>[] {
  const events: Op<EtcdSignature>[] = [];
  let state = etcd().init;
  let processes = 4;
  const open: { process: number; call: EtcdCall; answer?: unknown; done?: boolean }[] = [];
  const record = (fields: object) =>
    events.push({ index: events.length, time: events.length, ...fields } as never);
  const free = [0, 1, 2, 3];
  for (let made = 0; made < size || open.length > 0;) {
    const at = random.below(open.length + (made < size && free.length > 0 ? 1 : 0));
    const running = open[at];
    if (running === undefined) {
      const call = drawCall(random, made++);
      const process = free.pop() as number;
      record({ type: "invoke", process, ...call });
      open.push({ process, call });
    } else if (running.done !== true && (heard === 1 || random.chance(0.9) || running.answer === null)) {
      const [after, answer] = etcdOutcome(state, running.call);
      state = after;
      open[at] = { ...running, answer, done: true };
    } else {
      open.splice(at, 1);
      const { process, call, answer, done } = running;
      if (done === true && random.chance(heard)) {
        if (answer === undefined) record({ type: "fail", process, ...call, error: "refused" });
        else record({ type: "ok", process, f: call.f, value: answer });
        free.push(process);
      } else {
        record({ type: "info", process, ...call, error: "timeout" });
        free.push(processes++);
      }
    }
  }
  if (watched) {
    const process = processes;
    const request = {
      key: "\0",
      end: "\0",
      start: 1,
      previous: false,
      progress: false,
      fragment: false,
      filters: [],
    };
    const value = { watches: [request], lifetime: 1, ask: [], until: 0, continues: false, keep: false };
    record({ type: "invoke", process, f: "watch", value });
    const responses = state.entries.map((after, revision) => ({
      kind: "events",
      at: 0,
      revision,
      events: changesBetween(state.entries[revision - 1], after, revision),
      fragment: false,
      compactRevision: 0,
    }));
    const told = responses.filter(({ events }) => events.length > 0);
    record({ type: "ok", process, f: "watch", value: { watches: [{ responses: told, ended: "" }] } });
  }
  return events;
}

type State = ReturnType<typeof etcd>["init"]["entries"][number];

/** In the order of the calls below: they delete before they put. */
function changesBetween(before: State = new Map(), after: State, revision: number): ObservedEvent[] {
  const changes: ObservedEvent[] = [];
  for (const key of [...before.keys()].sort())
    if (!after.has(key)) changes.push({ type: "delete", key, value: "", created: 0, revision, version: 0 });
  for (const { key, value, createRevision, modRevision, version } of after.values())
    if (modRevision === revision)
      changes.push({ type: "put", key, value: value as string, created: createRevision, revision, version });
  return changes;
}

const KEYS = ["a", "b", "c", "d"];

function drawCall(random: Random, nth: number): EtcdCall {
  const key = random.pick(KEYS);
  const span = random.chance(0.3) ? { key, end: "z" } : { key };
  const part = random.pick<Partial<EtcdRange>>([
    {},
    {},
    { limit: 1 },
    { limit: 2 },
    { keysOnly: true },
    { countOnly: true },
    { sortTarget: "version", sortOrder: "descend" },
    { sortTarget: "mod", sortOrder: "descend", limit: 2 },
  ]);
  switch (random.below(9)) {
    case 0:
      return { f: "delete", value: { ...span, previous: true } };
    case 1:
      return { f: random.chance(0.6) ? "grant" : "revoke", value: "7" };
    case 2:
      return {
        f: "txn",
        value: {
          compare: [{ key, target: "version", operator: "<", operand: 3 }],
          success: [
            { kind: "put", key, value: String(nth) },
            { kind: "range", key: "a", end: "z", ...part },
          ],
          failure: [{ kind: "delete", ...span }],
        },
      };
    case 8: {
      const other = random.pick(KEYS);
      const compare = [{ key: other, target: "mod", operator: "=", operand: 0 } as const];
      const inner = {
        kind: "txn",
        compare,
        success: [{ kind: "put", key: other, value: String(nth) }],
      } as const;
      return { f: "txn", value: { success: [{ kind: "delete", key }, inner, { kind: "range", ...span }] } };
    }
    case 3:
    case 4:
      return { f: "put", value: { key, value: String(nth), ...(random.chance(0.2) ? { lease: "7" } : {}) } };
    default:
      return { f: "range", value: { ...span, ...part } };
  }
}

/** Long windows in which no answer was heard, so that many revisions in a row belong to nobody. */
export function deafened(events: readonly Op<EtcdSignature>[], random: Random): Op<EtcdSignature>[] {
  let deaf = false;
  const lost = new Map<number, number>();
  let processes = 1_000;
  return events.map((event) => {
    if (random.chance(0.03)) deaf = !deaf;
    const process = lost.get(event.process) ?? event.process;
    if (event.type === "invoke" || event.type === "fail" || !deaf) return { ...event, process };
    lost.set(event.process, processes++);
    const { index, time, f } = event;
    const invocation = events.findLast((other) => other.index < index && other.process === event.process);
    return { index, time, process, type: "info", f, value: invocation?.value, error: "timeout" } as never;
  });
}
