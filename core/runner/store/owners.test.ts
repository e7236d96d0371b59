import { expect, it } from "vitest";
import { Owners } from "./owners.ts";

/** "n1>n2" is a write that n1 redirects and n2 acknowledges. */
function areSeveral(events: string, hasHeartbeats = false): boolean {
  const owners = new Owners();
  for (const event of events.split(" ")) {
    const [asked, server = asked] = event.split(">");
    if (event === "failure") owners.recordFailure();
    else if (event === "heal") owners.recordFault({ f: "heal-fault", type: "ok", value: null });
    else if (event === "fault" || event === "request") {
      owners.recordFault({ f: `start-${event}`, type: "invoke", value: null });
      owners.recordFault({
        f: `start-${event}`,
        type: "ok",
        value: event === "request" ? { outcome: "succeeded" } : {},
      });
    } else owners.recordWrite(asked, server, hasHeartbeats);
  }
  return owners.areSeveral;
}

it.each([
  ["keys with different owners", "n1 n1>n2 n1>n3", true],
  ["a shard that has moved", "n1>n2 request failure n2>n3", true],
  ["owners that redirect to each other under a fault", "fault n1 n1>n2 n2>n1 n1>n2", true],
  ["keys with different owners after a fault", "n3>n1 fault heal n2>n1 n1>n3 n1>n2", true],
  ["an election after a heal", "n3>n1 fault heal n2>n1 n1>n3", false],
  ["one leader", "n1>n2 n3>n2 n2", false],
  ["elections after faults", "n1>n2 fault n1>n3 fault n3>n1", false],
  ["elections that make requests fail", "n1>n2 failure n1>n3 failure n3>n1", false],
  ["two leaders in a split cluster", "fault n1>n2 n3>n4 n1>n2 n3>n4 n1>n2", false],
])("%s", (_, events, expected) => expect(areSeveral(events)).toBe(expected));

it("takes a change after a request for an election if a leader has sent heartbeats", () => {
  expect(areSeveral("n1>n2 request n2>n3", true)).toBe(false);
});
