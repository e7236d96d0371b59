/** What a stored message between two nodes says, in any store. Its text may be cut short, so it is not parsed as JSON. */
import type { MessageRecord } from "../../core/result.ts";

export interface Gist {
  /** Its type, or else the end of its route. Empty if it has neither. */
  readonly name: string;
  /** The part of the name that a request shares with its reply. */
  readonly stem: string;
  readonly isReply: boolean;
  /** Whether it has any number, flag or error, unlike a mere receipt. */
  readonly hasResult: boolean;
  /** The flag or the status by which it refuses: "success=false", "503". */
  readonly refusal: string | undefined;
  /** Its terms and indexes, by their names. */
  readonly positions: ReadonlyMap<string, string>;
  /** Of a snapshot that is not in chunks: the name of its index. */
  readonly snapshotIndex: string | undefined;
}

const REPLY = /[-_]?(resp|repl(y|ies)|result|rejected|accepted).*/i;
const REFUSAL = /^(ok|\w*(success|grant|accept)\w*)=false|^reject\w*=true/i;

export function gistOf({ what, fields, decoded }: MessageRecord): Gist {
  const type = fields?.type ?? /"(?:type|kind|method|rpc)": ?"([\w.-]{1,30})"/i.exec(what)?.[1];
  const name = type ?? decoded?.operation.split("/").at(-1) ?? "";
  // What follows a bracket may belong to an entry.
  const text = fields ? JSON.stringify(fields) : (what.split("[", 1)[0] as string);
  const values = new Map<string, string>();
  for (const [, field = "", value = ""] of text.matchAll(/\b(\w+)"?: ?(-?\d+|true|false)(?=[,} ])/g))
    if (!values.has(field)) values.set(field, value);
  const status = decoded?.isError ? what.split(" ", 1)[0] : undefined;
  const isSnapshot = /snapshot/i.test(name) && !values.has("offset");
  return {
    name,
    stem: name.replace(REPLY, "").replace(/[-_]?(request|req|args)$/i, ""),
    isReply: decoded?.role === "response" || REPLY.test(name),
    hasResult: values.size > 0 || status !== undefined,
    refusal: [...values].map((pair) => pair.join("=")).find((pair) => REFUSAL.test(pair)) ?? status,
    positions: new Map([...values].filter(([field]) => /term|index/i.test(field))),
    snapshotIndex: isSnapshot ? [...values.keys()].find((field) => /index/i.test(field)) : undefined,
  };
}

/** The term that its sender has reached. A pre-vote only proposes one. */
export function termOf(message: MessageRecord): number | undefined {
  const { positions } = gistOf(message);
  const term = positions.get("term") ?? positions.get("Term");
  const text = `${message.decoded?.operation} ${message.what}`;
  return term === undefined || /pre[-_ ]?(vote|elect)(?!"?: ?false)/i.test(text) ? undefined : Number(term);
}
