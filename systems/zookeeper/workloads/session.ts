/** Clients open sessions with an ephemeral znode each and abandon them; others resume them, and list the znodes. */
import { z } from "zod";
import type { Client } from "../../../core/client.ts";
import type { OpGenerator } from "../../../core/generator/generator.ts";
import type { Nanos } from "../../../core/history/op.ts";
import { SECOND } from "../../../core/runtime/runtime.ts";
import { untyped, type WorkloadFactory } from "../../../core/workload.ts";
import { parseOptions } from "../../../workloads/options.ts";
import { stateful } from "../../../workloads/stateful.ts";
import { on } from "../client/errors.ts";
import { barrier, CurrentSession, ensure, notSent, type Server } from "../client/server.ts";
import type { Credentials } from "../client/session.ts";
import { CLIENT, reading, writing } from "./outcome.ts";
import { expiresWithin, type SessionSignature, sessionExpiry } from "./session-checker.ts";

const PARENT = "/sessions";
/** Half of the resumes are of the newest sessions, which are likely to live. */
const RECENT = 5;
const POLL: Nanos = SECOND / 2;
/** Final lists that may fail before they are given up. */
const FAILURES = 10;

/** What all clients of a run share. */
interface Sessions {
  readonly credentials: Map<number, Credentials>;
  /** The longest that a server has granted. */
  timeoutMs: number;
}

export const session: WorkloadFactory<Server> = {
  name: "session",
  summary:
    "abandons and resumes sessions: they expire after their timeout, for good, with their ephemeral znodes",
  client: CLIENT,
  create({ options }) {
    parseOptions("session", z.strictObject({}), options);
    const sessions: Sessions = { credentials: new Map(), timeoutMs: 0 };
    return untyped<SessionSignature, Server>({
      name: "session",
      functions: () => ({
        open: { argument: z.int(), draw: (serial) => serial, unique: (session) => [session] },
        resume: { argument: z.int(), example: 1 },
        list: { isRead: true },
        "final-list": { isRead: true },
      }),
      generator: stateful<SessionSignature, number>(0, {
        draw(opened, _thread, random) {
          const f = opened === 0 ? "open" : random.pick(["open", "resume", "list", "list"] as const);
          if (f === "open") return { call: { f, value: opened + 1 }, memory: opened + 1 };
          if (f === "list") return { call: { f, value: null }, memory: opened };
          const oldest = random.chance(0.5) ? 1 : Math.max(1, opened - RECENT);
          return { call: { f, value: random.between(oldest, opened) }, memory: opened };
        },
      }),
      final: untilExpired(sessions),
      checkers: [sessionExpiry],
      setup: (server) => ensure(server, [PARENT]),
      open: (server) => open(server, sessions),
    });
  },
};

interface Polling {
  readonly due: Nanos;
  readonly since: Nanos | undefined;
  readonly failures: number;
  readonly state: "idle" | "waiting" | "done";
}

/** One list after another, until no znode is left or one is overdue. */
function untilExpired(sessions: Sessions): OpGenerator<SessionSignature> {
  const start: Polling = { due: 0, since: undefined, failures: 0, state: "idle" };
  return stateful<SessionSignature, Polling>(start, {
    draw(polling, _thread, _random, { time }) {
      if (polling.state === "done" || polling.failures === FAILURES) return undefined;
      if (polling.state === "waiting") return { until: time + POLL };
      if (time < polling.due) return { until: polling.due };
      return { call: { f: "final-list", value: null }, memory: { ...polling, state: "waiting" } };
    },
    learn(polling, event, { time }) {
      if (event.type === "invoke" || event.f !== "final-list") return polling;
      const due = time + POLL;
      if (event.type !== "ok")
        return { due, since: undefined, failures: polling.failures + 1, state: "idle" };
      const { since = time, failures } = polling;
      const isOverdue = polling.due - since > expiresWithin(sessions.timeoutMs);
      return { due, since, failures, state: event.value.length === 0 || isOverdue ? "done" : "idle" };
    },
  });
}

function open(server: Server, sessions: Sessions): Client<SessionSignature> {
  const current = new CurrentSession(server);
  const list = () =>
    reading(async () => {
      const own = await current.get();
      await barrier(own);
      return (await own.children(PARENT)).map(Number).sort((a, b) => a - b);
    });
  return {
    invoke: {
      open: (id) =>
        writing(async () => {
          const opened = await server.connect().catch(notSent);
          const { timeoutMs } = opened;
          sessions.timeoutMs = Math.max(sessions.timeoutMs, timeoutMs);
          await opened.create(`${PARENT}/${id}`, "", "ephemeral").finally(() => opened.abandon());
          sessions.credentials.set(id, opened.credentials);
          return { timeoutMs };
        }),
      resume: (id) =>
        reading(async () => {
          const credentials = sessions.credentials.get(id);
          if (credentials === undefined) throw new Error("the session has not been opened");
          const write = server.connect(credentials).then((own) => barrier(own).finally(() => own.abandon()));
          return write.then(() => "alive" as const, on("SESSIONEXPIRED", "expired"));
        }),
      list,
      "final-list": list,
    },
    close: () => current.close(),
  };
}
