<?xml version="1.0" encoding="UTF-8"?>
<testsuites name="nightly" time="1.799">
<testsuite name="clean" timestamp="2025-01-31T02:00:00.716Z" tests="2" failures="0" errors="0" skipped="0">
<testcase classname="nightly.clean" name="clean: raftkv.preVote=true"></testcase>
<testcase classname="nightly.clean" name="clean: raftkv.preVote=false"></testcase>
</testsuite>
<testsuite name="planted" timestamp="2025-01-31T02:00:00.716Z" tests="1" failures="1" errors="0" skipped="0">
<testcase classname="nightly.planted" name="planted"><failure type="etcd: revision without a write" message="revision order does not hold (revision without a write): the txn by process 0 on n1 (event 18), which itself changed nothing, shows that there was a revision 7, but no write accounts for it: none was acknowledged with it, and none of unknown outcome had begun by then. The last acknowledged write before it made revision 6: the txn by process 1 on n1 (event 16).">new; failed 2 of 2 times
npx faultline run --workload kv --faults none --duration 1s --nodes 1 --concurrency 2 --rate 30 --bug failed-txn-takes-revision --seed 0</failure></testcase>
</testsuite>
</testsuites>
