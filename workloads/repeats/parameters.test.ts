import { expect, it } from "vitest";
import { inNamespace } from "../namespace.ts";
import { parameterOf, takingIds } from "./parameters.ts";

/** A client whose `add` has this source, whatever the compiler of the tests would make of it. */
const clientWith = (source: string): object => ({
  add: Object.assign(() => {}, { toString: () => source }),
});

it.each([
  "(amount, id) => send(amount, id)",
  "(add, id = randomUUID()) => http.post('/c', { add, id })",
  "async add(amount, requestId) {}",
  "function (amount /* a, b */, // (\n request_id,\n) {}",
  "({ n = [1, 2] }, idempotencyKey) => {}",
  "(amount, token = crypto.randomUUID()) => {}",
  "(amount, id = nextId()) => {}",
  "(amount = /[,)]/, id) => import.meta.url",
  "async #add(amount, id = this.#next()) { super.add(); }",
  "[named('add')](amount, id) {}",
])("takes %j for a method with a request id", (source) => {
  expect(takingIds(clientWith(source), { add: 1 })).toEqual(["add"]);
});

it.each([
  "(amount) => send(amount, id)",
  "amount => send(amount, id)",
  "async amount => send(amount, id)",
  '(amount, key = "c") => {}',
  '(amount, id = "c") => {}',
  "(amount, id = DEFAULT_COUNTER) => {}",
  "add(amount, options, callback) {}",
  "add(amount, counterId) {}",
  "add(amount, { id } = {}) {}",
  '(amount, mode = "random") => {}',
  "(amount, session = this.uuid) => {}",
  "(...args) => {}",
  '(amount = ",id,") => {}',
  "function () { [native code] }",
])("gives %j no id", (source) => {
  expect(takingIds(clientWith(source), { add: 1 })).toEqual([]);
});

it.each([
  ["id = randomUUID()", "named"],
  ["traceId = randomUUID()", "guessed"],
  ["label = 'op' + count++", "guessed"],
  ["nonce = Math.random().toString(36)", "guessed"],
  ["timestamp = ++clock", "unclear"],
  ["node = randomNode()", "unclear"],
  ["headers = { trace: randomUUID() }", "unclear"],
])("the parameter %j is %s", (parameter, role) => {
  expect(parameterOf(Reflect.get(clientWith(`(amount, ${parameter}) => {}`), "add"), 1)?.role).toBe(role);
});

it("follows a declaration, and refuses a wrong one", () => {
  const client = { write() {}, delete() {} };
  const positions = { write: 2, delete: 1, cas: 3 };
  expect(takingIds({ ...client, requestIds: true }, positions)).toEqual(["write", "delete"]);
  expect(takingIds({ ...client, requestIds: ["write"] }, positions)).toEqual(["write"]);
  expect(() => takingIds({ ...client, requestIds: ["put"] }, positions)).toThrow("write, delete");
});

it("sees the parameters of a client on an attached cluster, and passes the id on", () => {
  const calls: unknown[] = [];
  const client = {
    read: (_key: string) => null,
    write: (key: string, value: number, id: string) => calls.push([key, value, id]),
    delete: (key: string) => calls.push([key]),
  };
  const attached = inNamespace("register", client, "run") as typeof client;
  expect(takingIds(attached as object, { write: 2, delete: 1 })).toEqual(["write"]);
  attached.write("r0", 1, "x");
  attached.delete("r0");
  expect(calls).toEqual([["run_r0", 1, "x"], ["run_r0"]]);
});
