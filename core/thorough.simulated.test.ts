import { describeThoroughly } from "./testing/thorough.ts";

describeThoroughly(import.meta.url);
