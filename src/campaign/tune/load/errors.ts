/** Which errors the unserved requests got. Errors that differ only in their numbers count as one. */

import { z } from "zod";
import { groupBy } from "../../../../core/history/group.ts";
import type { History } from "../../../../core/history/history.ts";
import type { RequestRecord } from "../../../../core/result/requests.ts";
import { shortened } from "../../../../reports/html/html.ts";

export const ErrorCount = z.object({ error: z.string(), requests: z.number() }).readonly();
export type ErrorCount = z.infer<typeof ErrorCount>;

const MOST = { errors: 5, characters: 160 };

export function errorsOf(unserved: readonly RequestRecord[], { client }: History): ErrorCount[] {
  const errors = new Map(client.flatMap(({ invokeIndex, error }) => (error ? [[invokeIndex, error]] : [])));
  return commonest(
    unserved.map(({ index }) => {
      const error =
        index === undefined ? "timed out while all clients were busy" : (errors.get(index) ?? "no response");
      return { error: shortened(error.replace(/\s+/g, " "), MOST.characters), requests: 1 };
    }),
  );
}

/** Adds up the counts. The commonest error comes first. */
export function commonest(all: readonly ErrorCount[]): ErrorCount[] {
  return [...groupBy(all, ({ error }) => error.replace(/(?!\b[45]\d\d\b)(?<!\d)\d+/g, "#")).values()]
    .map((same) => ({
      error: same[0]?.error ?? "",
      requests: same.reduce((sum, each) => sum + each.requests, 0),
    }))
    .sort((a, b) => b.requests - a.requests)
    .slice(0, MOST.errors);
}
