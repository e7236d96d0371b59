/** The forms of the functions that workloads on several kinds of client have in common. */
import { z } from "zod";
import type { CounterSignature } from "../checkers/collections/counter.ts";
import type { ConsumerSignature } from "../checkers/collections/offsets.ts";
import type { SetSignature } from "../checkers/collections/set.ts";
import type { TransactionSignature } from "../checkers/transactions/transaction.ts";
import type { WatchSignature } from "../checkers/watch/signature.ts";
import type { Json } from "../core/history/op.ts";
import { SECOND } from "../core/runtime/runtime.ts";
import type { FunctionForm, Functions } from "../core/script/functions.ts";

/** Sums of written numbers, and the numbers that are drawn above them, must stay exact. */
const GREATEST_WRITTEN = 1e14;

export const whole = z.int().min(-GREATEST_WRITTEN).max(GREATEST_WRITTEN);
export const natural = whole.min(0);
export const word = z.string().min(1);

/** A read without an argument. */
export const PLAIN_READ = { isRead: true } as const;

/** A write of a number that no other call writes. */
export const NEW_NUMBER: FunctionForm<number> = {
  argument: whole,
  draw: (serial) => serial,
  unique: (value, key) => [key === undefined ? value : { key, value }],
};

export function keyUnder(prefix: string): z.ZodType {
  return z.string().startsWith(prefix, `it must begin with ${prefix}`);
}

export function setFunctions(): Functions<SetSignature> {
  const sorted = (elements: readonly number[]): number[] => elements.toSorted((a, b) => a - b);
  return {
    add: NEW_NUMBER,
    read: { isRead: true, result: z.array(whole).transform(sorted), resultOf: sorted },
  };
}

export function counterFunctions(): Functions<CounterSignature> {
  return { add: { argument: whole, draw: () => 1 }, read: { isRead: true, result: whole } };
}

/** `key` is an example, whose type all keys have. */
export function transactionFunctions(
  write: "append" | "w",
  key: string | number,
  hasRanges = false,
): Functions<TransactionSignature> {
  const keys = typeof key === "string" ? word : natural;
  const kinds = [
    z.tuple([z.literal("r"), keys, z.null()]),
    z.tuple([z.literal(write), keys, whole]),
    ...(hasRanges ? [z.tuple([z.literal("range"), z.tuple([word, word]), z.null()])] : []),
  ];
  return {
    txn: {
      argument: z.array(z.union(kinds, `expected [r, KEY, null] or [${write}, KEY, NUMBER]`)),
      draw: (serial) => [
        [write, key, serial],
        ["r", key, null],
      ],
      resultOf: (ops) => ops.map((op) => op.slice(0, 3)),
      unique: (ops) => ops.filter(([f]) => f === write),
    },
  };
}

export function consumerFunctions(key: string, keys: z.ZodType): Functions<ConsumerSignature> {
  return {
    send: {
      argument: z.tuple([z.tuple([z.literal("send"), keys, whole])]),
      draw: (serial) => [["send", key, serial]],
      unique: (sends) => sends,
    },
    poll: { argument: z.tuple([z.tuple([z.literal("poll")])]), draw: () => [["poll"]] },
    assign: {
      argument: z.strictObject({ keys: z.array(keys), from: z.enum(["committed", "beginning"]) }),
      example: { keys: [key], from: "beginning" },
    },
    commit: { argument: z.record(z.string(), whole), example: { [key]: 0 } },
  };
}

/** `key` is that of the example. */
export function watchForm(key: string): FunctionForm<WatchSignature["watch"]["in"], Json> {
  const flag = z.boolean();
  const request = z.strictObject({
    ...{ key: word, end: z.string(), start: natural, previous: flag, progress: flag, fragment: flag },
    filters: z.array(z.enum(["no-put", "no-delete"])),
  });
  const time = z.number().min(0);
  const watches = [
    { key, end: "", start: 1, previous: false, progress: false, fragment: false, filters: [] },
  ];
  return {
    isRead: true,
    listens: true,
    leastTimeout: ({ lifetime }) => lifetime,
    argument: z.strictObject({
      watches: z.array(request),
      lifetime: time,
      ask: z.array(time),
      until: z.int().min(0),
      continues: flag,
      keep: flag,
      willResume: z.literal(true).exactOptional(),
      resumes: natural.exactOptional(),
      waited: natural.exactOptional(),
    }),
    example: { watches, lifetime: SECOND, ask: [], until: 0, continues: false, keep: false },
  };
}
