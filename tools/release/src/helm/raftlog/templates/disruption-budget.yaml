apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "raftlog.metadata" (dict "root" .) | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "raftlog.selector" . | nindent 6 }}
