apiVersion: v2
name: raftlog
description: Kafka-compatible event streaming, built on Raft
version: 0.10.0
appVersion: 0.10.0
# Node ids come from the label apps.kubernetes.io/pod-index.
kubeVersion: ">=1.28.0-0"
