import { expect, it } from "vitest";
import { demangled } from "./binary.ts";

it.each([
  ["apply.part.0.cold", "apply"],
  ["memcpy@@GLIBC_2.14", "memcpy"],
  ["_Z5applyRK5Entry", "apply"],
  ["_Z5apply5Entry", "apply"],
  ["_ZNK4raft3Log6termAtEm", "raft::Log::termAt"],
  ["_ZN2kv4node5apply17h0123456789abcdefE", "kv::node::apply"],
])("calls the symbol %s %s", (symbol, name) => {
  expect(demangled(symbol)).toBe(name);
});
