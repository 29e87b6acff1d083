# docs/internals/releasing.md has the checklist, and the variables to set.
name: Release
on:
  push:
    tags: ['v[0-9]*']

permissions: {}
concurrency: release-${{ github.ref }}

jobs:
  release:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    permissions:
      contents: write # to create the release
    container:
      image: debian:12
      options: --privileged # for buildah
    env:
      GH_REPO: ${{ github.repository }}
      TAG: ${{ github.ref_name }}
      REGISTRY: ${{ vars.REGISTRY }}
      IMAGE_SOURCE: ${{ github.server_url }}/${{ github.repository }}
    steps:
      - run: apt-get -q update && apt-get -q install -y --no-install-recommends ca-certificates gh git make skopeo
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0 # with all tags: publish.sh checks that of the Go module
          persist-credentials: false
      - name: Trust the checkout, which another user owns
        run: git config --system --add safe.directory "$PWD"

      - name: Begin a draft, unless this version is published
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          draft=$(gh release view "$TAG" --json isDraft --jq .isDraft) ||
            gh release create "$TAG" --draft --verify-tag --title "$TAG" --notes "See [the changelog]($GITHUB_SERVER_URL/$GH_REPO/blob/$TAG/CHANGELOG.md)."
          [ "$draft" != false ] || { echo "$TAG is published already; release a new version"; exit 1; }
      - name: Log in to the registry
        env:
          REGISTRY_USER: ${{ vars.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
        run: printenv REGISTRY_PASSWORD | skopeo login --username "$REGISTRY_USER" --password-stdin "${REGISTRY%%/*}"
      - run: packaging/publish.sh "$TAG"
      - name: Attach the files, and publish the draft
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release upload "$TAG" --clobber build/package/*
          gh release edit "$TAG" --draft=false
