import { expect, it } from "vitest";
import * as calls from "../../checkers/catalogue/calls.ts";
import { Budget } from "../../core/checker.ts";
import { History } from "../../core/history/history.ts";
import { seededRandom } from "../../core/runtime/random.ts";
import { sequentialVerdict } from "./sequential-registers.ts";

/** Tries every interleaving of the clients. A call of unknown outcome is its client's last, and may be left out. */
function hasOrder(clients, held): boolean {
  if (clients.every((each) => each.every(({ type }) => type === "info"))) return true;
  return clients.some(([call, ...rest], i) => {
    if (call === undefined) return false;
    const { f, input, output } = call;
    const goOn = (value) => hasOrder(clients.with(i, rest), value);
    if (f === "read") return output === held && goOn(held);
    if (f === "write") return goOn(input);
    return output === false ? input[0] !== held && goOn(held) : input[0] === held && goOn(input[1]);
  });
}

it("agrees with a trial of every order", () => {
  const random = seededRandom(1);
  const value = () => random.pick([1, 2, 3]);
  const seen = new Set<string>();
  for (let i = 0; i < 1_000; i++) {
    const [clients, events, init] = [[[], [], []], [], random.pick([null, 1])];
    for (let n = 0; n < 7; n++) {
      const [process, f] = [random.pick([0, 1, 2]), random.pick(["read", "write", "write", "cas"])];
      if (clients[process].at(-1)?.type === "info") continue;
      const type = f !== "read" && random.chance(0.2) ? "info" : "ok";
      const input = { read: null, write: value(), cas: [value(), value()] }[f];
      const output = {
        read: random.pick([null, 1, 2, 3]),
        write: null,
        cas: type === "info" || random.chance(0.6),
      }[f];
      clients[process].push({ f, type, input, output });
      events.push({ process, f, type: "invoke", value: input }, { process, f, type, value: output });
    }
    const history = new History(events.map((event, index) => ({ ...event, index, time: index })));
    const broken = { validity: "invalid", anomalies: [{ witness: [0, 4] }] };
    const model = { specification: { calls: calls.casRegister }, conventions: { init }, origin: {} };
    const { validity } = sequentialVerdict(broken as never, model as never, history, new Budget(1e6));
    expect(validity, JSON.stringify([init, clients])).toBe(hasOrder(clients, init) ? "valid" : "invalid");
    seen.add(validity);
  }
  expect(seen.size).toBe(2);
});
