/** A register that counts its changes, as a key of etcd does, and tells the count with every answer. */
import type { Json } from "../../core/history/op.ts";
import type { Model } from "../linearizable/model.ts";
import type { RegisterCall } from "./register.ts";
import { show, textOf } from "./value.ts";

interface Version {
  /** How many changes led to the value; 0 for what was there before all. */
  readonly number: number;
  readonly value: Json;
}

/** What an answer tells: null for what it does not. */
export type VersionResult = readonly [number: number | null, value: Json];

/**
 * Makes the model of a register with versions. A read returns the version and the value; a write or a successful
 * compare-and-set returns the new version. A compare-and-set that found another value must be recorded as `fail`. With
 * `nilIsUnknown`, a read of null says nothing about the value.
 *
 * @example
 * const model = versionedRegister(0);
 */
export function versionedRegister(
  init: Json = null,
  nilIsUnknown = true,
): Model<Version, RegisterCall, VersionResult> {
  return {
    name: "versioned register",
    summary: "one value and how often it was changed, with read, write and compare-and-set",
    init: { number: 0, value: init },
    key: ({ number, value }) => `${number} ${textOf(value)}`,
    step(state, call, output) {
      const reported = output?.[0] ?? undefined;
      if (call.f === "read") {
        const shown = output?.[1] ?? null;
        const isSo =
          (shown === null && (nilIsUnknown || output === undefined)) || textOf(shown) === textOf(state.value);
        return isSo && (reported === undefined || reported === state.number) ? state : undefined;
      }
      if (call.f === "cas" && textOf(call.value[0]) !== textOf(state.value))
        return output === undefined ? state : undefined;
      const number = state.number + 1;
      if (reported !== undefined && reported !== number) return undefined;
      return { number, value: call.f === "cas" ? call.value[1] : call.value };
    },
    observes: ({ f }) => f === "read",
    describe(call, output) {
      const version = output === undefined || output[0] === null ? "" : ` as version ${output[0]}`;
      if (call.f === "read")
        return output === undefined ? "read something" : `read ${show(output[1])}${version}`;
      const [verb, past] = call.f === "cas" ? ["swap", "swapped"] : ["write", "wrote"];
      const values =
        call.f === "cas" ? call.value.map((value) => show(value)).join(" to ") : show(call.value);
      return output === undefined ? `tried to ${verb} ${values}` : `${past} ${values}${version}`;
    },
  };
}
