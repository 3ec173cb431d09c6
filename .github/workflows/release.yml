# Builds, tests, signs and publishes a tag. Started by hand, it publishes nothing.
# services/docs/develop/release.md has the steps.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

env:
  REGISTRY: ${{ vars.REGISTRY }}

jobs:
  check:
    uses: ./.github/workflows/check.yml

  pack:
    strategy:
      matrix:
        include:
          - { architecture: amd64, runner: ubuntu-24.04 }
          - { architecture: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: actions/setup-node@v5
        with: { node-version: 26 }
      - uses: actions/setup-python@v6
        with: { python-version-file: .python-version }
      - uses: mamba-org/setup-micromamba@v2
      - run: rustup toolchain install
      - run: make dist
      - run: sudo env "PATH=$PATH" "REGISTRY=$REGISTRY" make test SUITES=slow/packages PACKAGES=target/packages
      - uses: actions/upload-artifact@v5
        with: { name: "${{ matrix.architecture }}", path: target/packages }

  publish:
    if: github.event_name == 'push'
    needs: [check, pack]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
      # Lets cosign prove to Sigstore that this workflow is the signer.
      id-token: write
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: mamba-org/setup-micromamba@v2
      # The check of security advisories in publish.sh needs Cargo.
      - run: rustup toolchain install
      # One after the other, because both have the chart and the clients.
      - uses: actions/download-artifact@v5
        with: { name: arm64, path: target/packages }
      - uses: actions/download-artifact@v5
        with: { name: amd64, path: target/packages }
      - env:
          GH_TOKEN: ${{ github.token }}
        run: |
          : "${REGISTRY:?set this variable of the repository}"
          docker login "${REGISTRY%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          .ci/release/publish.sh "$GITHUB_REF_NAME" target/packages
