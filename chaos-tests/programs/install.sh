#!/bin/sh
# Installs what `mvn -P long verify` needs beyond Maven's artifacts: PostgreSQL, Go and Sarama. For Debian and Ubuntu, as root.
set -eu

export DEBIAN_FRONTEND=noninteractive
apt-get update -qq
apt-get install -y -qq --no-install-recommends postgresql gcc libc6-dev golang-go golang-github-shopify-sarama-dev
