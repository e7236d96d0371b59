/**
 * The line of a store's code that sent the wrong reply, or the message that broke a rule of its protocol. Only lines
 * that were on the stack at that moment are named, since code that merely ran earlier is usually innocent.
 */
import type { CallSite } from "../../core/cluster/call-site.ts";
import type { Operation } from "../../core/history/history.ts";
import { CLIENTS } from "../../core/plan/regions.ts";
import type { MessageRecord } from "../../core/result.ts";
import type { Incident, Recording } from "./incident.ts";
import { breachIn } from "./raft.ts";

export interface Sender {
  readonly what: "reply" | "message";
  readonly site: CallSite;
}

/** The message comes before the reply. A service has none, since its account has the line of each call. */
export function sendersOf(
  incident: Incident<Recording>,
  wrong: Operation | undefined = wrongOperationOf(incident),
): Sender[] {
  const { run } = incident;
  if (run.plan?.services !== undefined) return [];
  const sender = (what: Sender["what"], isIt: (message: MessageRecord) => boolean): Sender[] => {
    const [site, ...others] = (run.messages ?? []).flatMap((each) => (isIt(each) && each.site) || []);
    // Several messages may have the same instant, and only what they have in common is certain.
    if (site === undefined || others.some((other) => placeOf(other) !== placeOf(site))) return [];
    const { file, line, text, callers = [] } = site;
    const areShared = others.every((other) => chainOf(other) === chainOf(site));
    return [{ what, site: { file, line, text, ...(areShared && { callers }) } }];
  };
  const breach = breachIn(incident);
  return [
    ...sender(
      "message",
      ({ from, to, sent }) => from === breach?.facts?.node && to !== CLIENTS && sent === breach.time,
    ),
    ...sender("reply", ({ to, arrived }) => to === CLIENTS && arrived === wrong?.completeTime),
  ];
}

/** The operation whose result is wrong, if the checker names one. */
export function wrongOperationOf({ window: { culprit } }: Incident<Recording>): Operation | undefined {
  return culprit?.type === "ok" ? culprit : undefined;
}

/** "The wrong message was sent by raft.ts:221, called by raft.ts:160." */
export function describeSender({ what, site }: Sender): string {
  return `The wrong ${what} was sent by ${chainOf(site)}.`;
}

/** A line with those that called it. */
export function chainOf(site: CallSite): string {
  return [site, ...(site.callers ?? []).slice(0, 2)].map(placeOf).join(", called by ");
}

function placeOf({ file, line }: CallSite): string {
  return `${file}:${line}`;
}
