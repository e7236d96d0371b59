/** One value that is read, written, and compared and set. */
import type { Json } from "../../core/history/op.ts";
import type { Model } from "../linearizable/model.ts";
import { areEqual, show, textOf } from "./value.ts";

/** A call on a register. An empty register holds null. */
export type RegisterCall =
  | { readonly f: "read"; readonly value: null }
  | { readonly f: "write"; readonly value: Json }
  /** Writes the second if the first is there; answers whether it was. */
  | { readonly f: "cas"; readonly value: readonly [from: Json, to: Json] };

/**
 * Makes the model of a register with compare-and-set. A read returns the value, a write anything, and a cas whether it
 * swapped. Values are compared by their JSON text.
 *
 * @example
 * checkLinearizable(history, register(0), asCalled<RegisterCall>);
 */
export function register(init: Json = null): Model<Json, RegisterCall, Json> {
  return {
    name: "register",
    summary: "one value, with read, write and compare-and-set",
    init,
    key: (state) => textOf(state),
    step(state, call, output) {
      switch (call.f) {
        case "read":
          return output === undefined || areEqual(output, state) ? state : undefined;
        case "write":
          return call.value;
        case "cas": {
          const swaps = areEqual(state, call.value[0]);
          if (output !== undefined && swaps !== output) return undefined;
          return swaps ? call.value[1] : state;
        }
      }
    },
    observes: (call, output) => call.f === "read" || (call.f === "cas" && output === false),
    access(call, output) {
      switch (call.f) {
        case "read":
          return output === undefined ? {} : { reads: output };
        case "write":
          return { writes: call.value };
        case "cas":
          return output === false
            ? { excludes: call.value[0] }
            : { reads: call.value[0], writes: call.value[1] };
      }
    },
    blind: (call, output) =>
      call.f === "cas" && output === true
        ? { input: { f: "write", value: call.value[1] }, output: null }
        : undefined,
    describe(call, output) {
      switch (call.f) {
        case "read":
          if (output === undefined) return "read something";
          return output === null ? "found it empty" : `read ${show(output)}`;
        case "write":
          return call.value === null ? "emptied it" : `wrote ${show(call.value)}`;
        case "cas": {
          const [from, to] = call.value.map((value) => (value === null ? "empty" : show(value)));
          const set = `set it from ${from} to ${to}`;
          if (output === true) return set;
          return output === false ? `could not ${set}` : `tried to ${set}`;
        }
      }
    },
  };
}
