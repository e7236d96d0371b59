/** The requests that may delete a key, once it is known how a store writes and reads one. */
import { isObject } from "../../../core/history/json.ts";
import { type Candidates, type Request, VALUE } from "./requests.ts";

const WRITING = /(?<![a-z])(set|put|write)(?![a-z])/i;
const DELETING = ["delete", "del", "remove"];

/** Those of the documents come first. The others are the read with the method DELETE, and the write with another verb. */
export function deletesFor(write: Request, read: Request, { deletes }: Candidates): Request[] {
  const bare = withoutValue(write);
  const renamed = DELETING.flatMap((verb): Request[] => {
    // The method is no verb of the store's own.
    const own = JSON.stringify({ ...bare, method: undefined });
    if (!WRITING.test(own)) return [];
    const changed = own.replace(WRITING, (old) => (old === old.toUpperCase() ? verb.toUpperCase() : verb));
    return [bare.method, "DELETE" as const].map((method) => ({ ...JSON.parse(changed), method }));
  });
  const usual = [read, bare].map((request): Request => ({ ...request, method: "DELETE" }));
  // A client's `http.delete` sends no body.
  const all = [...deletes, ...usual, ...renamed].filter(
    ({ method, body }) => method !== "DELETE" || body === undefined,
  );
  return [
    ...new Map(all.map((each) => [JSON.stringify([each.method, each.path, each.body]), each])).values(),
  ];
}

function withoutValue({ method, path, body }: Request): Request {
  const cut = (text: string): string => text.replace(new RegExp(`(&\\w+=|[/ =])?${VALUE}`), "");
  const bodyOf = (part: unknown): unknown => {
    if (typeof part === "string") return cut(part) || undefined;
    if (!isObject(part)) return part;
    const fields = Object.entries(part).flatMap(([name, inner]) =>
      bodyOf(inner) === undefined ? [] : [[name, bodyOf(inner)]],
    );
    return fields.length === 0 ? undefined : Object.fromEntries(fields);
  };
  return { method, path: cut(path), ...(bodyOf(body) !== undefined && { body: bodyOf(body) }) };
}
