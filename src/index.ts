/** The public API: what is needed to test a system of one's own, and to run plans from code. */

export { z } from "zod";
// That file is the list of another entry point. Its model `etcd` gives way to the service of that name.
export * from "../checkers/index.ts";
export type { Phenomenon } from "../checkers/isolation/phenomena.ts";
export type { Holds } from "../checkers/properties/property.ts";
export type { Outcomes } from "../checkers/properties/retries.ts";
export type {
  Attachment,
  FaultCommand,
  KubernetesAttachment,
  Secret,
  Tenancy,
} from "../cluster/attached/definition.ts";
export type { Compose, ContainerSystem, Image } from "../cluster/docker/definition.ts";
export { readEnvFile } from "../cluster/services/env-file.ts";
export { digestOfInputs } from "../cluster/services/prepared/inputs.ts";
export { replies } from "../cluster/services/probes.ts";
export type {
  AdminOperations,
  Command,
  LogPatterns,
  NamedMember,
  NodeContext as ProgramContext,
  OperatorRequests,
  Peer,
  Program,
  RealSystem,
  ServiceNodeContext,
  Versions,
} from "../cluster/services/program.ts";
export { testCertificate } from "../cluster/services/tls/certificates.ts";
export { quoted as shellLine } from "../cluster/shell.ts";
export { simulatedBackend } from "../cluster/simulator/backend.ts";
export type {
  Correlation,
  EventKind,
  NodeContext as SimulatedNodeContext,
  NodeHandle,
  SimulatedSystem,
  Simulation,
  SimulationHooks,
  SimulationSettings,
} from "../cluster/simulator/definition.ts";
export type {
  Filter as LockstepFilter,
  Server as LockstepServer,
  TemplateBuilder,
} from "../cluster/simulator/lockstep/definition.ts";
export { type RequestTarget, request, type Service, serve } from "../cluster/simulator/models/rpc.ts";
export type { Client, Handlers, InvokeContext } from "../core/client.ts";
export { DefiniteError } from "../core/client.ts";
export { disksOf, linksOf } from "../core/cluster/abilities.ts";
export { type Noter, noter } from "../core/cluster/client-notes.ts";
export { type Endpoint, type EndpointTls, tlsOf } from "../core/cluster/endpoint.ts";
export type {
  Abilities,
  Ability,
  Admin,
  Aim,
  Backups,
  Clients,
  Clocks,
  Cluster,
  ClusterEvent,
  Commands,
  Cpus,
  DiskFault,
  Disks,
  Events,
  Lag,
  LinkFault,
  LinkHandle,
  Links,
  Logs,
  Maintenance,
  MemberChanges,
  Members,
  Power,
  Processes,
  Quotas,
  Recovery,
  Snapshots,
  StoredKey,
  StoredKeys,
  SystemCall,
  SystemCalls,
  Transfers,
  Turn,
  Upgrades,
} from "../core/cluster.ts";
export type { Fault, FaultEffect, FaultOptions, Injector } from "../core/fault.ts";
export {
  any,
  concat,
  concurrencyLimit,
  cycle,
  empty,
  filter,
  fMap,
  limit,
  map,
  mix,
  once,
  onUpdate,
  phases,
  processLimit,
  repeat,
  type Source,
  synchronize,
  untilOk,
  weightedMix,
} from "../core/generator/combinators.ts";
export {
  boundary,
  type Distribution,
  exponential,
  geometric,
  uniform,
  weighted,
  zipf,
} from "../core/generator/distributions.ts";
export type { Context, OpGenerator, Step } from "../core/generator/generator.ts";
export {
  concurrentKeys,
  everyKey,
  type KeyLimits,
  type RotationOptions,
  rotatingKeys,
  sequentialKeys,
} from "../core/generator/independent.ts";
export { type SimulateOptions, simulate } from "../core/generator/simulate.ts";
export { clients, eachProcess, eachThread, nemesis, onThreads, reserve } from "../core/generator/threads.ts";
export {
  cycleTimes,
  delay,
  delayUntil,
  flipFlop,
  sleep,
  stagger,
  timeLimit,
} from "../core/generator/timing.ts";
export type { Observed, Place, Stage } from "../core/place.ts";
export type { Intended } from "../core/plan/case.ts";
export type { ShrinkingHints, SwarmDraw, SwarmHints } from "../core/plan/hints.ts";
export {
  markOption,
  type OptionContext,
  type OptionMarks,
  type Weakening,
} from "../core/plan/option-marks.ts";
export { CLIENTS, type Regions } from "../core/plan/regions.ts";
export { nodeNames, type ServiceAddress, type ServiceNodes, type ServiceTls } from "../core/plan/services.ts";
export type { Plan, PlanInput } from "../core/plan.ts";
export type { Failure } from "../core/result/failure.ts";
export type { RunResult } from "../core/result.ts";
export type { Run, Sink, Test } from "../core/runner/run.ts";
export type { AssertionSummary, Assertions } from "../core/runtime/assertions.ts";
export { jsonProtocol } from "../core/runtime/json-protocol.ts";
export { type Random, seededRandom } from "../core/runtime/random.ts";
export {
  type Clock,
  type Connection,
  type ConnectionHandlers,
  type DatagramPort,
  type Disk,
  DiskError,
  type DiskFile,
  MICROSECOND,
  MILLISECOND,
  type Network,
  type NodeRuntime,
  type Protocol,
  type Runtime,
  SECOND,
  type Timer,
} from "../core/runtime/runtime.ts";
export { wait } from "../core/runtime/wait.ts";
export type { Checked, Omission, Omissions, Scope } from "../core/scope.ts";
export type { FunctionForm, Functions } from "../core/script/functions.ts";
export type { Bug, ClientContext, ServiceContext, SystemBase } from "../core/system.ts";
export { UsageError } from "../core/usage-error.ts";
export { version } from "../core/version.ts";
export {
  type Experiment,
  type Experimenter,
  type ListedOperation,
  type Probe,
  type ShrinkHints,
  type Simpler,
  simplifier,
  untyped,
  type Workload,
  type WorkloadFactory,
  type WorkloadOptions,
  type WorkloadSwarm,
} from "../core/workload.ts";
export { faults } from "../nemesis/index.ts";
export { type Damage, type Healed, type SpanFault, spanFault } from "../nemesis/spans.ts";
export { drawTarget, resolveTarget, targets } from "../nemesis/targets.ts";
export type { RaftField, RaftProtocol, RaftReader } from "../protocols/raft/declaration.ts";
export type { Explainer, Explanation } from "../reports/explain/explainer.ts";
export type { Incident as Violation } from "../reports/explain/incident.ts";
export { type ComposeService, composeServices } from "../systems/compose.ts";
export type { Connected, Connecting } from "../systems/connect.ts";
export {
  defineService,
  defineSystem,
  type ProtocolClients,
  type ServiceDefinition,
  type SharedService,
  type SystemDefinition,
  type SystemDescription,
} from "../systems/define.ts";
export { type Driver, optionalDriver } from "../systems/driver.ts";
export { type EffectsOptions, effects } from "../systems/effects/service.ts";
export type { EtcdOptions } from "../systems/etcd/options.ts";
export { type EtcdSettings, etcdClients } from "../systems/etcd/own/clients.ts";
export { etcd } from "../systems/etcd/service.ts";
export type { MaelstromProgram } from "../systems/maelstrom/real/program.ts";
export { maelstrom } from "../systems/maelstrom/system.ts";
export { type MariadbSettings, mariadbClients } from "../systems/mariadb/own.ts";
export { mariadb } from "../systems/mariadb/service.ts";
export { parsePlan, resolvePlan } from "../systems/plan.ts";
export { postgresClients } from "../systems/postgres/own.ts";
export { postgres } from "../systems/postgres/service.ts";
export type { RaftKvOptions } from "../systems/raftkv/options.ts";
export { simulated } from "../systems/raftkv/simulated/place.ts";
export { type RedisCommands, type RedisSettings, redisClients } from "../systems/redis/own.ts";
export { redis } from "../systems/redis/service.ts";
export { type ServiceOptions, serviceOf } from "../systems/service.ts";
export type { Connection as SqlConnection } from "../systems/sql/database.ts";
export type { SqlSettings } from "../systems/sql/own.ts";
export { zookeeper } from "../systems/zookeeper/service.ts";
export type {
  AckQueueClient,
  BankClient,
  Clients as ClientFactories,
  CounterClient,
  JobsClient,
  ListAppendClient,
  ListAppendOp,
  LockClient,
  LogClient,
  OutboxClient,
  QueueClient,
  RegisterClient,
  RequestId,
  RequestIdClient,
  RwRegisterClient,
  RwRegisterOp,
  SetClient,
  TransactionClient,
  UniqueIdsClient,
  WatchClient,
  WatchEvent,
  WatchOptions,
} from "../workloads/clients.ts";
export type { HttpContext } from "../workloads/connection.ts";
export {
  type ArbitraryOf,
  type Arguments,
  type Drawn,
  type Made,
  madeBy,
  uniqueId,
} from "../workloads/defined/arguments.ts";
export { defineWorkload } from "../workloads/defined/define.ts";
export type {
  Checks,
  DefinedOperation,
  DefinedOperations,
  FinalDefinition,
  ModelDefinition,
  OpenApiDefinition,
  OperationBuilders,
  OperationContext,
  OutcomesByName,
  ReadDefinition,
  SetupContext,
  WorkloadDefinition,
  WriteDefinition,
} from "../workloads/defined/definition.ts";
export {
  type Kv,
  type KvComparison,
  type KvCondition,
  type KvEntry,
  KvError,
  type KvEvent,
  type KvKeys,
  type KvReadOptions,
  type KvStep,
  type KvTransaction,
  type KvTransactionResult,
  type KvWatch,
} from "../workloads/defined/kv/protocol.ts";
export { durableRegisters } from "../workloads/durable-registers.ts";
export type { Effect } from "../workloads/effects/record.ts";
export type { KvApi } from "../workloads/etcd/client/api.ts";
export { attemptRead, attemptWrite, fail, info, ok } from "../workloads/etcd/client/outcome.ts";
export { httpClient } from "../workloads/http/client.ts";
export {
  type GraphqlOptions,
  type Http,
  HttpError,
  type HttpOptions,
  type HttpResponse,
} from "../workloads/http/protocol.ts";
export { workloads } from "../workloads/index.ts";
export { parseOptions } from "../workloads/options.ts";
export { type ClientProgram, programClient } from "../workloads/program-client/client.ts";
export { type Behaviour, stateful } from "../workloads/stateful.ts";
export type { ExploreOutcome } from "./campaign/explore/campaign.ts";
export type { ExploreCoverage } from "./campaign/explore/summary.ts";
export type { HuntOutcome } from "./campaign/hunt/conclusion.ts";
export type { HuntCoverage, HuntSummary } from "./campaign/hunt/summary.ts";
export type { Merged } from "./campaign/merge.ts";
export { Interrupted, type Progress } from "./campaign/progress.ts";
export type { SuiteOutcome } from "./campaign/suite/conclusion.ts";
export type { SuiteInput } from "./campaign/suite/suite.ts";
export type { SweepSummary } from "./campaign/sweep/conclusion.ts";
export type { Conclusion as Tuning } from "./campaign/tune/conclusion.ts";
export type { StudyInput } from "./campaign/tune/study.ts";
export type { Zoo } from "./campaign/zoo/matrix.ts";
export {
  type CampaignEvent,
  type CampaignOptions,
  type ExploreOptions,
  explore,
  type HuntOptions,
  hunt,
  merge,
  type SuiteOptions,
  type SweepOptions,
  suite,
  sweep,
  type TuneOptions,
  tune,
  type ZooOptions,
  zoo,
} from "./campaigns.ts";
export type { Finding, TrackedFinding } from "./findings/finding.ts";
export { type Config, defineConfig } from "./project/config.ts";
export type { ProjectChecker } from "./registry.ts";
export { assemble } from "./run/assemble.ts";
export { run } from "./run/guarded-run.ts";
export {
  type AssertOptions,
  assertValid,
  type PlanRequest,
  type RunOptions,
  runPlan,
} from "./run/run-plan.ts";
export type { StoredRun } from "./run/stored-run.ts";
export { assertScenario, type ScenarioOptions } from "./scenarios/assert-scenario.ts";
export { type ShrinkOptions, type Shrunk, shrink } from "./search/shrink/shrink.ts";
export { scenarioFiles } from "./store/scenario-files.ts";
