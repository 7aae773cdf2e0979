#!/usr/bin/env bash
# Runs `npm test` on Node.js for Windows, under Wine 8. README.md beside this file says what it needs, and what Wine gets wrong.
# Usage: dev/wine/run.sh FOLDER [COMMIT [TEST FILE...]]
set -euo pipefail
repository=$(cd "$(dirname "$0")/../.." && pwd)
folder=${1:?name a folder outside the clone, for Wine and a copy of the commit}
commit=$(git -C "$repository" rev-parse --verify "${2:-HEAD}^{commit}")
tests=("${@:3}")
mkdir -p "$folder"
cd "$folder"
export WINEPREFIX=$PWD/prefix WINEDEBUG=-all WINEDLLOVERRIDES='mscoree=;mshtml=' WINEPATH='C:\nodejs'
drive=$WINEPREFIX/drive_c

set_up_windows() {
  [ -d winnode ] || micromamba create --yes --prefix "$PWD/winnode" --channel conda-forge --platform win-64 --no-deps nodejs=22
  wine wineboot --init
  wine winecfg -v win10
  # Wine 8 lacks a DLL that the bundler needs. This one forwards its only function.
  printf 'LIBRARY bcryptprimitives.dll\nEXPORTS\nProcessPrng = advapi32.SystemFunction036\n' >forward.def
  echo x >filler
  objcopy -I binary -O pe-x86-64 -B i386:x86-64 filler filler.o
  ld -m i386pep --shared -e 0 -o "$drive/windows/system32/bcryptprimitives.dll" filler.o forward.def
  # Wine 8 fails a connection whose keep-alive is set before it is open.
  echo "require('net').Socket.prototype.setKeepAlive = function () { return this; };" >"$drive/wine.cjs"
  cp -a winnode "$drive/nodejs"
}

# Linux's npm installs, because Wine has no junctions. It writes no launchers for Windows, so vitest gets one here.
copy_commit() {
  rm -rf "$drive/my clone"
  mkdir "$drive/my clone"
  cd "$drive/my clone"
  git -C "$repository" archive "$commit" | tar -x
  npm ci --os=win32 --cpu=x64 --ignore-scripts --no-audit --no-fund
  printf '@node "%%~dp0..\\vitest\\vitest.mjs" %%*\r\n' >node_modules/.bin/vitest.cmd
}

[ -d "$drive/nodejs" ] || set_up_windows
log=$PWD/test.log
copy_commit
# Under Wine, Node.js can't use a Unix pipe, so its input and output are files.
: >"$drive/empty"
echo "Testing $commit. The output goes to $log"
status=0
export NODE_OPTIONS='--require C:/wine.cjs' NO_COLOR=1 npm_config_update_notifier=false
wine cmd /c npm.cmd test -- "${tests[@]}" <"$drive/empty" >"$log" 2>&1 || status=$?
grep -aE 'FAIL|Test Files|  Tests|Errors' "$log" || tail "$log"
exit "$status"
