#!/bin/sh
# Builds one server into bin/, from Debian's packages: `sh build.sh hashicorp` or `sh build.sh libraft`.
set -eu
mkdir -p bin
case $1 in
  hashicorp) GO111MODULE=off GOPATH=${GOPATH:+$GOPATH:}/usr/share/gocode CGO_ENABLED=0 go build -o bin/hashicorp hashicorp.go ;;
  # Unlike the shared library, the static one has the names of its functions, which the stack of a crash then shows.
  libraft) cc -O1 -g -Wall -o bin/libraft libraft.c -l:libraft.a -l:liblz4.so.1 -luv -pthread ;;
  *) echo "there is no server $1: choose hashicorp or libraft" >&2 && exit 1 ;;
esac
