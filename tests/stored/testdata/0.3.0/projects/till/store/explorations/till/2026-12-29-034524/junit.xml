<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="exploring till" time="15.287">
<testsuite name="explore" timestamp="2026-12-29T03:45:24.984Z" tests="1" failures="0" errors="0" skipped="0">
<testcase classname="till.explore" name="every case was checked"><system-out>2 new findings</system-out></testcase>
</testsuite>
<testsuite name="findings" timestamp="2026-12-29T03:45:24.984Z" tests="2" failures="2" errors="0" skipped="0">
<testcase classname="till.findings" name="F-855f81 serial runs: race condition"><failure type="serial runs: race condition" message="new: Race condition: no order of pay and pay gives these results">F-855f81
2 trials in payments
seen with calls of pay, tips and total
npx faultline run --plan store/payments/2026-12-29-034530-seed0/plan.json
npx faultline accept F-855f81 --reason TEXT
these commands need the store: on another machine, first download the CI artifact &quot;store&quot; into store/</failure></testcase>
<testcase classname="till.findings" name="F-99fe20 serial runs: repeated operation"><failure type="serial runs: repeated operation" message="new: Repeated operation: tip was applied twice">F-99fe20
1 trial in payments
seen with calls of tip, tips and total
npx faultline run --plan store/payments/2026-12-29-034532-seed0/plan.json
npx faultline accept F-99fe20 --reason TEXT
these commands need the store: on another machine, first download the CI artifact &quot;store&quot; into store/</failure></testcase>
</testsuite>
</testsuites>
