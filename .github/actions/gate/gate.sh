#!/usr/bin/env bash
# Runs the gate and the kept traces in the current folder, marks each failure for GitHub, and writes the summary of the
# step. The exit status is the gate's. action.yml describes the variables.
set -uo pipefail
leaselab=${LEASELAB:-target/release/leaselab}
summary=${GITHUB_STEP_SUMMARY:-/dev/stdout}
results=target/gate/results.json
mkdir -p target/gate
rm -f "$results"

usual=leaselab
[ "${JOB_TOTAL:-1}" -le 1 ] || usual=leaselab-${GITHUB_JOB:-gate}-${JOB_INDEX:-0}
artifact=${ARTIFACT:-$usual}
printf 'artifact=%s\nunique-artifact=%s\n' "$artifact" "$artifact-$RANDOM$RANDOM" >> "${GITHUB_OUTPUT:-/dev/null}"

traces=()
for trace in ${TRACES:-}; do
  # A pattern without a match stays as it is. Git keeps no empty folder, so even the folder may be missing.
  if [[ ! -e $trace && $trace == *[*?[]* ]]; then
    echo "No trace matches $trace."
  else
    traces+=("--add-traces=$trace")
  fi
done

compared=()
if [ -n "${BASELINE:-}" ]; then
  compared=("--baseline=$BASELINE" --strict)
  [ ! -e "${ACCEPTED:-}" ] || compared+=("--accepted=$ACCEPTED")
fi

# Names come from the user's files. They must not end an annotation, or become Markdown.
escapes='
  def message: gsub("%"; "%25") | gsub("\r"; "%0D") | gsub("\n"; "%0A");
  def title: message | gsub(":"; "%3A") | gsub(","; "%2C");
  def cell: gsub("[\r\n]"; " ") | gsub("(?<sign>[][\\\\`*_<>|&])"; "\\\(.sign)");'
wrong='.results[] | select(.standing != "expected")'
red='(.findings // [])[] | select(.red)'

status=0
# shellcheck disable=SC2086 # The list is split at blanks, and its patterns are expanded.
"$leaselab" gate ${BUDGET:+--budget "$BUDGET"} ${SANLOCK:+--sanlock "$SANLOCK"} ${SETTINGS:+--set "$SETTINGS"} \
  ${compared[@]+"${compared[@]}"} ${traces[@]+"${traces[@]}"} --report target/gate --json "$results" -- ${SCENARIOS:-} || status=$?
if [ -f "$results" ]; then
  jq -r "$escapes $wrong"' |
    "::error \(if .trace then "file=\(.trace | title)," else "" end)title=\("\(.scenario) (\(.profile))" | title)::\(.why | message)"' "$results"
  jq -r "$escapes [$wrong] as \$wrong"' | ((.results | length) - .self_tests) as $all |
    "### leaselab: \($all - ($wrong | length)) of \($all) verdicts as expected\n",
    (select($wrong != []) | "| scenario | profile | verdict | why |\n|---|---|---|---|"),
    ($wrong[] | "| \(.scenario | cell) | \(.profile | cell) | \(.verdict) \(.property // "") | \(.why | cell) |")' "$results" >> "$summary"
  jq -r "$escapes $red"' | "::error title=\(.name | title)::\("\(.headline). Again: \(.again)" | message)"' "$results"
  jq -r "$escapes [$red]"' | select(. != []) | "\n### These findings make the gate red\n",
    (.[] | "* \(.headline | cell): \(.again | cell)")' "$results" >> "$summary"
else
  echo "::error title=leaselab::The gate did not run. The log says why."
fi
exit "$status"
