/** Every type that the entry point gained: one that is missing fails the type check. */
export type { AckQueueClient, Checked, Connected, Connecting, LogClient, MariadbSettings, Omission, Omissions, ProtocolClients, RedisCommands, RedisSettings, Scope, SqlConnection, SqlSettings, StoredKey, StoredKeys } from "faultline";
