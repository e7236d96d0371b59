/**
 * The table of README.md: runs every workload in the simulator, encodes its requests as the gRPC client does,
 * and reads them with the protobuf descriptors. `--update` rewrites the table.
 */
import { readFileSync } from "node:fs";
import { type DescField, type DescMessage, fromBinary } from "@bufbuild/protobuf";
import { type ReflectMessage, reflect } from "@bufbuild/protobuf/reflect";
import { expect, it } from "vitest";
import { run } from "../../core/runner/run.ts";
import { assemble } from "../../src/run/assemble.ts";
import type { KvApi, KvRequest } from "../../workloads/etcd/client/api.ts";
import { workloads } from "../../workloads/index.ts";
import { parsePlan } from "../plan.ts";
import { methodSchemas } from "../raftkv/api/schema.ts";
import {
  callOf,
  campaignCall,
  isSpecial,
  keepAliveCall,
  leaderCall,
  lockCall,
  snapshotCall,
} from "./client/calls.ts";
import { fromCreate } from "./client/watch.ts";
import { type WatchRequest, WatchService } from "./protocol/generated/rpc.ts";

/** By RPC, or by RPC and field. */
const NOT_SENT: { readonly [what: string]: string } = {
  "Cluster.MemberAdd": "it changes the quorum, so it is a fault: `membership`",
};

const methods = [...methodSchemas()].filter(([path]) => !path.startsWith("/grpc."));
const requestTypes = new Set(methods.map(([, { input }]) => input));

/** A request within a request has rows of its own. */
function inner({ message }: DescField): DescMessage | undefined {
  return message !== undefined && !requestTypes.has(message) ? message : undefined;
}

/** Every field, and every value of an enumeration. */
function fieldsOf(type: DescMessage, prefix = ""): string[] {
  return type.fields.flatMap((field) => {
    const path = prefix + field.name;
    const message = inner(field);
    if (field.enum !== undefined) return field.enum.values.map(({ name }) => `${path}=${name}`);
    return message !== undefined && message.fields.length > 0 ? fieldsOf(message, `${path}.`) : [path];
  });
}

/** Those that are not at their zero value. */
function fieldsIn(message: ReflectMessage, prefix = ""): string[] {
  return message.fields.flatMap((field) => {
    const path = prefix + field.name;
    const values = field.fieldKind === "list" ? [...message.get(field)] : [message.get(field)];
    if (field.enum !== undefined)
      return values.map((value) => `${path}=${field.enum?.value[value as number]?.name}`);
    if (!message.isSet(field)) return [];
    if (inner(field) === undefined) return [path];
    return [path, ...values.flatMap((value) => fieldsIn(value as ReflectMessage, `${path}.`))];
  });
}

type Call = { readonly path: string; readonly request: Uint8Array };

function encoded(request: KvRequest): Call {
  if (!isSpecial(request)) return callOf(request);
  if (request.kind === "lock")
    return request.value === undefined ? lockCall(request) : campaignCall(request, request.value);
  if (request.kind === "lease-keep-alive") return keepAliveCall(request.id);
  if (request.kind === "authenticate") throw new Error("no client sends that");
  return request.kind === "leader" ? leaderCall(request) : snapshotCall();
}

function overheard(api: KvApi, hear: (call: Call) => void): KvApi {
  const { path, requestSerialize } = WatchService.watch;
  const onStream = (requestUnion: WatchRequest["requestUnion"]) =>
    hear({ path, request: requestSerialize({ requestUnion }) });
  return {
    request(request, caller) {
      hear(encoded(request));
      return api.request(request, caller);
    },
    watch(request, handlers, caller) {
      const createRequest = fromCreate(request);
      onStream({ $case: "createRequest", createRequest });
      const watch = api.watch(request, handlers, caller);
      return {
        ...watch,
        requestProgress() {
          onStream({ $case: "progressRequest", progressRequest: {} });
          watch.requestProgress();
        },
        cancel() {
          onStream({ $case: "cancelRequest", cancelRequest: { watchId: createRequest.watchId } });
          watch.cancel();
        },
      };
    },
    close: () => api.close(),
  };
}

/** "RPC" and "RPC field" for all that a workload sends. Each run is long enough to send what is rare in it. */
async function sentBy(name: string): Promise<Set<string>> {
  const size =
    name === "api" ? { duration: 40, rate: 300 } : { duration: 20, rate: name === "kv" ? 250 : 40 };
  const test = assemble(parsePlan({ workload: name, nodes: 1, faults: [], seed: 1, ...size }));
  const sent = new Set<string>();
  const hear = ({ path, request }: Call): void => {
    const method = methodSchemas().get(path);
    if (method === undefined) throw new Error(`no method ${path}`);
    const rpc = `${method.parent.name}.${method.name}`;
    sent.add(rpc);
    for (const field of fieldsIn(reflect(method.input, fromBinary(method.input, request))))
      sent.add(`${rpc} ${field}`);
  };
  const { workload } = test;
  const open: typeof workload.open = (api, ...rest) => workload.open(overheard(api, hear), ...rest);
  const { result } = await run(
    { ...test, workload: { ...workload, open } },
    { record() {}, messages: false },
  );
  expect(result.validity, `${name}: ${result.summary}`).not.toBe("invalid");
  return sent;
}

const code = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(", ");

it("README.md says which workloads send each RPC and field, and why the rest is not sent", async () => {
  const sent = new Map<string, Set<string>>();
  for (const { name } of workloads) if (name !== "none") sent.set(name, await sentBy(name));
  const rows: string[] = [];
  const unsent = new Set<string>();
  for (const [, method] of methods) {
    const rpc = `${method.parent.name}.${method.name}`;
    const fields = fieldsOf(method.input);
    const bySenders = new Map<string, string[]>();
    for (const what of fields.length === 0 ? [rpc] : fields.map((field) => `${rpc} ${field}`)) {
      const senders = [...sent].filter(([, all]) => all.has(what)).map(([name]) => name);
      const gap = [...sent.values()].some((all) => all.has(rpc)) ? what : rpc;
      if (senders.length === 0) unsent.add(gap);
      const cell = senders.length === 0 ? `none: ${NOT_SENT[gap]}` : code(senders);
      bySenders.set(cell, [...(bySenders.get(cell) ?? []), ...what.split(" ").slice(1)]);
    }
    for (const [cell, names] of bySenders) rows.push(`| ${rpc} | ${code(names)} | ${cell} |\n`);
  }
  expect([...unsent].sort()).toEqual(Object.keys(NOT_SENT).sort());
  const page = new URL("./README.md", import.meta.url);
  const table = `| RPC | Fields | Sent by |\n|---|---|---|\n${rows.join("")}`;
  const text = readFileSync(page, "utf8").replace(/^\| RPC \| Fields .*\n(\|.*\n)*/m, () => table);
  await expect(text).toMatchFileSnapshot("./README.md");
});
