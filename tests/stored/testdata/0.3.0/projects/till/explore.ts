import { type ExploreCoverage, type ExploreOptions, type ExploreOutcome, explore } from "faultline";

const options: ExploreOptions = { configFile: "faultline.config.ts", jobs: 1, budget: 600, keepGoing: false };
const outcome: ExploreOutcome = await explore({ system: "till", faults: [] }, options);
const coverage: ExploreCoverage = outcome.coverage;
const findings = outcome.findings.map(({ id, headline, accepted }) => ({ id, headline, accepted }));
console.log(JSON.stringify({ validity: outcome.validity, coverage, findings }));
