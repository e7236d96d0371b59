/** Loads a project again for one run, so that nothing which an earlier run has left in its modules reaches that run. */
import { setImmediate } from "node:timers/promises";
import { current, type Inputs } from "../../cluster/simulator/node/current.ts";
import { patchNode } from "../../cluster/simulator/node/patches/index.ts";
import { WALL_EPOCH } from "../../cluster/simulator/world/world.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { MICROSECOND, MILLISECOND } from "../../core/runtime/runtime.ts";
import type { SystemDefinition } from "../../systems/define.ts";
import type { Registry } from "../registry.ts";
import type { Config } from "./config.ts";
import { FreshModules } from "./fresh-modules.ts";
import type { Importer } from "./importer.ts";
import type { LoadEffects } from "./load-effects.ts";

/** Rejects if the files cannot be loaded again. */
export async function reloaded(registry: Registry, first: Importer, isSimulated: boolean): Promise<Registry> {
  if (first.effects.isLasting) throw new Error("it starts a process or a server as it loads");
  if (isSimulated) patchNode();
  const modules = new FreshModules(first);
  const copies = new Map<unknown, unknown>();
  for (const [file, original] of first.exported) {
    const copy = await loading(first.effects, isSimulated, () => modules.importDefault(file));
    const parts = partsOf(copy as Config);
    for (const [i, part] of partsOf(original as Config).entries()) {
      if (parts[i]?.name !== part.name) throw new Error(`it then lacks ${part.name}`);
      copies.set(part, parts[i]);
    }
  }
  const copied = <Part>(parts: readonly Part[]): Part[] =>
    parts.map((part) => (copies.get(part) as Part) ?? part);
  const { systems, workloads, faults, checkers } = registry;
  return {
    ...registry,
    systems: copied(systems),
    workloads: copied(workloads),
    faults: copied(faults),
    checkers: copied(checkers),
  };
}

function partsOf(exported: Config | SystemDefinition): readonly { readonly name: string }[] {
  if ("name" in exported) return [exported, ...(exported.workloads ?? [])];
  const { systems = [], workloads = [], faults = [], checkers = [] } = exported;
  return [...systems.flatMap(partsOf), ...workloads, ...faults, ...checkers];
}

/** Other code may run as soon as `load` waits for something real, so it has the usual functions from then on. */
async function loading(
  effects: LoadEffects,
  isSimulated: boolean,
  load: () => Promise<unknown>,
): Promise<unknown> {
  await setImmediate();
  const resume = effects.suppress();
  current.loading = isSimulated ? fixedInputs() : undefined;
  let isOver = false;
  const end = (): void => {
    if (isOver) return;
    isOver = true;
    current.loading = undefined;
    resume();
  };
  process.nextTick(end);
  return load().finally(end);
}

/** They are the same for all seeds, since a prepared file may hold what was drawn. */
function fixedInputs(): Inputs {
  const random = seededRandom(0).fork("modules");
  let now = 0;
  // A module may wait for the clock in a loop.
  const monotonic = (): number => (now += MICROSECOND);
  return {
    random: () => random.next(),
    fill: (bytes) => bytes.set(bytes.map(() => random.below(256))),
    monotonic,
    uptimeMs: () => monotonic() / MILLISECOND,
    wallMs: () => (WALL_EPOCH + monotonic()) / MILLISECOND,
    adopt: (value) => value,
  };
}
