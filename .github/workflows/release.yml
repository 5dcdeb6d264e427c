# Tests, builds, tries and publishes the version of a tag. docs/how-to/releasing.md lists the variables and secrets.
name: release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  test:
    uses: ./.github/workflows/ci.yml

  publish:
    needs: test
    runs-on: ubuntu-latest
    timeout-minutes: 60
    environment: release
    permissions:
      contents: write
    container:
      # The checks need namespaces and mounts.
      image: debian:trixie
      options: --privileged
    env:
      PROJECT_URL: ${{ github.server_url }}/${{ github.repository }}
      MAINTAINER: ${{ vars.MAINTAINER }}
      IMAGE: ${{ vars.IMAGE }}
    steps:
      - run: |
          apt-get update
          apt-get install -y --no-install-recommends ca-certificates curl debootstrap gh git gnupg iproute2 jq \
            openjdk-25-jdk-headless skopeo
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/maven "$RUNNER_TEMP/maven" >> "$GITHUB_PATH"
      - run: tools/release/build
      - run: tools/release/check
      - run: |
          printenv GPG_KEY | gpg --batch --import
          tools/release/publish "$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}
          GPG_KEY: ${{ secrets.GPG_KEY }}
          GPG_PASSPHRASE: ${{ secrets.GPG_PASSPHRASE }}
          IMAGE_USER: ${{ secrets.IMAGE_USER }}
          IMAGE_PASSWORD: ${{ secrets.IMAGE_PASSWORD }}
          MAVEN_UPLOAD_URL: ${{ vars.MAVEN_UPLOAD_URL }}
          MAVEN_TOKEN: ${{ secrets.MAVEN_TOKEN }}
