# The hook preStop reads this. A variable in its place would restart all pods when the cluster grows.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "raftlog.labels" . | nindent 4 }}
data:
  replicas: {{ int .Values.replicas | quote }}
