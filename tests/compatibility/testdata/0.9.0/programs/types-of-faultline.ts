/** Every type that the entry point gained: one that is missing fails the type check. */
export type {
  Excused,
  FaultEffect,
  KubernetesAttachment,
  NondeterministicModel,
  OptionContext,
  OptionMarks,
  Weakening,
} from "faultline";
