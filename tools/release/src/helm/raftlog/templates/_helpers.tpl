{{- define "raftlog.selector" -}}
app.kubernetes.io/name: raftlog
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "raftlog.labels" -}}
{{ include "raftlog.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* The name of the headless service. A pod's name is a subdomain of it. */}}
{{- define "raftlog.domain" -}}
{{ .Release.Name }}.{{ .Release.Namespace }}.svc
{{- end }}

{{/* The names from which clients bootstrap, separated by commas. Certificates need them. */}}
{{- define "raftlog.bootstrapHosts" -}}
{{ .Release.Name }},{{ .Release.Name }}.{{ .Release.Namespace }},{{ include "raftlog.domain" . }},{{ include "raftlog.domain" . }}.cluster.local
{{- end }}
