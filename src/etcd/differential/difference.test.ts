import { describe, expect, it } from "vitest";
import { ApiError } from "../../../workloads/etcd/client/api.ts";
import { pageAt } from "../../campaign/output/files.ts";
import type { VersionComparison } from "./comparison.ts";
import { CRASH, differenceOf, signatureOf } from "./difference.ts";
import { brief, bytes, comparable } from "./outcome.ts";
import { summaryOfVersions, verdictOf } from "./output.ts";
import { sidesOf } from "./sides.ts";

const denied = new ApiError("PERMISSION_DENIED", "etcdserver: permission denied", true);

describe("a difference", () => {
  it.each([
    [
      { a: 1, b: { c: [1, 2] } },
      { a: 1, b: { c: [1, 3], d: "" } },
      "responses",
      "b.c.1: 2; b.d: absent",
      'b.c.1: 3; b.d: ""',
    ],
    [
      { n: ["a", "b"] },
      { n: ["a"] },
      "responses",
      "n: only this one has b",
      "n: nothing that the other lacks",
    ],
    [["a", "b"], ["b", "a"], "responses", '0: "a"; 1: "b"', '0: "b"; 1: "a"'],
    [{ a: 1 }, denied, "errors", "OK", "PERMISSION_DENIED: etcdserver: permission denied"],
    [CRASH, { a: 1 }, "errors", CRASH, "OK"],
  ])("between %j and %j shows what differs", (one, other, area, old, next) => {
    expect(differenceOf("r", [one, other])).toMatchObject({ area, request: "r", old, new: next });
  });

  it("is none if only ids, terms and tokens differ", () => {
    const response = (own: bigint) =>
      comparable({ header: { clusterId: own, memberId: own, raftTerm: own, revision: 3n }, token: `${own}` });
    expect(differenceOf("r", [response(1n), response(2n)])).toBeUndefined();
  });

  it("has the signature of another in the same fields", () => {
    const signature = (one: object, other: object) => signatureOf(differenceOf("range", [one, other]));
    const first = signature({ kvs: [{ version: "1" }] }, { kvs: [{ version: "2" }] });
    expect(signature({ kvs: [0, { version: "7" }] }, { kvs: [0, { version: "9" }] })).toBe(first);
    expect(signature({ kvs: [{ value: "1" }] }, { kvs: [{ value: "2" }] })).not.toBe(first);
  });
});

it("a request is shown without its defaults", () => {
  expect(brief({ key: bytes("k"), lease: 0n, prevKv: false, ops: [], filters: [0] })).toBe(
    '{"key":"k","filters":[0]}',
  );
});

describe("a comparison", () => {
  const side = { name: "<s>", version: "<i>" };
  const empty: VersionComparison = {
    old: side,
    new: side,
    backend: "processes",
    seed: 0,
    compared: { cases: 1, randomRequests: 0 },
    differences: [],
    same: [],
    notCompared: [],
    performance: [],
  };

  it("is unknown if a server has not answered", () => {
    expect(verdictOf(empty)).toBe("same");
    expect(verdictOf({ ...empty, notCompared: [{ request: "r", reason: "late" }] })).toBe("unknown");
  });

  it("keeps what servers say as text in its page", () => {
    const page = pageAt(
      "page.html",
      summaryOfVersions({ ...empty, differences: [differenceOf("r", ["<u>", "x"])] }),
    );
    expect(page).toContain("&lt;u&gt;");
    expect(page).not.toMatch(/<[siu]>/);
  });
});

describe("the sides", () => {
  it("both run in containers if one is an image", () => {
    const [binary, image] = sidesOf(["./etcd", "etcd:v3.6.4"], {});
    expect(binary.plan).toMatchObject({ place: "docker", etcd: { binary: "./etcd" } });
    expect(image.plan).toMatchObject({ place: "docker", etcd: { image: "etcd:v3.6.4" } });
  });

  it.each([
    ["etdc", undefined, "etdc is not on the PATH"],
    ["", undefined, "a version is empty"],
    ["raftkv", "simulated", "use processes or docker"],
    ["etcd:v3.6.4", "processes", "--place docker"],
  ])("%j at %s is refused", (name, place, message) => {
    expect(() => sidesOf(["raftkv", name], { place })).toThrow(message);
  });
});
