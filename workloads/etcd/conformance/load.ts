/**
 * One request at a time, each through any node that has served since the last failure. Other nodes are probed
 * meanwhile: a write to a node that is cut off would only add an unknown outcome.
 */

import type { OpGenerator } from "../../../core/generator/generator.ts";
import type { Call, Op, Thread } from "../../../core/history/op.ts";
import type { Random } from "../../../core/runtime/random.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { stateful } from "../../stateful.ts";
import type { KeyValue } from "../client/request.ts";
import { KeyDraw } from "./draw-keys.ts";
import {
  type Draw,
  drawAlarm,
  drawAuth,
  drawLease,
  drawLock,
  drawMaintenance,
  drawUnknownEnum,
  foundingRequest,
  readsAfter,
  USERS,
} from "./draw-services.ts";
import * as error from "./model/errors.ts";
import { EXPIRING, expire } from "./model/leases.ts";
import { keyOf, ownerOf } from "./model/locks.ts";
import { expectationOf } from "./model/model.ts";
import { INITIAL, type State } from "./model/state.ts";
import { exceedsDefaults } from "./model/validation.ts";
import { reportsRevision } from "./observation.ts";
import type { Options } from "./options.ts";
import {
  type ApiCall,
  type ApiRequest,
  type ApiSignature,
  mayWrite,
  NOBODY,
  type Reply,
  ROOT,
  serviceOf,
} from "./signature.ts";

export const READ_ALL: ApiRequest = { kind: "range", key: "\0", rangeEnd: "\0" };
/** How long a client waits for a lock that is held. */
const LOCK_WAIT_MS = 50;

interface Memory {
  /** A guess that aims requests; the checker does not use it. */
  readonly state: State;
  readonly serial: number;
  /** The operation under way. */
  readonly current: Call<ApiSignature> | undefined;
  /** What is sent before anything more is drawn. */
  readonly agenda: readonly ApiRequest[];
  /** Authentication has been on. */
  readonly founded: boolean;
  /** For each thread, the id of its node's member. */
  readonly members: { readonly [thread: Thread]: string };
  readonly serving: ReadonlySet<Thread>;
  readonly watching: ReadonlySet<Thread>;
}

export function apiLoad(options: Options): OpGenerator<ApiSignature> {
  const none = new Set<Thread>();
  const memory = { state: INITIAL, serial: 1, current: undefined, agenda: [], founded: !options.auth };
  return stateful<ApiSignature, Memory>(
    { ...memory, members: {}, serving: none, watching: none },
    {
      draw(memory, drawn, random, { free, time }) {
        const { serving, current, state, serial } = memory;
        if (!serving.has(drawn)) return { call: { f: "probe", value: null }, memory };
        // Asked again after every event; soon, if another thread could probe meanwhile.
        if (current !== undefined)
          return { until: time + (free.every((one) => serving.has(one)) ? SECOND : SECOND / 100) };
        const user = options.auth ? drawUser(random) : ROOT;
        const keys = new KeyDraw(random, options, state, user, serial);
        const members = Object.values(memory.members);
        const call = drawCall({ random, options, state, keys, members }, user, memory, drawn);
        return { call, memory: { ...memory, serial: keys.serial, current: call } };
      },
      learn: (memory, event, context) => learn(memory, event, context.thread(event.process)),
    },
  );
}

export function callOf(
  request: ApiRequest,
  { auth }: Options,
  user = ROOT,
  cancelMs?: number,
): Call<ApiSignature> {
  const value: ApiCall = { request, ...(auth && { user }), ...(cancelMs !== undefined && { cancelMs }) };
  return { f: serviceOf(request), value };
}

function drawCall(
  draw: Draw,
  drawn: string,
  { agenda, founded, watching }: Memory,
  thread: Thread,
): Call<ApiSignature> {
  const { random, options, state, keys } = draw;
  const due = agenda[0] ?? (founded ? undefined : foundingRequest(state));
  if (due !== undefined) return callOf(due, options);
  if (watching.has(thread) ? random.chance(0.25) : options.watches && random.chance(0.05)) {
    if (watching.has(thread)) return { f: "close-watches", value: null };
    const watches = keys.watches();
    const stalled = options.stalls && random.chance(0.3);
    return {
      f: "open-watches",
      value: { watches, ...(options.auth && { user: drawn }), ...(stalled && { stalled }) },
    };
  }
  const request = drawRequest(draw);
  if (request.kind === "unknown-enum") return callOf(request, options);
  const administrative =
    !["kv", "lease", "lock", "election"].includes(serviceOf(request)) || request.kind === "compact";
  const user = request.kind === "login" ? NOBODY : administrative && random.chance(0.6) ? ROOT : drawn;
  if (request.kind === "lock" && (ownerOf(state, request.name)?.key ?? keyOf(request)) !== keyOf(request))
    return callOf(request, options, ROOT, LOCK_WAIT_MS);
  const cancelled =
    options.stalls && ["put", "txn", "range", "snapshot"].includes(request.kind) && random.chance(0.01);
  if (
    !cancelled ||
    exceedsDefaults(request) ||
    expectationOf(state, request, ROOT).errors.required.length > 0
  )
    return callOf(request, options, user);
  return callOf(request, options, ROOT, random.pick([0.5, 1, 3]));
}

export function drawUser(random: Random): string {
  return random.chance(0.4) ? ROOT : random.chance(0.1) ? NOBODY : random.pick(USERS);
}

export function drawRequest(draw: Draw): ApiRequest {
  const { random, options, state, keys } = draw;
  const share = (on: boolean, weight: number): number => (on ? weight : 0);
  const compact = (): ApiRequest => ({
    kind: "compact",
    revision: keys.revision(),
    ...(random.chance(0.3) && { physical: true }),
  });
  const choices: readonly (readonly [weight: number, draw: () => ApiRequest])[] = [
    [20, () => keys.range()],
    [20, () => keys.put()],
    [5, () => keys.delete()],
    [20, () => keys.txn()],
    [share(options.invalid && options.limits, 0.5), () => keys.oversized()],
    [share(options.invalid, 0.5), () => drawUnknownEnum(draw)],
    [share(options.compactions, 2.5), compact],
    [share(options.leases, 12), () => drawLease(draw)],
    [share(options.leases && options.locks, 7), () => drawLock(draw)],
    [share(options.auth, 16), () => drawAuth(draw)],
    [share(options.alarms, state.alarms.length > 0 ? 16 : 3), () => drawAlarm(draw)],
    [share(options.maintenance, 5), () => drawMaintenance(draw)],
  ];
  let left = random.next() * choices.reduce((sum, [weight]) => sum + weight, 0);
  for (const [weight, request] of choices) {
    left -= weight;
    if (left < 0) return request();
  }
  return READ_ALL;
}

function learn(memory: Memory, event: Op<ApiSignature>, thread: Thread): Memory {
  if (event.type === "invoke") return memory;
  const succeeded = event.type === "ok";
  const watches =
    event.f === "open-watches"
      ? succeeded
      : memory.watching.has(thread) && event.f !== "close-watches" && event.type !== "info";
  const watching = withMember(memory.watching, thread, watches);
  if (event.f === "probe") {
    const members =
      event.type === "ok" ? { ...memory.members, [thread]: event.value.memberId } : memory.members;
    return { ...memory, members, watching, serving: withMember(memory.serving, thread, succeeded) };
  }
  const value = memory.current?.value;
  const call = value && "request" in value ? value : undefined;
  const idle = { ...memory, watching, current: undefined };
  if (event.type === "ok")
    return call === undefined || event.f === "open-watches" || event.f === "close-watches"
      ? idle
      : learnReply(idle, call, event.value);
  // A request that is refused at once, or cancelled, says nothing about other nodes.
  const local = event.type === "fail" || call?.cancelMs !== undefined;
  const serving = local ? withMember(memory.serving, thread, false) : new Set<Thread>();
  if (event.type === "fail" || call === undefined || !mayWrite(call.request)) return { ...idle, serving };
  return { ...idle, serving, agenda: agendaAfter(call.request, memory.agenda) };
}

/**
 * After a write of unknown outcome all keys are read, which tells most outcomes. What does not change keys is sent
 * again, so that the guess of the state stays true.
 */
function agendaAfter(request: ApiRequest, agenda: readonly ApiRequest[]): readonly ApiRequest[] {
  if (agenda.length > 0) return agenda;
  const keyed = reportsRevision(request) && serviceOf(request) !== "lease" && request.kind !== "compact";
  return keyed || request.kind === "lock" ? [READ_ALL] : [request, READ_ALL];
}

/** Refusals which say that the request's effect is there already. */
const DONE_BEFORE: readonly string[] = [
  error.LEASE_EXISTS,
  error.USER_EXISTS,
  error.ROLE_EXISTS,
  error.ROLE_NOT_GRANTED,
  error.PERMISSION_NOT_GRANTED,
];

function learnReply(memory: Memory, { request }: ApiCall, reply: Reply): Memory {
  const [due, ...agenda] = memory.agenda;
  if ("error" in reply) {
    const gone =
      /^(lease-revoke|user-delete|role-delete)$/.test(request.kind) && reply.error.endsWith("not found");
    const state =
      gone || DONE_BEFORE.includes(reply.error)
        ? expectationOf(memory.state, request, ROOT).after
        : memory.state;
    const lost =
      reply.error === error.LEASE_NOT_FOUND && JSON.stringify(request).includes(`"lease":"${EXPIRING}"`);
    return { ...memory, agenda, state: lost ? expire(state) : state };
  }
  const state = mayWrite(request) ? expectationOf(memory.state, request, ROOT).after : memory.state;
  if (due === READ_ALL) {
    const kvs = reply.response.kvs as readonly KeyValue[];
    const head = { revision: reply.revision, kvs, events: [], previous: undefined };
    return { ...memory, agenda, state: { ...state, head } };
  }
  const surprised = reportsRevision(request) && reply.revision !== state.head.revision && agenda.length === 0;
  return {
    ...memory,
    agenda: surprised ? [READ_ALL] : [...agenda, ...readsAfter(request)],
    state,
    founded: memory.founded || state.authEnabled,
  };
}

function withMember(threads: ReadonlySet<Thread>, thread: Thread, member: boolean): ReadonlySet<Thread> {
  if (threads.has(thread) === member) return threads;
  return new Set(member ? [...threads, thread] : [...threads].filter((other) => other !== thread));
}
