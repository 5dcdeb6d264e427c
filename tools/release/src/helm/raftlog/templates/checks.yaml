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
{{- if not (hasKey .Values "admissionPolicy") }}
{{- fail "--reuse-values leaves out the defaults of a newer chart: use helm upgrade --reset-then-reuse-values" }}
{{- end }}
{{- if and (.Values.serviceAccount).annotations (not .Values.serviceAccount.create) }}
{{- fail "the chart annotates only an account that it creates: set serviceAccount.create=true, or annotate your own account and remove serviceAccount.annotations" }}
{{- end }}
{{- $name := include "raftlog.fullname" . }}
{{- if gt (len $name) 52 }}
{{- fail (printf "Kubernetes creates no pods for a name of more than 52 characters, such as %s: set a shorter fullnameOverride" $name) }}
{{- end }}

{{- /* Helm refuses to shrink before it changes anything, and also where admission-policy.yaml is not installed. */}}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- if and (lt (int $.Values.replicas) (int .spec.replicas)) (not $.Values.nodesRemoved) }}
{{- fail (include "raftlog.shrinkRefusal" $) }}
{{- end }}
{{- end }}
