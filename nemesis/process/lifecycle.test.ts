import { expect, it } from "vitest";
import { seededRandom } from "../../core/runtime/random.ts";
import { compactKill, kill } from "./lifecycle.ts";

it.each([kill, compactKill])(
  "$name counts its victims before a heal, which a script may omit",
  async (fault) => {
    const processes = { state: () => "running", kill: async () => null };
    const cluster = { nodes: ["n1", "n2"], can: { processes, admin: { compact: async () => null } } };
    const runtime = {
      random: seededRandom(1),
      clock: { monotonic: () => 0 },
      timer: (_, fire) => fire(),
      trace() {},
    };
    const injector = fault.open(cluster as never, runtime as never);
    await injector.invoke(`start-${fault.name}`, { target: "all", afterMs: 5 });
    expect(injector.bites()).toBe(2);
  },
);
