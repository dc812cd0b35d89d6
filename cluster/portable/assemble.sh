#!/bin/sh
# Assembles the folder that runs Countersign in any Linux image, when it is mounted at /countersign.
# Run it on Debian, in a built checkout: sh cluster/portable/assemble.sh FOLDER
# It needs the packages that cluster/Dockerfile installs.
set -eu
to=${1:?Name the folder to write.}
tools=$to/libexec/countersign
mkdir -p "$to/bin" "$to/lib" "$to/licences" "$tools"
PATH=$PATH:/usr/sbin:/sbin

# Debian lists some files under /lib and others under /usr/lib.
copy_licences() {
  owners=$(for file; do echo "$file" "${file#/usr}" "/usr$file"; done | xargs dpkg-query -S 2>/dev/null | cut -d: -f1)
  for owner in $owners; do
    [ ! -e "/usr/share/doc/$owner/copyright" ] || cp "/usr/share/doc/$owner/copyright" "$to/licences/$owner"
  done
  # The image's bill of materials lists these, because its own package database does not.
  dpkg-query -W -f '${Package} ${Version} ${Architecture} ${source:Package} ${source:Version}\n' $owners | sort -u >"$to/debian-packages.txt"
}

# The image may have another C library, or none. Unlike RUNPATH, an RPATH wins over the image's LD_LIBRARY_PATH.
copy_with_libraries() {
  from=$(command -v "$1") || { echo "$1 is not installed." >&2; exit 1; }
  libraries=$(ldd "$from" | grep -o '/[^ ]*')
  cp $libraries "$to/lib"
  cp "$from" "$2"
  patchelf --force-rpath --set-rpath /countersign/lib "$2"
  patchelf --set-interpreter "/countersign/lib/$(basename "$(patchelf --print-interpreter "$from")")" "$2"
  copied="$copied $from $libraries"
}

# BusyBox lets a plan signal a service whose image has no command for that.
copied='/bin/busybox /usr/bin/tini-static'
cp $copied "$to/libexec"
copy_with_libraries node "$to/bin/node"
# src/daemons/own-tools.ts finds these. They isolate trials.
for name in bwrap chrt ionice ip mkfifo mount nice prlimit setpriv sh taskset; do
  copy_with_libraries $name "$tools/$name"
done
copy_licences $copied

tar -c --exclude '*.map' --exclude 'darwin-*' --exclude 'win32-*' package.json proto/countersign dist/bundle dist/commit \
  dist/src/cli/main.js dist/src/cli/portable-main.js | tar -x -C "$to"
gcc -Wall -static -s cluster/portable/launcher.c -o "$to/bin/countersign"
gcc -Wall -static -s -DANY_COMMAND cluster/portable/launcher.c -o "$tools/hide-variables"
gcc -Wall -static -s cluster/portable/keep-running.c -o "$to/libexec/keep-running"
chmod -R a+rX,ug-s "$to"
