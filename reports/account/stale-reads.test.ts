import { expect, it } from "vitest";
import { parseHistory } from "../../core/history/notation.ts";
import { etcdMessage } from "../../protocols/wire/etcd/messages.ts";
import { storyOf } from "../explain/story.ts";
import { exchange } from "../testdata/calls.ts";
import { accountLines, lesserSteps } from "./text.ts";

/** The steps that no terminal leaves out, of a wrong read on api-1 at 900 ms. */
function decisive(...messages) {
  const history = parseHistory("900ms 0@api-1 invoke read\n901ms 0@api-1 ok read 1");
  const anomalies = [{ name: "wrong", guarantee: "", explanation: "", witness: [1] }];
  const result = { verdicts: [{ checker: "check", validity: "invalid", anomalies }], nodeEnds: [] };
  const plan = { services: {}, script: [] };
  const story = storyOf({ plan, history, trace: [], messages: messages.flat(), result });
  return accountLines(story)
    .slice(0, story.steps.length)
    .filter((_, i) => !lesserSteps(story).includes(i))
    .map((line) => line.slice(3).trim().replace(/ +/g, " "));
}

function etcd(from, to, ms, method, ...bodies) {
  return exchange(from, to, ms, method, "", ms + 3, { serves: null }).map((message, i) => ({
    ...message,
    decoded: { ...message.decoded, protocol: "grpc" },
    fields: etcdMessage(`/etcdserverpb.KV/${method}`, i === 0 ? "client" : "server", 0, () => bodies[i]),
  }));
}

const put = (ms, key, revision) =>
  etcd("admin-1", "store-2", ms, "Put", { key: btoa(key), value: btoa("new") }, { header: { revision } });
const get = (ms, revision, value = "old") =>
  etcd(
    "api-1",
    "store-1",
    ms,
    "Range",
    { key: btoa("k"), serializable: true },
    {
      header: { revision },
      count: 1,
      kvs: [{ key: btoa("k"), mod_revision: revision, value: btoa(value) }],
    },
  );

it("names the read of etcd that missed a write, and the members that answered both", () => {
  expect(decisive(get(100, 2), put(200, "k", 3), get(300, 2), get(400, 2))).toEqual([
    'admin-1 to store-2: put k "new" revision 3',
    'api-1 to store-1: get k, serializable "old", mod_revision 2; stale since revision 3',
    "read returns 1",
  ]);
});

it.each([
  ["came before the write", [get(100, 2), put(200, "k", 3)]],
  ["overlaps the write", [put(200, "k", 3), get(201, 2)]],
  ["missed only another key", [put(200, "other", 3), get(300, 2)]],
  ["a later read has made up for", [put(200, "k", 3), get(300, 2), get(400, 3, "new")]],
])("calls no read stale that %s", (_, messages) => {
  expect(decisive(...messages)).toEqual(["read returns 1"]);
});

const select = (from, to, ms, reply) => exchange(from, to, ms, "select n", reply, ms + 3, { serves: null });

it("names a reply that another member of any store had already replaced", () => {
  const earlier = [select("api-2", "db-1", 100, "1"), select("api-2", "db-1", 200, "2")];
  expect(decisive(...earlier, select("api-1", "db-2", 300, "1"))).toEqual([
    "api-2 to db-1: select n 2",
    "api-1 to db-2: select n 1; an earlier reply of db-1",
    "read returns 1",
  ]);
  expect(decisive(...earlier, select("api-1", "db-2", 300, "3"))).toEqual(["read returns 1"]);
});
