import { expect, it } from "vitest";
import { ConnectionFaults } from "./connections.ts";
import { portsIn } from "./sockets.ts";

const [SERVER, CALLER] = ["10.0.0.1", "10.0.0.2"];

it.each([2379, 50051, 65000])("finds the replies of an older connection to the port %i", (port) => {
  const listening = { [SERVER]: portsIn(`LISTEN 0 511 *:${port} *:*\nLISTEN 0 128 [::]:22 [::]:*\n`) };
  const fateOf = (from, to, ports) => {
    const faults = new ConnectionFaults();
    faults.add(1, [[from, to]], { aim: { at: "reply" } }, listening);
    return faults.fate(from, to, { ports, flags: { ack: true }, length: 10, seq: 1, ack: 1 }, 0);
  };
  expect([fateOf(SERVER, CALLER, [port, 55000]), fateOf(CALLER, SERVER, [55000, port])]).toEqual([
    "reset",
    0,
  ]);
});
