import { expect, it } from "vitest";
import { run } from "../../core/runner/run.ts";
import { OwnWrites } from "../../workloads/etcd/client/outside-writes.ts";
import { builtins, clientOf } from "../registry.ts";
import { placeOf, resolveNames, testOf } from "./assemble.ts";
import { resolve } from "./resolve.ts";

const PUT = { kind: "put", key: "hello", value: "world" };

/** A simulated run whose writes are noted as those of a real run are. `outside` are sent by an unnoted client after the load. */
async function audited(input, outside = [], mangle = (request) => request) {
  const resolved = resolveNames(resolve({ nodes: 3, duration: 3, rate: 40, seed: 1, faults: [], ...input }));
  const own = new OwnWrites();
  let unnoted = null;
  const noting = (api) => {
    unnoted = api;
    const request = (each, caller) => api.request(mangle(each), caller);
    return own.noting({ request, watch: (...all) => api.watch(...all), close: () => api.close() });
  };
  const test = { ...testOf(resolved), place: placeOf(resolved, undefined, undefined, { noting }) };
  let found = "not asked";
  const audit = ({ booted: { cluster, runtime } }) => ({
    limit: 60e9,
    async play() {
      const apis = cluster.nodes.map((node) => cluster.api(node));
      for (const request of outside) await unnoted.request(request);
      found = await own.outsideWrite(apis, runtime);
    },
  });
  await run({ ...test, stages: [...test.stages, audit] }, { record() {}, messages: false });
  return found;
}

const NAMES = builtins.workloads.filter((each) => clientOf(each) === "etcd").map(({ name }) => name);

it.each(NAMES)("all writes of the workload %s count as its own", async (workload) => {
  expect(await audited({ workload, faults: ["kill"], faultInterval: 1 })).toBeUndefined();
  // Two workloads lock out a client without a password, and one sends nothing.
  if (!["api", "rights", "none"].includes(workload))
    expect(await audited({ workload, duration: 1 }, [PUT])).toMatch(/"hello"/);
});

it.each([
  ["a new key", [PUT], /outside client wrote the key "hello" at revision \d+/],
  ["a key that is gone again", [PUT, { kind: "delete-range", key: "hello" }], /"hello"/],
  ["a key of the workload", [{ ...PUT, key: "r0" }], /"r0"/],
])("an outside write of %s is named", async (_, requests, words) => {
  expect(await audited({ workload: "register" }, requests)).toMatch(words);
});

it("a store that mangles values has no excuse", async () => {
  const mangle = (request) =>
    request.kind === "put" ? { ...request, value: `${request.value}000` } : request;
  expect(await audited({ workload: "register" }, [PUT], mangle)).toBeUndefined();
});
