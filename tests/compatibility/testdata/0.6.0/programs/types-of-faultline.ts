/** Every type that the entry point gained: one that is missing fails the type check. */
export type { FunctionForm, Functions, MemberChanges, NamedMember, OperatorRequests, ServiceTls, Transfers } from "faultline";
