#!/bin/sh
# Makes the messages of both clients from proto/countersign/v1. `generate.sh python` or `generate.sh go` makes one.
# Use protoc 3.21 and protoc-gen-go 1.28, as in Debian 12: what newer ones write needs newer libraries.
set -eu
cd "$(dirname "$0")"

files=
go_packages=
for name in audit changes cluster config envelope invitations; do
  files="$files countersign/v1/$name.proto"
  go_packages="$go_packages --go_opt=Mcountersign/v1/$name.proto=example.com/countersign/countersignv1"
done

[ $# -gt 0 ] || set -- python go
for language in "$@"; do
  case $language in
    python) protoc -I .. --python_out=python $files ;;
    go) protoc -I .. --go_out=go --go_opt=module=example.com/countersign $go_packages $files ;;
    *) echo "Usage: generate.sh [python] [go]" >&2 && exit 2 ;;
  esac
done
