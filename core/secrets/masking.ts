/** Masks the parts of a run. Their structure and their verdicts stay as they are. */

import { withClusterNodes } from "../history/cluster-nodes.ts";
import { History } from "../history/history.ts";
import type { Op } from "../history/op.ts";
import { withProbes } from "../history/probe-records.ts";
import { MASK, type Secrets, type TextChange, withTexts } from "./secrets.ts";

/** The fields that programs read. A password such as "invalid" must not change them. */
const STRUCTURAL =
  /^(?:validity|checker|name|anomaly|guarantee|kind|type|f|faults?|nodes?|service|from|to|role|protocol|system|workload|client|place|backend|state|status|verdict|presence|outcome|tone)$/;

export function isStructural(field: string): boolean {
  return STRUCTURAL.test(field);
}

/** Adds the secrets that the texts of `data` give away. */
export function learnFrom(data: unknown, secrets: Secrets): void {
  withTexts(data, (text, field) => {
    if (field !== undefined) secrets.learn(text);
    return text;
  });
}

/** Masks a result, a trace or the like. */
export function masked<T>(data: T, secrets: Secrets, replace?: (found: string) => string): T {
  return secrets.size === 0 ? data : withTexts(data, maskingOf(secrets, replace));
}

export function maskingOf(secrets: Secrets, replace?: (found: string) => string): TextChange {
  return (text, field) => {
    const changed = secrets.mask(text, replace);
    if (changed === text) return text;
    return (field === undefined || isStructural(field)) && /^[a-z -]+(?:-\d+)?$/.test(text) ? text : changed;
  };
}

/** Masks a line of a log, or the message of an error. */
export function maskedText(text: string, secrets: Secrets): string {
  secrets.learn(text);
  return secrets.mask(text);
}

export function withMaskedError(event: Op, secrets: Secrets): Op {
  if (!("error" in event) || event.error === undefined) return event;
  const error = maskedText(event.error, secrets);
  return error === event.error ? event : { ...event, error };
}

export function withEvents(history: History, change: (event: Op) => Op): History {
  const events = history.events.map(change);
  if (events.every((event, i) => event === history.events[i])) return history;
  const { clusterNodes, probes } = history.columns;
  const changed = withProbes(withClusterNodes(new History(events), clusterNodes), probes);
  return history.columns.unfinished ? changed.unfinished() : changed;
}

/** Masks are numbered in `found`, so that values that differ stay different for whatever explains the history. */
export function maskedHistory(
  history: History,
  secrets: Secrets,
  found = new Map<string, number>(),
): History {
  if (secrets.size === 0) return history;
  const numbered = (secret: string): string => {
    if (!found.has(secret)) found.set(secret, found.size + 1);
    return `${MASK}${found.get(secret)}${MASK}`;
  };
  const mask = (text: string): string => secrets.mask(text, numbered);
  return withEvents(history, (event) => {
    const [key, value] = [event.key && mask(event.key), withTexts(event.value, mask)];
    const isSame = key === event.key && value === event.value;
    return withMaskedError(isSame ? event : { ...event, value, ...(key && { key }) }, secrets);
  });
}
