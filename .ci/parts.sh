# shellcheck shell=bash
# The named parts of .ci/run and .ci/long. Source it after .ci/common.sh.

parts=()
declare -A descriptions

# Declares a part, whose commands are in the function part_NAME: part NAME DESCRIPTION
part() {
    parts+=("$1")
    descriptions[$1]=$2
}

list_parts() {
    local name
    for name in "${parts[@]}"; do printf '%-18s %s\n' "$name" "${descriptions[$name]}"; done
}

# Narrows `parts` to the arguments, if there are any. It also answers --list and --help.
choose_parts() {
    local name
    for name in "$@"; do
        if [ "$name" = --list ]; then
            list_parts
            exit
        elif [[ $name = -h || $name = --help ]]; then
            printf 'Usage: %s [--list | PART...]\nWithout a name, it runs all of these parts:\n\n' "$0"
            list_parts
            exit
        elif ! declare -F "part_$name" >/dev/null; then
            fail "$name is not a part: choose from ${parts[*]}"
        fi
    done
    [ $# -eq 0 ] || parts=("$@")
}

# Runs a part in a subshell, up to its first failing command. Never call this in a condition, or before || or &&. There,
# bash ignores `set -e`, so a part would pass if only its last command did.
run_part() (
    set -e
    step "$1: ${descriptions[$1]}"
    "part_$1"
)

# Runs the chosen parts even if some fail, and then prints their verdicts. It fails unless all have passed. The argument is
# a folder for their logs.
run_parts_and_report() {
    local logs=$1 name began verdict seconds
    local rows=() unpassed=() is_interrupted=false
    mkdir -p "$logs"
    trap 'is_interrupted=true' INT TERM

    set +e
    for name in "${parts[@]}"; do
        began=$SECONDS
        verdict="not run"
        if ! $is_interrupted; then
            run_part "$name" 2>&1 </dev/null | tee "$logs/$name.log"
            case $?,$is_interrupted in
                *,true) verdict=interrupted ;;
                0,*) verdict=passed ;;
                *) verdict=FAILED ;;
            esac
        fi

        seconds=$((SECONDS - began))
        rows+=("$name" "$verdict" "$((seconds / 60)) min $(printf %02d $((seconds % 60))) s")
        [ "$verdict" = passed ] || unpassed+=("$name")
    done
    set -e

    echo
    printf '%-18s %-11s %13s\n' part verdict time "${rows[@]}"
    [ ${#unpassed[@]} -eq 0 ] || fail "The logs are in $logs. To repeat the parts that did not pass: $0 ${unpassed[*]}"
}
