import { expect, it } from "vitest";
import { seededRandom } from "../../core/runtime/random.ts";
import { SECOND } from "../../core/runtime/runtime.ts";
import { historyOf, killed, type Response, steady } from "../../core/timeline/testing/model-server.ts";
import { compareLoad, SUCCEEDED } from "../compare/load.ts";
import { Measured } from "./measured.ts";
import type { Sample } from "./metric.ts";

const LOST: Response = { error: "read ECONNRESET", type: "fail" };

/** The power is off from 5 s to 6 s, and the node serves again at 7 s. The clients keep their connections, and take turns unless they are mixed. */
function runWith(clients: number, isMixed: boolean): never {
  const random = seededRandom(1);
  const requests = steady(20, 0.05, ["n1"], ["write"]).map((each, i) => ({
    ...each,
    process: isMixed && i > clients ? random.below(clients) : i % clients,
  }));
  const isDown = (at: number): boolean => at > 5 && at < 7;
  const isDead = (at: number): boolean => {
    const { process } = requests.find((each) => each.at === at);
    return requests.find((each) => each.process === process && each.at > 5)?.at === at;
  };
  const history = historyOf(
    requests,
    ({ at }) => (isDead(at) ? LOST : isDown(at) ? { error: "UNAVAILABLE" } : {}),
    killed(["n1"], 5, 6, "power"),
  );
  const result = { verdicts: [], phases: { load: 0, recovery: 20 * SECOND } };
  return { plan: { timeout: 5 }, history, trace: [], result } as never;
}

function unservedWith(clients: number, isMixed: boolean): Sample | undefined {
  return new Measured(runWith(clients, isMixed), { duration: 20 * SECOND }).samples(["unserved"]).unserved;
}

it("counts the requests of an outage", () => {
  expect(unservedWith(1, false)).toEqual({ value: 10 });
});

it.each([30, 90])(
  "gives bounds if the dead connections of %i clients hide when the node was back",
  (clients) => {
    const { value, most } = unservedWith(clients, false);
    expect([value <= 10, most >= 10]).toEqual([true, true]);
  },
);

it("counts no dead connection to a node that serves again", () => {
  expect(unservedWith(90, true).most).toBeLessThan(11);
});

it("calls no run worse than another for its dead connections", () => {
  const row = compareLoad(runWith(1, false), runWith(200, false)).find(({ name }) => name === SUCCEEDED);
  expect(row).toMatchObject({ standing: "same", doubt: expect.stringContaining("connections dead") });
});
