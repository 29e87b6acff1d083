name: Gate
on: [push, pull_request]

permissions:
  contents: read

jobs:
  gate:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: golang:1.27-bookworm # Debian 12 with Go and git
      options: --privileged --init # tests make namespaces, and leave orphans to PID 1
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # tests build the last release
          persist-credentials: false
      - name: Trust the checkout, which another user owns
        run: git config --system --add safe.directory "$PWD"
      - run: .ci/run
