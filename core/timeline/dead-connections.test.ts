import { expect, it } from "vitest";
import { seededRandom } from "../runtime/random.ts";
import { historyOf, killed, type Request, type Response, steady } from "./testing/model-server.ts";
import { timelineOf } from "./timeline.ts";

const NODES = ["n1", "n2", "n3"];
const LOST: Response = { error: "read ECONNRESET", type: "info" };

/** n1 is down from 2 s to 3 s, and resets even new connections for `booting` seconds more. All clients connect ahead. */
function recoveryWith(clientsPerNode: number, booting: number) {
  const random = seededRandom(1);
  const threads = NODES.length * clientsPerNode;
  const clients = Array.from({ length: threads }, (_, process) => ({ process, since: 0 }));
  const responses = new Map<Request, Response>();
  for (const { at, f, node } of steady(30, 0.05, NODES, ["write"])) {
    const client = clients[NODES.indexOf(node) + NODES.length * random.below(clientsPerNode)];
    const isLost = node === "n1" && at > 2 && (client.since < 3 || at < 3 + booting);
    responses.set({ at, f, node, process: client.process }, isLost ? LOST : {});
    if (isLost) Object.assign(client, { process: client.process + threads, since: at });
  }
  const history = historyOf(
    [...responses.keys()],
    (each) => responses.get(each),
    killed(["n1"], 2, 3, "power"),
  );
  const timeline = timelineOf(history);
  const { least, length, most, isUnresolved } = timeline.recoveryOf(timeline.faults[0]);
  return { least: least / 1e9, length: length / 1e9, most: most / 1e9, isUnresolved };
}

it.each([1, 10, 50])(
  "takes no dead connection of %i idle clients for a node that does not serve",
  (clients) => {
    expect(recoveryWith(clients, 0)).toMatchObject({ least: 0, length: 0, isUnresolved: true });
  },
);

it.each([1, 10, 50])("still sees a node that resets the new connections of %i clients", (clients) => {
  const { least, most } = recoveryWith(clients, 6);
  expect(least).toBeGreaterThan(5);
  expect(least).toBeLessThanOrEqual(6);
  expect(most).toBeGreaterThanOrEqual(6);
});
