<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="nightly" time="4.831">
<testsuite name="calm" timestamp="2026-12-27T20:49:32.734Z" tests="1" failures="1" errors="0" skipped="0">
<testcase classname="nightly.calm" name="calm"><failure type="invariant of item: invariant violation" message="the invariant of item does not hold (invariant violation): item() of process 6 on api-1 returned {&quot;label&quot;:&quot;&quot;,&quot;stock&quot;:4}: the label is empty.">new; failed 2 of 2 times
F-d6bf2a new: Invariant violated: the invariant of item does not hold for item: the label is empty
npx faultline run --system shelf --workload items --fault-interval 2s --seed 0</failure></testcase>
</testsuite>
</testsuites>
