import { expect, it } from "vitest";
import type { DiskFault } from "../../core/cluster.ts";
import { DiskHealth } from "./health.ts";

it.each<[DiskFault, { [effect: string]: number }, boolean, boolean]>([
  [{ kind: "slow", latency: 1 }, { slowed: 1 }, false, false],
  [{ kind: "lying-sync" }, { liedSyncs: 1 }, false, false],
  [{ kind: "full" }, {}, true, false],
  [{ kind: "full" }, { full: 1 }, true, true],
  [{ kind: "error", probability: 1 }, { errors: 1 }, true, true],
  [{ kind: "sync-error" }, { syncErrors: 1 }, true, true],
])("%j with the effects %j excuses an exit: %s, and after its heal: %s", (fault, effects, during, after) => {
  const health = new DiskHealth();
  const excuse = health.begin();
  health.injecting(fault);
  health.injected(fault, 0, true);
  expect(excuse.isValid).toBe(during);
  health.healed(effects, [fault]);
  expect(excuse.isValid).toBe(after);
  health.exited("EIO");
  expect(health.omissions("n1")).toMatchObject(after ? [{ what: "the exit of n1", detail: "EIO" }] : []);
  expect(health.begin().isValid).toBe(false);
});

it("excuses an exit only while damage is on the disk", () => {
  const health = new DiskHealth();
  const damage = { kind: "damage", file: "", bits: 1 } as const;
  const after = (fault: DiskFault, hits: number): boolean => {
    health.injected(fault, { hits }, false);
    health.healed({});
    return health.begin().isValid;
  };
  const repair = { kind: "repair" } as const;
  expect([after(damage, 0), after(damage, 8), after(repair, 0), after(repair, 1)]).toEqual([
    false,
    true,
    true,
    false,
  ]);
});
