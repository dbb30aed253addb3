#!/bin/sh
# The powershell.exe of the machine that looksalive runs on; see subject-remoting.sh. That is the
# node named in the file $STAND_IN/here, or else a workstation without the module FailoverClusters.
set -eu

here=$(dirname "$0")
for text; do :; done
text="Import-Module '$here/Remoting' -DisableNameChecking; $text"
[ ! -e "$STAND_IN/here" ] || exec "$here/machine.sh" powershell "$(cat "$STAND_IN/here")" "$text"
COMPUTERNAME=WS1 exec pwsh -NoProfile -NonInteractive -InputFormat None -Command "$text"
