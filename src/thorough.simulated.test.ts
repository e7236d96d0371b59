import { vi } from "vitest";
import { describeThoroughly } from "../core/testing/thorough.ts";

// The examples get the source, as in the unit tests.
vi.mock("faultline", () => import("./index.ts"));

describeThoroughly(import.meta.url);
