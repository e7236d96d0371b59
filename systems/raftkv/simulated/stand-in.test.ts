import { expect, it } from "vitest";
import { EtcdServiceOptions } from "../../etcd/options.ts";
import { etcdStandIn } from "./stand-in.ts";

const remarksOf = (given: object) => etcdStandIn(given).remarks?.(EtcdServiceOptions.parse(given));

it("names the options of etcd that it ignores, and only if they are set", () => {
  expect(remarksOf({ electionMs: 500 })).toEqual([]);
  expect(remarksOf({ leaseCheckpoints: true, batchLimit: 1 })).toEqual([
    expect.stringContaining("ignores batchLimit and leaseCheckpoints"),
  ]);
});
