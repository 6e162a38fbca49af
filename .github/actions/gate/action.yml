name: leaselab gate
description: Does each scenario end as its file expects, and is each bug of a kept trace still fixed? With annotations, a summary and pages.
inputs:
  scenarios:
    description: Scenario files or folders of your repository, or names of the catalogue, with blanks between them; the whole catalogue if empty
    default: ""
  traces:
    description: Traces of fixed bugs or folders of them, with blanks between them; patterns such as traces/*.trace are expanded, and may match nothing. None of them may show its violation
    default: ""
  set:
    description: Other settings for the scenarios (io_timeout=15,no_path_retry=24)
    default: ""
  sanlock:
    description: The path of a sanlock program to run in place of leaselab's engine
    default: ""
  baseline:
    description: For a pull request, the path of the program before the change. That is a leaselab, or with `sanlock` a sanlock. Each run that differs fails the gate until it is accepted
    default: ""
  accepted:
    description: With a baseline, the file with the accepted differences. It may be missing
    default: leaselab.accepted
  budget:
    description: After the fixed minimum, try more seeds for this time (2m)
    default: ""
  artifact:
    description: The name of the artifact with the pages. By default leaselab, or leaselab-JOB-INDEX in a matrix. A name that is taken gets a random ending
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
