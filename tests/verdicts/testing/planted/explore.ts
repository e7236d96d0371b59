/** The mistakes of testdata/explore. */
import { FIXED, type Mistake, type Mistakes } from "./mistake.ts";

const RACE = "race condition";

function explored(
  system: string,
  mistake: string,
  faults: string,
  anomaly: string,
  more: Partial<Mistake> = {},
): Mistake {
  return {
    system: `./${system}.mjs`,
    broken: { set: `mistake=${mistake}` },
    search: `explore --faults ${faults}`,
    anomaly: `serial runs: ${anomaly}`,
    ...more,
  };
}

const lockout = { fixedCall: "update card set n = n + ?" };
const audited = { INTENDED: '{"varying":["audit"]}' };

export const RACE_ERROR: Mistake = {
  system: "./race-error.mjs",
  fixed: FIXED,
  search: "explore --faults none",
  anomaly: "errors: server error",
  prints: [/Server error/, /\{ unknown: \[500\] \}/],
};

export const RACES = {
  "field-name": explored("lockout", "lost", "none", RACE, {
    ...lockout,
    prints: ["failed_attempts: 1; expected 2"],
  }),
  "plain-field-name": explored("lockout", "lost", "none", RACE, {
    ...lockout,
    env: { FIELD: "wrong" },
    prints: ["wrong: 1; expected 2"],
  }),
  "race-at-ping": explored("small", "ping", "none", RACE, { env: { SERVICE: "ping" } }),
  "long-prefix": explored("small", "reward", "none", RACE, { env: { SERVICE: "stamps" } }),
  "time-of-day": explored("slots", "twice", "none", RACE, {
    fixedCall:
      "with taken as (update calendar set free = free + interval ? returning free) insert into bookings select free from taken returning starts",
  }),
} satisfies Mistakes;

/** Their services are built on TypeORM, knex and Go's database/sql. */
export const RACES_IN_LIBRARIES = {
  "documents-save": explored("documents", "save", "none", RACE, {
    fixedCall:
      'UPDATE "doc" SET "body" = $1, "version" = "version" + ?, "updatedAt" = CURRENT_TIMESTAMP WHERE ("id" = $2 AND "version" = $3)',
  }),
  "outbox-cursor": explored("outbox", "cursor", "none", RACE, {
    env: { INTENDED: '{"repeated":["broker"]}' },
    fixedCall: 'select * from "outbox" where "sent" = $1 order by "id" asc',
  }),
  "rota-skew": explored("rota", "skew", "none", RACE),
} satisfies Mistakes;

export const IN_DJANGO: Mistakes = {
  "blog-save": explored("blog", "save", "none", RACE, { prints: [/blog\.py:\d/] }),
};

export const UNDER_FAULTS: Mistakes = {
  "fifth-argument": explored("ledger", "giftcard", "kill", "wrong state", {
    env: audited,
    prints: ["giftcard"],
  }),
  "only-argument": explored("ledger", "giftcard", "kill", "wrong state", {
    env: { ...audited, METHODS: "giftcard" },
  }),
  timer: explored("holds", "sweep", "kill", "wrong state"),
  // No serial run charges twice for one key, so this is no repeated operation.
  "two-faults": explored("payments", "third", "lost-reply", "wrong state"),
};
