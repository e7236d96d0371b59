#!/usr/bin/env bash
# node.sh linux|arm|windows ARGUMENT...: runs the Node of that machine.
machine=$1
shift
case $machine in
  linux) exec "$EMULATORS/linux/bin/node" "$@" ;;
  arm) exec "$EMULATORS/qemu-aarch64-static" -cpu cortex-a72 -L "$EMULATORS/arm" "$EMULATORS/arm/usr/bin/node" "$@" ;;
  windows) exec unshare --net --mount bash "$0" wine "$@" ;;
esac

# Wine and its services get only a loopback of their own.
ip link set lo up
# Wine needs the libraries of its own release of Debian.
mount -t overlay -o "lowerdir=$EMULATORS/wine/usr:/usr" overlay /usr || exit
wine() { /usr/lib/wine/wine64 "$@"; }
export WINESERVER=/usr/lib/wine/wineserver64
export WINEPREFIX=$EMULATORS/prefix WINEDEBUG=-all WINEDLLOVERRIDES='mscoree,mshtml,winemenubuilder.exe='
[ -d "$WINEPREFIX" ] || wine winecfg -v win10 >/dev/null 2>&1
# Under Wine 8, Node cannot use a pipe of Linux.
output=$(mktemp)
wine "$EMULATORS/windows/node.exe" --require ./no-links.cjs "$@" <"$0" >>"$output" 2>&1
status=$?
$WINESERVER -w
cat "$output"
rm "$output"
exit $status
