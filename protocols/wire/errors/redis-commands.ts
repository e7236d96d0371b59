/** The flags by which Redis 7 rejects a command. A subcommand is written as in `COMMAND`: XGROUP|CREATE. */

/** The commands with the flag `denyoom`, and the other ones with `write`. */
const GROWS =
  /^(SET(NX|EX|BIT|RANGE)?|PSETEX|MSET(NX)?|GETSET|APPEND|(IN|DE)CR(BY)?|H?INCRBYFLOAT|[HZ]INCRBY|H(M?SET|SETNX)|[LR]PUSHX?|LINSERT|LSET|B?LMOVE|B?RPOPLPUSH|(S|Z|X|PF|GEO)ADD|[SZ](UNION|INTER|DIFF)STORE|(ZRANGE|GEOSEARCH)STORE|GEORADIUS(BYMEMBER)?|BITOP|BITFIELD|PF(MERGE|DEBUG)|COPY|SORT|RESTORE(-ASKING)?|XSETID|XGROUP\|CREATE(CONSUMER)?|FUNCTION\|(LOAD|RESTORE))$/;
const WRITES =
  /^([HX]?DEL|UNLINK|GETDEL|GETEX|P?EXPIRE(AT)?|PERSIST|RENAME(NX)?|S?MOVE|B?[LR]POP|B?[LZ]MPOP|SPOP|B?ZPOP(MIN|MAX)|[LSZ]REM|ZREMRANGEBY\w+|[LX]TRIM|X(ACK|CLAIM|AUTOCLAIM|READGROUP)|XGROUP\|(DELCONSUMER|DESTROY|SETID)|FLUSH(DB|ALL)|SWAPDB|MIGRATE|FUNCTION\|(DELETE|FLUSH))$/;
/** The commands with the flag `loading`. */
const WHILE_LOADING =
  /^(AUTH|HELLO|SELECT|INFO|ECHO|QUIT|RESET|READ(ONLY|WRITE)|MULTI|EXEC|DISCARD|(UN)?WATCH|[PS]?(UN)?SUBSCRIBE|S?PUBLISH|TIME|ROLE|LASTSAVE|MONITOR|DEBUG|SHUTDOWN|REPLCONF|(CLIENT|COMMAND|CONFIG|PUBSUB|ACL|SLOWLOG|LATENCY|SENTINEL)(\|.*)?|.*\|HELP)$/;

/** The commands whose flags depend on their first argument. */
export const CONTAINERS = /^(XGROUP|FUNCTION|SCRIPT)$/;

export function flagsOf(command: string): { readonly [flag in "write" | "denyoom" | "loading"]: boolean } {
  const denyoom = GROWS.test(command);
  return { write: denyoom || WRITES.test(command), denyoom, loading: WHILE_LOADING.test(command) };
}
