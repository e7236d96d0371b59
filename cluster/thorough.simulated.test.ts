import { describeThoroughly } from "../core/testing/thorough.ts";

describeThoroughly(import.meta.url);
