{{- with .Values.podMonitor.secret }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ $.Release.Name }}
  labels: {{- merge (include "raftlog.labels" $ | fromYaml) $.Values.podMonitor.labels | toYaml | nindent 4 }}
spec:
  # The alerts of raftlog generate expect the job raftlog.
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels: {{- include "raftlog.selector" $ | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      path: /metrics
      scheme: https
      basicAuth:
        username: {name: {{ . | quote }}, key: username}
        password: {name: {{ . | quote }}, key: password}
      tlsConfig:
        # Prometheus connects to the pod's address, which no certificate has.
        serverName: {{ include "raftlog.domain" $ }}
        ca:
          secret: {name: {{ . | quote }}, key: ca.crt}
{{- end }}
