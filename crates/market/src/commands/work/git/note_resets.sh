#!/bin/sh
# The hook `reference-transaction` of an attempt's repository. After each `git reset`, it lists the files that differ from the
# new HEAD, under the number of that reset's line in the reflog. So althing-market can tell a soft reset from a hard one.
[ "$1" = committed ] || exit 0
directory=${0%/hooks/*}
case $(tail -n 1 "$directory/logs/HEAD") in
    *"	reset: "*) ;;
    *) exit 0 ;;
esac

list=$directory/althing-reset-$(($(wc -l <"$directory/logs/HEAD")))
if [ ! -e "$list" ] && git --no-optional-locks status --porcelain -z --no-renames --untracked-files=all >"$list.new"; then
    mv "$list.new" "$list"
fi
