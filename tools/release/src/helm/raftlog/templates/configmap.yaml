# The hook preStop reads this. A variable in its place would restart all pods when the cluster grows.
apiVersion: v1
kind: ConfigMap
metadata: {{- include "raftlog.guardedMetadata" . | nindent 2 }}
data:
  replicas: {{ int .Values.replicas | quote }}
