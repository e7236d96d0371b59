/** Turns an error in a function that computes a setting into a usage error that names the function. */
import { mistake } from "../../checkers/properties/property.ts";
import { UsageError } from "../../core/usage-error.ts";
import { withReplacedHooks } from "./catalogue.ts";

/** A function of a definition has thrown. Unlike other usage errors, it does not say that a plan is impossible. */
export class HookError extends UsageError {}

export function withNamedErrors<System extends { readonly name: string }>(system: System): System {
  return withReplacedHooks(system, (hook, path, role) => {
    if (role !== "setting") return undefined;
    return function (...given) {
      try {
        return hook.apply(this, given);
      } catch (error) {
        if (error instanceof UsageError) throw error;
        const { message } = mistake(`system ${system.name}: ${path}`, error);
        throw new HookError(`${message}; correct that function`, { cause: error });
      }
    };
  });
}
