{{- $external := .Values.external }}
{{- if and (eq $external.type "LoadBalancer") (not (contains "{id}" $external.host)) }}
{{- fail "each node needs a name of its own: set external.host to a pattern such as raftlog-{id}.example.com" }}
{{- end }}
{{- if and (eq $external.type "NodePort") .Values.certManager.issuerRef }}
{{- fail "cert-manager cannot know the addresses of the machines: set external.type=LoadBalancer, or remove certManager.issuerRef" }}
{{- end }}
{{- if and (eq .Values.spread "zones") (not .Values.podTopologyLabels) (semverCompare "<1.35.0-0" .Capabilities.KubeVersion.Version) }}
{{- fail "pods do not know their zone before Kubernetes 1.35: set spread=hosts" }}
{{- end }}

{{- /* Kubernetes would stop all surplus pods at once, and with them the majority of some partitions. */}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace .Release.Name }}
{{- if and (lt (int $.Values.replicas) (int .spec.replicas)) (not $.Values.nodesRemoved) }}
{{- fail (printf "the nodes above %d may still hold replicas: run raftlog node drain and raftlog node remove for each, and then set nodesRemoved=true" (int $.Values.replicas)) }}
{{- end }}
{{- end }}
