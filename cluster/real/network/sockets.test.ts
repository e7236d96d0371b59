import { expect, it } from "vitest";
import { peersIn } from "./sockets.ts";

it("orders open and closed connections by their last data, and leaves out those that were never accepted", () => {
  const listing = [
    "ESTAB      0 0 10.0.0.14:40001 10.0.0.11:2379 timer:(keepalive,39sec,0)",
    "\t cubic rto:204 bytes_sent:90 lastsnd:20000 lastrcv:3",
    "TIME-WAIT  0 0 10.0.0.14:40002 10.0.0.12:2379 timer:(timewait,55sec,0)",
    "\t",
    "TIME-WAIT  0 0 10.0.0.14:40003 10.0.0.15:2379 timer:(timewait,4.100ms,0)",
    "SYN-SENT   0 1 10.0.0.14:40004 10.0.0.16:2379 timer:(on,900ms,0)",
    "\t cubic rto:1000",
    "ESTAB      0 0 [::ffff:10.0.0.14]:40005 [::ffff:10.0.0.13]:2379",
    "\t cubic rto:204 bytes_sent:90 lastrcv:70000",
    "",
  ].join("\n");
  expect(peersIn(listing)).toEqual(["10.0.0.13", "10.0.0.12", "10.0.0.11", "10.0.0.15"]);
  expect(peersIn("")).toEqual([]);
});
