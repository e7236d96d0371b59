<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="exploring kv" time="3.140">
<testsuite name="explore" timestamp="2026-12-31T12:42:14.887Z" tests="1" failures="0" errors="0" skipped="1">
<testcase classname="kv.explore" name="every case was run"><skipped message="1 new finding">explored 1 script without a fault and 1 failover
not tried: 1 failover (stopped at the first run that was not valid) → --keep-going
not tried: three rounds, concurrent clients, more than 200 writes, more than 3 nodes and crashes after more than 2 calls of one kind (beyond the small scripts) → faultline hunt</skipped></testcase>
</testsuite>
<testsuite name="findings" timestamp="2026-12-31T12:42:14.887Z" tests="1" failures="1" errors="0" skipped="0">
<testcase classname="kv.findings" name="F-9391bf linearizable: stale read"><failure type="linearizable: stale read" message="new: Stale read: on the old leader, a read of r0 returned 1 after the value had become 2">F-9391bf
linearizable: stale read: 1 trial in register
needs a network fault
npx faultline run --plan store/register/2026-12-31-124224-seed119200201/plan.json
npx faultline repro F-9391bf
npx faultline accept F-9391bf --reason TEXT
these commands need the store: on another machine, first download the CI artifact &quot;store&quot; into store/</failure></testcase>
</testsuite>
</testsuites>
