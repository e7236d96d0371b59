#!/bin/sh
node server.mjs 7001 primary > 1.log 2>&1 &
node server.mjs 7002 backup > 2.log 2>&1 &
node server.mjs 7003 backup > 3.log 2>&1 &
