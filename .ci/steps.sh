# shellcheck shell=bash
# Runs the steps of .ci/run, which are its functions step_NAME, and reports on them.
logs=build/ci
planned=()
declare -A background # for each step in the background, the process that runs it

# Writes STEP.log, and then STEP.result: the result, and the seconds on the clock, in user mode and in the kernel.
run() { # STEP...
    local step result times TIMEFORMAT='%0R %0U %0S'
    planned+=("$@")
    for step; do
        echo "$(date +%T) $step: started"
        result=ok
        times=$({ time "step_$step" </dev/null >"$logs/$step.log" 2>&1; } 2>&1) || result=FAILED
        echo "$result $times" >"$logs/$step.result"
        echo "$(date +%T) $step: $result ($logs/$step.log)"
        grep -a '^ci: warning' "$logs/$step.log"
    done
}

# Starts a session that runs the steps one after the other, and returns at once.
start() { # PRIORITY STEP...
    local step
    planned+=("${@:2}")
    env --default-signal=INT,QUIT setsid bash .ci/run --session "$@" &
    for step in "${@:2}"; do
        background[$step]=$!
    done
}
in_background() { start lowest "$@"; }
beside() { start normal "$@"; } # for steps that only wait

# With autogroups, Linux divides the processors among sessions first, and a priority counts only within a session. So the session gets the
# lowest priority, too.
lower_priority() {
    renice -n 19 -p $$ >/dev/null
    chrt --idle --pid 0 $$
    [ ! -e /proc/self/autogroup ] || echo 19 >/proc/self/autogroup
}

await() { # STEP
    while [ ! -e "$logs/$1.result" ] && kill -0 "${background[$1]}" 2>/dev/null; do
        sleep 1
    done
}

stop_background() {
    local process
    for process in $(jobs -pr); do
        kill -- "-$process" 2>/dev/null || kill "$process"
    done
}

report() {
    local step result seconds user kernel failed=() row='%-12s %7s %7s  %s\n'
    echo
    # shellcheck disable=SC2059
    printf "$row" step seconds "of CPU" result
    for step in "${planned[@]}"; do
        result=UNFINISHED seconds=0 user=0 kernel=0
        [ ! -s "$logs/$step.result" ] || read -r result seconds user kernel <"$logs/$step.result"
        # shellcheck disable=SC2059
        printf "$row" "$step" "$seconds" $((user + kernel)) "$result"
        [ "$result" = ok ] || failed+=("$step")
    done
    echo "$((SECONDS / 60)) min $((SECONDS % 60)) s"
    echo "steps: $((${#planned[@]} - ${#failed[@]})) passed, ${#failed[@]} failed"

    for step in "${failed[@]}"; do
        printf '\n== the end of %s, without the tests that passed ==\n' "$logs/$step.log"
        grep -avE '^ +Start +[0-9]+: |Test +#.* Passed ' "$logs/$step.log" | tail -n 150
    done
    [ ${#failed[@]} = 0 ]
}

main() {
    local step
    if [ "${1:-}" = --session ]; then
        [ "$2" != lowest ] || lower_priority
        run "${@:3}"
        return
    fi
    for step; do
        declare -F "step_$step" >/dev/null && continue
        echo "ci: there is no step '$step'; choose from: $(compgen -A function step_ | sed 's/^step_//' | xargs)" >&2
        return 2
    done

    mkdir -p "$logs"
    rm -f "$logs"/*.result
    trap stop_background EXIT
    if [ $# = 0 ]; then
        rm -f "$logs"/*.log
        whole_run
    else
        run "$@"
    fi
    wait
    report
}
