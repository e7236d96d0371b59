import { expect, it } from "vitest";
import { seededRandom } from "../../core/runtime/random.ts";
import { compactKill, kill, restart } from "./lifecycle.ts";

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
    expect(injector.hits()).toBe(2);
  },
);

it.each([{}, { afterSystemCall: { name: "fsync" } }])(
  "never lets a kill stand in for the power loss of a restart with %j",
  async (more) => {
    const cluster = { nodes: ["n1"], can: { processes: { state: () => "running", kill: async () => null } } };
    const runtime = { random: seededRandom(1), clock: { monotonic: () => 0 }, timer() {}, trace() {} };
    const value = { target: "all", downMs: 1, everyMs: 50, power: true, ...more };
    const started = restart.open(cluster as never, runtime as never).invoke("start-restart", value);
    await expect(started).rejects.toThrow(/power/);
  },
);
