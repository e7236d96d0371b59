<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="exploring till" time="50.931">
<testsuite name="explore" timestamp="2026-12-30T10:39:55.877Z" tests="1" failures="0" errors="0" skipped="0">
<testcase classname="till.explore" name="every case was run"><system-out>2 new findings</system-out></testcase>
</testsuite>
<testsuite name="findings" timestamp="2026-12-30T10:39:55.877Z" tests="2" failures="2" errors="0" skipped="0">
<testcase classname="till.findings" name="F-6b7009 serial runs: race condition"><failure type="serial runs: race condition" message="new: Race condition: no order of pay and pay gives these results">F-6b7009
serial runs: race condition: 2 trials in payments
seen with calls of pay, tips and total
npx faultline run --plan store/payments/2026-12-30-104006-seed0/plan.json
npx faultline accept F-6b7009 --reason TEXT
these commands need the store: on another machine, first download the CI artifact &quot;store&quot; into store/</failure></testcase>
<testcase classname="till.findings" name="F-b4c5fd serial runs: repeated operation"><failure type="serial runs: repeated operation" message="new: Repeated operation: tip was applied twice">F-b4c5fd
serial runs: repeated operation: 1 trial in payments
seen with calls of tip, tips and total
npx faultline run --plan store/payments/2026-12-30-104014-seed0/plan.json
npx faultline accept F-b4c5fd --reason TEXT
these commands need the store: on another machine, first download the CI artifact &quot;store&quot; into store/</failure></testcase>
</testsuite>
</testsuites>
