/** Deletes elements of a set, if its client can. Only an element whose add was acknowledged is deleted, and only once. */
import type { SetSignature } from "../../checkers/collections/set.ts";
import type { Context, OpGenerator, Step } from "../../core/generator/generator.ts";
import { Wrapper } from "../../core/generator/wrappers.ts";
import type { Json, Op, Process, Signature } from "../../core/history/op.ts";
import { UsageError } from "../../core/usage-error.ts";
import { type ClientWorkload, completed, lacking } from "../client-workload.ts";
import type { SetClient } from "../clients.ts";
import { deferred } from "../deferred.ts";
import { whole } from "../functions.ts";

/** How many elements the load remembers. A new one replaces a random one, so some of them are old. */
const CANDIDATES = 32;

/** `isAsked`: the plan sets the share itself. */
export function withDeletes(
  typed: ClientWorkload<SetSignature, SetClient>,
  share: number,
  isAsked: boolean,
): ClientWorkload<Signature, SetClient> {
  const workload = typed as unknown as ClientWorkload<Signature, SetClient>;
  let canDelete = false;
  /** The elements that steps have added and not deleted, the latest last. */
  const added: Json[] = [];
  return {
    ...workload,
    functions: () => ({
      ...workload.functions(),
      // The elements of a script need not be unique, since it may add a deleted element again.
      add: { argument: whole, draw: (serial) => serial },
      delete: { argument: whole.nullable(), example: 1, draw: () => null },
    }),
    generator: deferred(() =>
      canDelete && share > 0
        ? new Deleting(workload.generator, share, { adding: new Map(), candidates: [] })
        : workload.generator,
    ),
    sessionProbes: [
      {
        f: "delete",
        isRead: false,
        async play(send, serial) {
          const value = serial();
          return (await send({ f: "add", value })).type === "ok" ? send({ f: "delete", value }) : undefined;
        },
      },
    ],
    setup(client) {
      canDelete = client.delete !== undefined;
      if (isAsked && share > 0 && !canDelete)
        throw new UsageError("the option deletes requires a method delete, which it does not have");
      return workload.setup(client);
    },
    // A step without a value deletes the script's latest element, or else one that nobody has added.
    bind(call) {
      if (call.isStep && call.f === "add") added.push(call.value);
      return call.f === "delete" && call.value === null ? { ...call, value: added.at(-1) ?? -1 } : call;
    },
    handlers: (connection, process, runtime) => ({
      ...workload.handlers(connection, process, runtime),
      async delete(element) {
        if (!canDelete) throw lacking("delete");
        const outcome = await connection.write((client) => completed(client.delete?.(Number(element))));
        if (outcome.type === "ok" && added.at(-1) === element) added.pop();
        return outcome;
      },
    }),
  };
}

interface Memory {
  /** The element that each process is adding. */
  readonly adding: ReadonlyMap<Process, Json>;
  readonly candidates: readonly Json[];
}

/** Its setting is the share of the operations that delete. */
class Deleting extends Wrapper<Signature, number, Memory> {
  next(context: Context): Step {
    const step = this.inner.next(context);
    const { adding, candidates } = this.memory;
    const random = context.random.fork("deletes");
    if (step.kind !== "op" || candidates.length === 0 || !random.chance(this.settings))
      return this.pass(step);
    const value = random.pick(candidates);
    const memory = { adding, candidates: candidates.filter((each) => each !== value) };
    return { ...step, call: { f: "delete", value }, rest: this.with(this.inner, memory) };
  }

  override update(context: Context, event: Op): OpGenerator {
    const inner = this.inner.update(context, event);
    if (event.f !== "add") return this.with(inner);
    const adding = new Map(this.memory.adding);
    const element = adding.get(event.process);
    if (event.type === "invoke") adding.set(event.process, event.value);
    else adding.delete(event.process);
    const candidates = [...this.memory.candidates];
    const free = candidates.length < CANDIDATES;
    if (event.type === "ok" && element !== undefined)
      candidates[free ? candidates.length : context.random.fork("candidates").below(CANDIDATES)] = element;
    return this.with(inner, { adding, candidates });
  }
}
