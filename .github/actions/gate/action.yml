name: leaselab gate
description: Checks that each scenario ends as expected, and that the bugs in stored traces stay fixed. Writes annotations, a summary and HTML reports.
inputs:
  scenarios:
    description: Scenario files or directories in your repository, or built-in scenario names, separated by spaces; the whole catalogue if empty
    default: ""
  traces:
    description: Traces of fixed bugs or directories of them, separated by spaces; patterns such as traces/*.trace are expanded, and may match nothing. No trace may reproduce its violation
    default: ""
  set:
    description: Settings that override those of the scenarios (io_timeout=15,no_path_retry=25)
    default: ""
  sanlock:
    description: The path of a sanlock program to run in place of leaselab's engine
    default: ""
  baseline:
    description: For a pull request, the path of the leaselab binary from before the change (or the sanlock binary, if `sanlock` is set). Each run that differs fails the gate until it is accepted
    default: ""
  accepted:
    description: With a baseline, the file with the accepted differences. It may be missing
    default: leaselab.accepted
  budget:
    description: After the fixed minimum, try more seeds for this time (2m)
    default: ""
  artifact:
    description: The name of the artifact with the HTML reports. By default leaselab, or leaselab-JOB-INDEX in a matrix. A name that is taken gets a random suffix
    default: ""
runs:
  using: composite
  steps:
    # leaselab is built from the checkout that this action is in, not from the caller's.
    - shell: bash
      working-directory: ${{ github.action_path }}/../../..
      run: cargo build --locked --release --bin leaselab --target-dir "$RUNNER_TEMP/leaselab"
    - id: gate
      shell: bash
      env:
        LEASELAB: ${{ runner.temp }}/leaselab/release/leaselab
        SCENARIOS: ${{ inputs.scenarios }}
        TRACES: ${{ inputs.traces }}
        SANLOCK: ${{ inputs.sanlock }}
        BASELINE: ${{ inputs.baseline }}
        ACCEPTED: ${{ inputs.accepted }}
        BUDGET: ${{ inputs.budget }}
        SETTINGS: ${{ inputs.set }}
        ARTIFACT: ${{ inputs.artifact }}
        JOB_INDEX: ${{ strategy.job-index }}
        JOB_TOTAL: ${{ strategy.job-total }}
      run: bash "$GITHUB_ACTION_PATH/gate.sh"
    # A name can be uploaded once in a run of a workflow. If it is taken, the last step uses another.
    - id: upload
      if: always()
      continue-on-error: true
      uses: actions/upload-artifact@v7
      with:
        name: ${{ steps.gate.outputs.artifact || 'leaselab' }}
        path: target/gate
    - if: always() && steps.upload.outcome == 'failure'
      uses: actions/upload-artifact@v7
      with:
        name: ${{ steps.gate.outputs.unique-artifact }}
        path: target/gate
