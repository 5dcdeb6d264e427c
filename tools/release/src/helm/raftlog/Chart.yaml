apiVersion: v2
name: raftlog
description: Kafka-compatible event streaming, built on Raft
version: 0.11.0-SNAPSHOT
appVersion: 0.11.0-SNAPSHOT
# Node ids come from the label apps.kubernetes.io/pod-index.
kubeVersion: ">=1.28.0-0"
