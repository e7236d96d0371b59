/** The user's commands: which one heals which, and their variables. */
import { join } from "shlex";
import { suggestion } from "../../core/plan/names.ts";
import { UsageError } from "../../core/usage-error.ts";
import type { FaultCommand } from "./definition.ts";

export interface Command {
  readonly text: FaultCommand;
  readonly directory: string;
}
export type CommandsByName = { readonly [name: string]: Command | undefined };

const NODE_VARIABLES = ["node", "name", "host", "port", "id", "index"] as const;
/** The values have no character that a shell interprets, so they stay text between any quotes. */
export type NodeVariables = { readonly [name in (typeof NODE_VARIABLES)[number]]: string | number };

/** The command that heals each fault. */
export const HEALS: ReadonlyMap<string, string> = new Map(
  Object.entries({ kill: "start", stop: "start", pause: "resume", partition: "heal" }),
);
/** A supervisor may start a node again. */
const HEAL_OPTIONAL = ["kill", "stop"];
/** Removes what the clients wrote. */
export const CLEANUP = "cleanup";
/** `else` and `end` belong to the Go templates of docker and kubectl. */
const VARIABLE = /\{\{\s*(?!(?:else|end)\b)([A-Za-z][\w.]*)\s*\}\}/g;

export function healOf(fault: string): string {
  return HEALS.get(fault) ?? `heal-${fault}`;
}

/** The command that checks whether the command of a fault has taken effect. */
export function confirmationOf(fault: string): string {
  return `confirm-${fault}`;
}

/** Whether the user has given that command. With a heal of its own, a command of that name is a fault instead. */
export function isConfirmed(fault: string, commands: CommandsByName): boolean {
  return confirmationOf(fault) in commands && !(healOf(confirmationOf(fault)) in commands);
}

/** The faults that commands of these names inject. A command that has a heal of its own is a fault, whatever its name. */
export function faultsOf(names: readonly string[]): string[] {
  const confirmations = names.filter(
    (name) => confirmedBy(name) !== undefined && !names.includes(healOf(name)),
  );
  const others = [...HEALS.values(), CLEANUP, ...confirmations];
  return names.filter((name) => !others.includes(name) && !name.startsWith("heal-"));
}

/** Whether a command names a node and a peer, only a node, or no node. */
export function scopeOf(command: Command): "pair" | "node" | "cluster" {
  const names = variablesIn(command);
  if (names.some((name) => name.startsWith("peer."))) return "pair";
  return names.some((name) => name !== "namespace") ? "node" : "cluster";
}

/** Throws UsageError. */
export function checkCommands(commands: CommandsByName): void {
  const faults = faultsOf(Object.keys(commands));
  for (const [name, command] of Object.entries(commands)) {
    const refuse = (why: string): never => {
      throw new UsageError(`command ${name} ${why}`);
    };
    if (command === undefined) continue;
    if (lineOf(command).trim() === "") refuse("is empty");
    const peers = ["partition", healOf("partition"), confirmationOf("partition")].includes(name)
      ? NODE_VARIABLES
      : [];
    const known = [
      "namespace",
      ...(name === CLEANUP ? [] : NODE_VARIABLES),
      ...peers.map((each) => `peer.${each}`),
    ];
    const unknown = variablesIn(command).find((each) => !known.includes(each));
    if (unknown !== undefined) refuse(`has no variable ${unknown}; ${suggestion(unknown, known)}`);
    const single = known.find((each) => new RegExp(`(?<![{$])\\{${each}\\}`).test(lineOf(command)));
    if (single !== undefined) refuse(`has {${single}}; write {{ ${single} }}`);
    if (!faults.includes(name)) {
      const confirmed = confirmedBy(name);
      if (confirmed !== undefined && !faults.includes(confirmed))
        refuse(`confirms a fault that has no command; add ${confirmed}`);
      if (name !== CLEANUP && confirmed === undefined && !faults.some((fault) => healOf(fault) === name))
        refuse(`heals a fault that has no command; add ${faultHealedBy(name)}`);
      continue;
    }
    const heal = commands[healOf(name)];
    if (heal === undefined && !HEAL_OPTIONAL.includes(name))
      refuse(
        `needs the command ${healOf(name)}${HEALS.has(name) ? "" : `, unless it is misspelt: ${suggestion(name, [...HEALS.keys()])}`}`,
      );
    for (const other of [healOf(name), confirmationOf(name)])
      if (commands[other] !== undefined && scopeOf(commands[other]) === "pair" && scopeOf(command) !== "pair")
        refuse(`names no peer, but ${other} does`);
  }
}

/** The command with the values of its variables filled in. */
export function filled(
  command: Command,
  namespace: string,
  node?: NodeVariables,
  peer?: NodeVariables,
): Command {
  const peers = Object.entries(peer ?? {}).map(([name, value]) => [`peer.${name}`, value]);
  const values: Record<string, unknown> = { namespace, ...node, ...Object.fromEntries(peers) };
  const fill = (word: string | number): string =>
    String(word).replace(VARIABLE, (whole, name: string) => String(values[name] ?? whole));
  return { ...command, text: typeof command.text === "string" ? fill(command.text) : command.text.map(fill) };
}

export function lineOf({ text }: Command): string {
  return typeof text === "string" ? text : join(text.map(String));
}

function variablesIn(command: Command): string[] {
  return [...lineOf(command).matchAll(VARIABLE)].map(([, name]) => name as string);
}

function confirmedBy(name: string): string | undefined {
  return /^confirm-(.+)/.exec(name)?.[1];
}

function faultHealedBy(heal: string): string {
  return [...HEALS].find(([, each]) => each === heal)?.[0] ?? heal.slice("heal-".length);
}
