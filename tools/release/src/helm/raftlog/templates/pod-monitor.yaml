{{- with .Values.podMonitor.secret }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata: {{- include "raftlog.metadata" (dict "root" $ "labels" $.Values.podMonitor.labels) | nindent 2 }}
spec:
  selector:
    matchLabels: {{- include "raftlog.selector" $ | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      path: /metrics
      scheme: https
      # The alerts of raftlog generate expect the job raftlog.
      relabelings:
        - {action: replace, targetLabel: job, replacement: raftlog}
      basicAuth:
        username: {name: {{ . | quote }}, key: username}
        password: {name: {{ . | quote }}, key: password}
      tlsConfig:
        # Prometheus connects to the pod's address, which no certificate has.
        serverName: {{ include "raftlog.domain" $ }}
        ca:
          secret: {name: {{ . | quote }}, key: ca.crt}
{{- end }}
