#!/bin/sh
# Installs the Kafka clients of other languages that the tests of this module run: kcat, librdkafka and kafka-python from the
# distribution's packages (Debian, Ubuntu), kafkajs from npm. Also installs Chromium and its driver, for the console and an example.
# If a client cannot be installed, its tests are skipped with the reason.
cd "$(dirname "$0")" || exit 1
failed=0

if command -v apt-get >/dev/null && [ "$(id -u)" = 0 ]; then
  export DEBIAN_FRONTEND=noninteractive
  apt-get update -qq
  for package in kcat gcc librdkafka-dev python3-kafka chromium chromium-driver; do
    apt-get install -y -qq --no-install-recommends "$package" >/dev/null || { echo "not installed: $package" >&2; failed=1; }
  done
else
  echo "not installed: kcat, gcc, librdkafka-dev, python3-kafka, chromium, chromium-driver: this takes apt-get, and root" >&2
  failed=1
fi

if command -v npm >/dev/null; then
  npm install --silent --no-audit --no-fund --no-save --prefix target/npm kafkajs@2.2.4 || { echo "not installed: kafkajs" >&2; failed=1; }
else
  echo "not installed: kafkajs: there is no npm" >&2
  failed=1
fi
exit $failed
