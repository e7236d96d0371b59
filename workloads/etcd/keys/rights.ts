/**
 * An administrator grants and revokes permissions on spans of a few keys; users read and write them in every way that a
 * request can be put, nested transactions and previous values included.
 *
 * Users are replaced by new ones now and then, so that a setting whose outcome is unknown does not blur the rest of
 * the run.
 */

import { z } from "zod";
import {
  type Access,
  type AccessRequest,
  authorizationChecker,
  type PermissionsSignature,
  type Span,
} from "../../../checkers/etcd/authorization.ts";
import type { Client } from "../../../core/client.ts";
import type { OpGenerator } from "../../../core/generator/generator.ts";
import type { History } from "../../../core/history/history.ts";
import type { Call, Outcome } from "../../../core/history/op.ts";
import { int, share } from "../../../core/plan/bounds.ts";
import type { Random } from "../../../core/runtime/random.ts";
import { MILLISECOND } from "../../../core/runtime/runtime.ts";
import type { Functions } from "../../../core/script/functions.ts";
import { type Simpler, simplifier, untyped, type WorkloadFactory } from "../../../core/workload.ts";
import { inTurn } from "../../final-reads.ts";
import { word } from "../../functions.ts";
import { parseOptions } from "../../options.ts";
import { inOnePass } from "../../read-back.ts";
import { replaced } from "../../simpler.ts";
import { type Behaviour, stateful } from "../../stateful.ts";
import { ApiError, type KvApi, type KvRequest } from "../client/api.ts";
import { attemptWrite, ok } from "../client/outcome.ts";
import type { AuthRequest } from "../client/request.ts";
import { KvClient, txn } from "../requests.ts";

const Options = z.strictObject({
  keys: int(1, 1_000).default(4).describe("keys that permissions cover"),
  users: int(1, 1_000).default(3).describe("users at a time"),
  newcomers: share.default(0.02).describe("share of the operations that add a user"),
  changes: share.default(0.25).describe("share of the operations that change permissions"),
  nested: z.boolean().default(true).describe("users send nested transactions"),
  sameStart: z.boolean().default(true).describe("a user gets several ranges that begin at the same key"),
});
type Options = z.infer<typeof Options>;

type Memory = {
  /** Whether authentication is on; others wait while one thread sees to it. */
  readonly setup: "due" | "under way" | "done";
  /** Users ever enrolled, and those in use with the spans for which they were granted permissions. */
  readonly enrolled: number;
  readonly users: readonly { readonly name: string; readonly spans: readonly Span[] }[];
};

export const rights: WorkloadFactory<KvApi> = {
  name: "rights",
  summary: "grants and revokes permissions on key ranges: users can do exactly what is permitted",
  // A change of a right and an act that it concerns have to meet.
  narrow: { users: 1, keys: 2, newcomers: 0, changes: 0.5 },
  simpler: simplifier<PermissionsSignature>({ act: simplerAct }),
  swarm: {
    weight: 3,
    options: { keys: [2, 4, 8], users: [1, 3], newcomers: [0.02, 0.1], changes: [0.1, 0.25, 0.5] },
  },
  create({ options }) {
    const parsed = parseOptions("rights", Options, options);
    return untyped<PermissionsSignature, KvApi>({
      name: "rights",
      functions,
      generator: stateful<PermissionsSignature, Memory>(
        { setup: "due", enrolled: 0, users: [] },
        behaviour(parsed),
      ),
      readBack: inOnePass((history) => useOfEachGrant(history, parsed.keys)),
      checkers: [authorizationChecker],
      open: (api, _process, runtime) => new PermissionsClient(api, runtime, null),
    });
  },
};

function behaviour(options: Options): Behaviour<PermissionsSignature, Memory> {
  const { users: most, newcomers, changes } = options;
  return {
    draw(memory, _thread, random, { time }) {
      if (memory.setup === "under way") return { until: time + 50 * MILLISECOND };
      if (memory.setup === "due")
        return { call: { f: "setup", value: null }, memory: { ...memory, setup: "under way" } };
      const { users, enrolled } = memory;
      const draw = random.next();
      if (users.length === 0 || draw < newcomers) {
        const user = `user${enrolled}`;
        return { call: { f: "enrol", value: { user } }, memory: { ...memory, enrolled: enrolled + 1 } };
      }
      const chosen = random.below(users.length);
      const { name, spans } = users[chosen] as Memory["users"][number];
      if (draw < newcomers + changes) {
        const call = drawChange(name, spans, options, random);
        if (call.f !== "grant") return { call, memory };
        const { from, to } = call.value;
        const known = spans.some((span) => span.from === from && span.to === to);
        const after = known ? spans : [...spans, { from, to }];
        return { call, memory: { ...memory, users: users.with(chosen, { name, spans: after }) } };
      }
      return { call: { f: "act", value: { user: name, ...drawAccess(options, random) } }, memory };
    },
    learn(memory, event, { random }) {
      if (event.type === "invoke") return memory;
      if (event.f === "setup") return { ...memory, setup: event.type === "ok" ? "done" : "due" };
      if (event.f !== "enrol" || event.type !== "ok") return memory;
      const { users } = memory;
      const newcomer = { name: event.value.user, spans: [] };
      if (users.length < most) return { ...memory, users: [...users, newcomer] };
      return { ...memory, users: users.with(random.fork("replaced").below(most), newcomer) };
    },
  };
}

const USES = {
  read: { how: "range", access: "read" },
  write: { how: "delete", access: "write" },
  readwrite: { how: "delete with previous", access: "both" },
} as const;

/** Whether each permission that was ever granted is in force shows the loss of its grant, or of its revocation. */
function useOfEachGrant(
  history: History<PermissionsSignature>,
  keys: number,
): OpGenerator<PermissionsSignature> {
  const acts = history
    .byFunction("grant")
    .flatMap(({ type, input: { access, ...rest } }) => (type === "ok" ? [{ ...rest, ...USES[access] }] : []));
  // No grant covers this key, so only a store that has forgotten all its rules lets it be read.
  const barred = acts.slice(0, 1).map(({ user }) => ({ user, from: keys, to: keys + 1, ...USES.read }));
  const distinct = new Map(
    [...acts, ...barred].map((value) => [JSON.stringify(value), { f: "act", value } as const]),
  );
  return inTurn([...distinct.values()]);
}

function drawSpan(keys: number, random: Random): Span {
  const from = random.below(keys);
  return { from, to: random.between(from + 1, keys) };
}

function drawChange(
  user: string,
  spans: readonly Span[],
  { keys, sameStart }: Options,
  random: Random,
): Call<PermissionsSignature> {
  const draw = random.below(100);
  if (draw < 10) return { f: "suspend", value: { user } };
  if (draw < 25) return { f: "reinstate", value: { user } };
  if (draw < 60 && spans.length > 0) return { f: "revoke", value: { user, ...random.pick(spans) } };
  const access: Access = random.pick(["read", "write", "readwrite"]);
  const drawn = drawSpan(keys, random);
  const span = sameStart ? drawn : (spans.find(({ from }) => from === drawn.from) ?? drawn);
  return { f: "grant", value: { user, ...span, access } };
}

/** The request for an access, given its interval of keys. Puts are of the first key alone. */
const WAYS: readonly (Pick<AccessRequest, "how" | "access"> & {
  readonly request: (where: { readonly key: string; readonly rangeEnd: string }) => KvRequest;
})[] = [
  { how: "range", access: "read", request: (where) => ({ kind: "range", ...where }) },
  {
    how: "txn range",
    access: "read",
    request: (where) => txn([{ kind: "range", ...where }]),
  },
  {
    how: "nested range",
    access: "read",
    request: (where) => txn([txn([{ kind: "range", ...where }])]),
  },
  {
    how: "compare",
    access: "read",
    request: (where) => txn([], [{ ...where, target: "version", result: "greater", operand: 0 }]),
  },
  { how: "put", access: "write", request: ({ key }) => ({ kind: "put", key, value: "" }) },
  { how: "nested put", access: "write", request: ({ key }) => txn([txn([{ kind: "put", key, value: "" }])]) },
  { how: "delete", access: "write", request: (where) => ({ kind: "delete-range", ...where }) },
  {
    how: "put with previous",
    access: "both",
    request: ({ key }) => ({ kind: "put", key, value: "", prevKv: true }),
  },
  {
    how: "delete with previous",
    access: "both",
    request: (where) => txn([{ kind: "delete-range", ...where, prevKv: true }]),
  },
];

function drawAccess({ keys, nested }: Options, random: Random): AccessRequest {
  const { how, access } = random.pick(nested ? WAYS : WAYS.filter((way) => !way.how.startsWith("nested")));
  const span = drawSpan(keys, random);
  return how.includes("put") ? { how, access, from: span.from, to: span.from + 1 } : { how, access, ...span };
}

/** The plainest request that takes the same right, or one of the two; and fewer keys. */
function simplerAct(act: PermissionsSignature["act"]["in"]): Simpler<typeof act>[] {
  const { how, access, from, to } = act;
  const write = how.includes("put") ? "put" : "delete";
  const span = to - from > 1 ? [from, to - 1] : [];
  return [
    ...(access === "write" ? [] : replaced(act, { how: "range", access: "read" }, "as a plain range")),
    ...(access === "read" ? [] : replaced(act, { how: write, access: "write" }, `as a plain ${write}`)),
    ...(how === "nested range" ? replaced(act, { how: "txn range" }, "in a txn that is not nested") : []),
    ...span.flatMap((key) => replaced(act, { from: key, to: key + 1 }, `on key ${key} alone`)),
  ];
}

const ROOT = "root";
/** How often a request is tried that was refused because permissions have changed since its user logged in. */
const LOGINS = 3;

class PermissionsClient extends KvClient implements Client<PermissionsSignature> {
  /** The auth revision of the last login, which goes stale whenever permissions change. */
  #login: number | undefined;

  readonly invoke: Client<PermissionsSignature>["invoke"] = {
    setup: () =>
      this.#change(null, [
        { kind: "user-add", name: ROOT, password: "", noPassword: true },
        { kind: "user-grant-role", name: ROOT, role: ROOT },
        { kind: "auth-enable" },
      ]),
    enrol: ({ user }) =>
      this.#change({ user }, [
        { kind: "user-add", name: user, password: "", noPassword: true },
        { kind: "role-add", name: user },
        { kind: "user-grant-role", name: user, role: user },
      ]),
    grant: ({ user, access, ...span }) =>
      this.#change(null, [
        { kind: "role-grant-permission", name: user, permission: { type: access, ...interval(span) } },
      ]),
    revoke: ({ user, ...span }) =>
      this.#change(null, [{ kind: "role-revoke-permission", name: user, ...interval(span) }]),
    suspend: ({ user }) => this.#change(null, [{ kind: "user-revoke-role", name: user, role: user }]),
    reinstate: ({ user }) => this.#change(null, [{ kind: "user-grant-role", name: user, role: user }]),
    act: (attempt) => attemptWrite(() => this.#act(attempt)),
  };

  /** All of it, whatever of it was done before. */
  #change<Out extends { readonly user: string } | null>(
    out: Out,
    requests: readonly AuthRequest[],
  ): Promise<Outcome<Out>> {
    return attemptWrite(async () => {
      for (const [i, request] of requests.entries())
        try {
          await this.api.request(request, { user: ROOT, revision: 0 });
        } catch (error) {
          if (!(error instanceof ApiError)) throw error;
          if (error.message.endsWith("already exists")) continue;
          // The steps before this one have been taken.
          throw i === 0 ? error : new ApiError(error.code, error.message, false);
        }
      return ok(out);
    });
  }

  async #act({
    user,
    ...attempt
  }: PermissionsSignature["act"]["in"]): Promise<Outcome<{ readonly allowed: boolean }>> {
    const way = WAYS.find(({ how }) => how === attempt.how);
    if (way === undefined) throw new TypeError(`there is no way to ${attempt.how}`);
    for (let logins = 1; ; logins++) {
      this.#login ??= await this.#authRevision();
      try {
        await this.api.request(way.request(interval(attempt)), { user, revision: this.#login });
        return ok({ allowed: true });
      } catch (error) {
        if (!(error instanceof ApiError)) throw error;
        if (error.code === "PERMISSION_DENIED") return ok({ allowed: false });
        if (error.message !== OLD_REVISION || logins === LOGINS) throw error;
        this.#login = undefined;
      }
    }
  }

  /** etcd 3.4 does not tell it. Its tokens carry it, as those of every real cluster do. */
  async #authRevision(): Promise<number> {
    try {
      return (await this.api.request({ kind: "auth-status" })).revision;
    } catch (error) {
      if (error instanceof ApiError && error.code === "UNIMPLEMENTED") return 0;
      throw error;
    }
  }
}

const OLD_REVISION = "etcdserver: revision of auth store is old";

function interval({ from, to }: Span): { readonly key: string; readonly rangeEnd: string } {
  return { key: keyName(from), rangeEnd: keyName(to) };
}

function keyName(i: number): string {
  return `rights/${String(i).padStart(4, "0")}`;
}

function functions(): Functions<PermissionsSignature> {
  const user = z.strictObject({ user: word.refine((name) => name !== ROOT, "that is the administrator") });
  const span = (more: z.ZodRawShape): z.ZodType =>
    user
      .extend({ from: int(0, 9_999), to: int(0, 9_999), ...more })
      .refine(({ from, to }) => Number(from) < Number(to), "to must be above from");
  const ofUser = { argument: user, example: { user: "ann" } };
  const example = { user: "ann", from: 0, to: 1 };
  return {
    setup: {},
    enrol: { ...ofUser, unique: ({ user }) => [user] },
    grant: { argument: span({ access: z.enum(Object.keys(USES)) }), example: { ...example, access: "read" } },
    act: {
      argument: span({ how: z.enum(WAYS.map(({ how }) => how)), access: z.string() }).superRefine(
        (act, context) => {
          const { how, access, from, to } = act as AccessRequest;
          const needed = WAYS.find((way) => way.how === how)?.access;
          if (access !== needed) context.addIssue(`the access of a ${how} is ${needed}`);
          if (how.includes("put") && to > from + 1)
            context.addIssue(`a put has one key, so to must be ${from + 1}`);
        },
      ),
      example: { ...example, ...USES.read },
    },
    suspend: ofUser,
    reinstate: ofUser,
    revoke: { argument: span({}), example },
  };
}
