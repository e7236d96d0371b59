/** Every type that the entry point gained: one that is missing fails the type check. */
export type { ExploreCoverage, ExploreOptions, ExploreOutcome, GraphqlOptions, Intended, ListedOperation, Made, Noter, OpenApiDefinition, Probe, SetupContext } from "faultline";
