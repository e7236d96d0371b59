/** Gives the writes of a workload request ids, and repeats some of them, if the system's client takes ids. */
import { z } from "zod";
import { seconds } from "../../checkers/properties/settling.ts";
import { atMostOnce } from "../../checkers/repeats/at-most-once.ts";
import {
  asRequests,
  contentOf,
  longestDelayIn,
  REPEAT,
  type Repetition,
} from "../../checkers/repeats/requests.ts";
import type { Handlers } from "../../core/client.ts";
import { listIn } from "../../core/history/group.ts";
import type { History } from "../../core/history/history.ts";
import type { Call, Signature } from "../../core/history/op.ts";
import { between, share } from "../../core/plan/bounds.ts";
import type { Random } from "../../core/runtime/random.ts";
import { MILLISECOND } from "../../core/runtime/runtime.ts";
import type { Omission } from "../../core/scope.ts";
import type { Functions } from "../../core/script/functions.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { WorkloadOptions } from "../../core/workload.ts";
import type { ClientWorkload } from "../client-workload.ts";
import type { RequestIdClient } from "../clients.ts";
import type { Connection, SystemConnection } from "../connection.ts";
import { deferred } from "../deferred.ts";
import { withRepeats } from "./load.ts";
import { parameterOf, takingIds } from "./parameters.ts";

export const repeatOptions = {
  repeats: share
    .default(0.25)
    .describe(
      "if the client takes request ids: share of the acknowledged writes that are repeated; 0 repeats nothing",
    ),
  repeatWithinMs: between(1, 86_400_000)
    .default(20_000)
    .describe("how long the store must remember a request id; a shorter run cannot test all of that time"),
};

interface Writes {
  /** For each method that can take an id, the position of the id among its arguments. */
  readonly positions: { readonly [method: string]: number };
  /** The methods that get an id but are never repeated, because stores differ in the result of such a repetition. */
  readonly unrepeated?: readonly string[];
  readonly repeats: number;
  readonly repeatWithinMs: number;
}

/** A request that was sent with an id. */
interface Sent {
  readonly call: Call;
  readonly serial: number;
  readonly isStep: boolean;
  hasFailed: boolean;
}

/** Each function of the workload that writes must have the name of the client's method. */
export function withRequestIds<S extends Signature, Client extends RequestIdClient>(
  typed: ClientWorkload<S, Client>,
  run: Pick<WorkloadOptions, "random" | "options">,
  { positions, unrepeated = [], repeats, repeatWithinMs }: Writes,
): ClientWorkload<Signature, Client> {
  const workload = typed as unknown as ClientWorkload<Signature, Client>;
  const { readBack } = workload;
  const remembered = Math.round(repeatWithinMs * MILLISECOND);
  const repeatable = Object.keys(positions).filter((f) => !unrepeated.includes(f));
  const log = new RequestLog();
  /** What the setup has learnt of the client. */
  let known = {
    taking: [] as string[],
    isUndeclared: false,
    guessed: [] as string[],
    unclear: [] as Omission[],
  };
  const repeated = (): string[] => known.taking.filter((f) => repeatable.includes(f));
  /** Whether the call that was bound last, and whose handler runs next, is a step of a script. */
  let isStep = false;
  return {
    ...workload,
    functions: () => withRepeat(workload.functions(), repeatable),
    generator: deferred(() =>
      repeats === 0 || repeated().length === 0
        ? workload.generator
        : withRepeats(workload.generator, {
            functions: repeated(),
            share: repeats,
            remembered,
          }),
    ),
    ...(readBack && { readBack: (history, pass) => readBack(asRequests(history), pass) }),
    checkers: workload.checkers.map((checker) => atMostOnce(checker, remembered)),
    setup(client) {
      const [taking, isUndeclared] = [takingIds(client, positions), client.requestIds === undefined];
      const parameters = (isUndeclared ? repeatable : []).map((f) => ({
        f,
        ...parameterOf(Reflect.get(client, f), positions[f] as number),
      }));
      known = {
        taking,
        isUndeclared,
        guessed: parameters.flatMap(({ f, role }) => (role === "guessed" ? f : [])),
        unclear: parameters.flatMap(({ f, role, name = "" }) => (role === "unclear" ? unclear(f, name) : [])),
      };
      if (run.options.repeats !== undefined && repeats > 0 && repeated().length === 0)
        throw new UsageError(`the option repeats requires that ${needsId(repeatable)}`);
      return workload.setup(client);
    },
    bind(given) {
      const call = workload.bind?.(given) ?? given;
      isStep = given.isStep === true;
      return call.f === REPEAT ? log.repetitionOf(call, known.guessed) : call;
    },
    omissions() {
      const own = workload.omissions?.();
      const off = { what: "repeated requests", why: "the option repeats is 0" };
      const isOff = repeats === 0 && repeated().length > 0;
      return { ...own, notTried: [...(own?.notTried ?? []), ...known.unclear, ...(isOff ? [off] : [])] };
    },
    remarks: (history) => remarksOn(history, repeated(), known.isUndeclared),
    handlers(connection, process, runtime) {
      // The same seed must not give the same ids in two runs on an attached cluster, which remembers them.
      const namespace = (connection as SystemConnection<Client>).context.endpoint?.namespace ?? "";
      const ids = run.random.fork("request ids").fork(namespace);
      /** The request that the handler which is being called sends. */
      let current: Sent | undefined;
      const identifying: Connection<Client> = {
        read: (request, limit) => connection.read(request, limit),
        close: () => connection.close(),
        write(request) {
          if (current === undefined) return connection.write(request);
          const [{ f }, id] = [current.call, uuid(ids.fork(current.serial))];
          return connection.write((client) => request(passing(client, f, id)));
        },
      };
      const own = workload.handlers(identifying, process, runtime);
      const send = async (sent: Sent, signal: AbortSignal) => {
        current = sent;
        const pending = (own[sent.call.f] as Handler)(sent.call.value, { key: sent.call.key, signal });
        current = undefined;
        return pending;
      };
      const handlers: { [f: string]: Handler } = { ...own };
      for (const f of known.taking)
        handlers[f] = async (value, { key, signal }) => {
          const call = { f, value, ...(key !== undefined && { key }) };
          const sent = log.add(call, isStep, repeatable.includes(f));
          const outcome = await send(sent, signal);
          sent.hasFailed = outcome.type === "fail";
          return outcome;
        };
      handlers[REPEAT] = async (value, { key, signal }) => {
        const { f } = (value ?? {}) as Partial<Repetition>;
        if (f === undefined ? repeated().length === 0 : !repeated().includes(f))
          throw new UsageError(`script: repeat requires that ${needsId(f ? [f] : repeatable)}`);
        const sent = value === null ? undefined : log.find(value as Repetition, key);
        return sent ? send(sent, signal) : { type: "fail", error: "there is no such write to repeat" };
      };
      return handlers;
    },
  };
}

type Handler = Handlers<Signature>[string];

/** The requests of a run that can be repeated. */
class RequestLog {
  readonly #byContent = new Map<string, Sent[]>();
  readonly #all: Sent[] = [];
  #serial = 0;

  add(call: Call, isStep: boolean, isRepeatable: boolean): Sent {
    const sent = { call, serial: this.#serial++, isStep, hasFailed: false };
    if (!isRepeatable) return sent;
    this.#all.push(sent);
    listIn(this.#byContent, contentOf(call.f, call.key, call.value)).push(sent);
    return sent;
  }

  /** In a shrunk run, fewer calls may have followed the request than `skip` says. It is then the earliest. */
  find({ f, value, skip = 0 }: Repetition, key: string | undefined): Sent | undefined {
    const alike = this.#byContent.get(contentOf(f, key, value));
    return alike?.at(-1 - skip) ?? alike?.[0];
  }

  /**
   * The `repeat` as the history records it. One without a value stands for the script's latest write that has not failed.
   * It says whether its method is among the `guessed`, since a stored run is checked without its client.
   */
  repetitionOf(given: Call, guessed: readonly string[]): Call {
    const stated = given.value as Repetition | null;
    const fits = ({ call, hasFailed }: Sent): boolean =>
      (given.key === undefined || given.key === call.key) &&
      (stated ? contentOf(call.f, "", call.value) === contentOf(stated.f, "", stated.value) : !hasFailed);
    const sent =
      (stated ? this.find(stated, given.key) : undefined) ??
      this.#all.findLast((each) => each.isStep && fits(each)) ??
      this.#all.findLast(fits);
    if (sent === undefined) return given;
    const { f, key, value } = sent.call;
    const alike = this.#byContent.get(contentOf(f, key, value)) ?? [];
    const skip = alike.length - 1 - alike.lastIndexOf(sent);
    const repetition = { f, value, ...(skip > 0 && { skip }), ...(guessed.includes(f) && { guessed: true }) };
    return { ...sent.call, f: REPEAT, value: repetition };
  }
}

function withRepeat(functions: Functions, repeatable: readonly string[]): Functions {
  const forms = repeatable.map((f) =>
    z.strictObject({
      f: z.literal(f),
      value: functions[f]?.argument ?? z.null().default(null),
      skip: z.int().min(0).optional(),
      guessed: z.boolean().optional(),
    }),
  );
  const keys = functions[repeatable[0] as string]?.keys;
  const expected = `expected no value, or the f and the value of an earlier ${repeatable.join(" or ")}`;
  return {
    ...functions,
    [REPEAT]: { argument: z.union([z.null(), ...forms], expected), draw: () => null, ...(keys && { keys }) },
  };
}

/** The client, whose method `f` gets the id after its other arguments. */
function passing<Client>(client: Client, f: string, id: string): Client {
  const method = Reflect.get(Object(client), f) as (...args: unknown[]) => unknown;
  return { [f]: (...args: unknown[]) => method.call(client, ...args, id) } as Client;
}

function uuid(random: Random): string {
  return "xxxxxxxx-xxxx-4xxx-8xxx-xxxxxxxxxxxx".replace(/x/g, () => random.below(16).toString(16));
}

function needsId(methods: readonly string[]): string {
  return `the client's ${methods.join(" or ")} takes a request id; name its last parameter id, or give the client requestIds: true`;
}

/** For a parameter in the position of the id that may be one, and gets none. */
function unclear(f: string, parameter: string): Omission {
  const why = `its parameter ${parameter} does not look like a request id`;
  return { what: `repetitions of ${f}`, why, remedy: "Declare `requestIds: true` or `false` in the client." };
}

function remarksOn(history: History, methods: readonly string[], isUndeclared: boolean): string[] {
  const count = history.columns.functions.includes(REPEAT) ? history.byFunction(REPEAT).length : 0;
  if (count === 0) return [];
  const times = count === 1 ? "once" : `${count} times`;
  const off = isUndeclared
    ? `since ${methods[0]} seems to take one. If it does not, give the client requestIds: false.`
    : "which --set workloadOptions.repeats=0 turns off.";
  const delay = `(at most ${seconds(longestDelayIn(history))} after the first attempt)`;
  return [`Requests were repeated with the same id ${times} ${delay}, ${off}`];
}
