{{- if .Values.certManager.issuerRef }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "raftlog.metadata" (dict "root" .) | nindent 2 }}
spec:
  secretName: {{ include "raftlog.fullname" . }}-tls
  issuerRef: {{- toYaml .Values.certManager.issuerRef | nindent 4 }}
  privateKey: {algorithm: ECDSA, rotationPolicy: Always}
  usages: [digital signature, server auth]
  dnsNames:
    {{- range splitList "," (include "raftlog.bootstrapHosts" .) }}
    - {{ . | quote }}
    {{- end }}
    - "*.{{ include "raftlog.domain" . }}"
    {{- if .Values.external.type }}
    {{- range $id := untilStep 1 (int (add1 .Values.replicas)) 1 }}
    - {{ replace "{id}" (toString $id) $.Values.external.host | quote }}
    {{- end }}
    {{- end }}
{{- end }}
