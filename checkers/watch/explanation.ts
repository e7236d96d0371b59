/** Describes the course of one watch, for the few findings that are explained. */
import type { Nanos } from "../../core/history/op.ts";
import { describe, type ObservedEvent, type ObservedResponse } from "./signature.ts";
import type { WatchStream } from "./stream.ts";

/** Changes of one response that are named. */
const NAMED = 3;

/** How and when a watch first went past `revision`, which it did. */
export function passing(
  { heard }: WatchStream,
  revision: number,
): { readonly words: string; readonly time: Nanos } {
  const past = heard.map(({ response, time }) => ({ ...response, time, reached: reachedBy(response) }));
  const first = past.find((response) => response.reached >= revision);
  // Responses that contradict themselves may vouch for a revision that none of them names.
  if (first === undefined) return { words: `went past revision ${revision}`, time: past.at(-1)?.time ?? 0 };
  const { kind, reached, time } = first;
  return {
    words:
      kind === "progress"
        ? `got a progress notification for revision ${reached}`
        : `got events up to revision ${reached}`,
    time,
  };
}

function reachedBy({ kind, revision, events }: ObservedResponse): number {
  if (kind === "progress") return revision;
  return events.reduce((most, event) => Math.max(most, event.revision), 0);
}

/** The changes of one revision, response by response. */
export function pieces({ heard }: WatchStream, revision: number): string {
  return heard
    .map(({ response: { events } }) => events.filter((event) => event.revision === revision))
    .filter((events) => events.length > 0)
    .map(named)
    .join(", then ");
}

function named(events: readonly ObservedEvent[]): string {
  const rest = events.length - NAMED;
  const quoted = events.slice(0, NAMED).map((event) => `"${describe(event)}"`);
  return [...quoted, ...(rest > 0 ? [`${rest} more`] : [])].join(" and ");
}

/** That a watch waits for a revision which its member had not come to, if that is so. */
export function waiting({ heard, opening: { node = "its node" }, request: { start } }: WatchStream): string {
  const created = heard.find(({ response }) => response.kind === "created")?.response.revision;
  if (created === undefined || start <= created + 1) return "";
  return ` When the watch began, ${node} had only come to revision ${created}: it began in the future, and was to get neither events nor progress notifications until revision ${start}.`;
}
