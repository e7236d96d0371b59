<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="hunt in shelf">
<testsuite name="hunt" timestamp="2026-12-27T20:49:23.924Z" tests="1" failures="0" errors="0" skipped="0">
<testcase classname="shelf.hunt" name="enough was checked"><system-out>1 new finding</system-out></testcase>
</testsuite>
<testsuite name="findings" timestamp="2026-12-27T20:49:23.924Z" tests="1" failures="1" errors="0" skipped="0">
<testcase classname="shelf.findings" name="F-306c35 crash: Error: no log to rotate in Timeout.rotateLog"><failure message="new: Crash: api-1 ended with &quot;Error: no log to rotate&quot; in Timeout.rotateLog">1 trial of this hunt
npx faultline run --system shelf --workload items --fault-interval 1s --timeout 1s --seed 227404507 --set network.latencyMs=0.2</failure></testcase>
</testsuite>
<testsuite name="guarantees" timestamp="2026-12-27T20:49:23.924Z" tests="3" failures="0" errors="0" skipped="1">
<testcase classname="shelf.guarantees" name="invariant of item"><system-out>checked in 1 trial</system-out></testcase>
<testcase classname="shelf.guarantees" name="liveness"><skipped message="violated: see the findings">checked in 1 trial</skipped></testcase>
<testcase classname="shelf.guarantees" name="stats"><system-out>checked in 1 trial</system-out></testcase>
</testsuite>
</testsuites>
