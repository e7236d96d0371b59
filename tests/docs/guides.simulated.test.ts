import { testExamples } from "./testing/examples.ts";

testExamples("guides");
