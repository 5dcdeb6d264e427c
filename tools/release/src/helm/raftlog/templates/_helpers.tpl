{{/* The name of the cluster's objects. Pods, volumes and node addresses derive from it, so its default must never change. */}}
{{- define "raftlog.fullname" -}}
{{- if .Values.fullnameOverride }}
{{- .Values.fullnameOverride }}
{{- else if contains (.Values.nameOverride | default "") .Release.Name }}
{{- .Release.Name }}
{{- else }}
{{- .Release.Name }}-{{ .Values.nameOverride }}
{{- end }}
{{- end }}

{{/* The instance is not the release, because one release may have two clusters. A StatefulSet's selector is immutable. */}}
{{- define "raftlog.selector" -}}
app.kubernetes.io/name: {{ .Values.nameOverride | default "raftlog" | quote }}
app.kubernetes.io/instance: {{ include "raftlog.fullname" . | quote }}
{{- end }}

{{/* An object's metadata. Takes a dict with root, and optionally name, labels, annotations and clusterScoped. */}}
{{- define "raftlog.metadata" -}}
{{- $root := .root -}}
{{- $own := dict "app.kubernetes.io/version" $root.Chart.AppVersion "app.kubernetes.io/managed-by" $root.Release.Service -}}
name: {{ .name | default (include "raftlog.fullname" $root) | quote }}
{{- if not .clusterScoped }}
namespace: {{ $root.Release.Namespace | quote }}
{{- end }}
labels: {{- merge (include "raftlog.selector" $root | fromYaml) $own (.labels | default dict) ($root.Values.commonLabels | default dict) | toYaml | nindent 2 }}
{{- with merge (dict) (.annotations | default dict) ($root.Values.commonAnnotations | default dict) }}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{/* The metadata of an object that has the number of replicas. The admission policy reads its annotation. */}}
{{- define "raftlog.guardedMetadata" -}}
{{ include "raftlog.metadata" (dict "root" . "annotations" (dict "raftlog.io/nodes-removed" (toString .Values.nodesRemoved))) }}
{{- end }}

{{- define "raftlog.shrinkRefusal" -}}
the surplus nodes may still hold replicas: run raftlog node drain and raftlog node remove for each, and then set the chart's values replicas and nodesRemoved=true
{{- end }}

{{/* The name of the headless service. A pod's name is a subdomain of it. */}}
{{- define "raftlog.domain" -}}
{{ include "raftlog.fullname" . }}.{{ .Release.Namespace }}.svc
{{- end }}

{{/* The names from which clients bootstrap, separated by commas. Certificates need them. */}}
{{- define "raftlog.bootstrapHosts" -}}
{{- $name := include "raftlog.fullname" . -}}
{{- $domain := include "raftlog.domain" . -}}
{{ $name }},{{ $name }}.{{ .Release.Namespace }},{{ $domain }},{{ $domain }}.{{ .Values.clusterDomain }}
{{- end }}

{{- define "raftlog.image" -}}
{{- $repository := .Values.image.repository }}
{{- with (.Values.global).imageRegistry }}
{{- /* The first part of a repository is its registry if it has a dot or a port. */}}
{{- $repository = printf "%s/%s" . (regexReplaceAll "^([^/]*[.:][^/]*|localhost)/" $repository "") }}
{{- end }}
{{- $repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}{{ with .Values.image.digest }}@{{ . }}{{ end }}
{{- end }}

{{/* Parent charts give a pull secret as a name, or as an object with a name. */}}
{{- define "raftlog.pullSecrets" -}}
{{- $secrets := list }}
{{- range concat (.Values.image.pullSecrets | default list) ((.Values.global).imagePullSecrets | default list) }}
{{- $secrets = append $secrets (ternary (dict "name" .) . (kindIs "string" .)) }}
{{- end }}
{{- uniq $secrets | toYaml }}
{{- end }}

{{/* OpenShift assigns a user and a group from the namespace's range, and refuses the image's group. */}}
{{- define "raftlog.podSecurityContext" -}}
{{- $context := .Values.podSecurityContext | default dict }}
{{- if and (.Capabilities.APIVersions.Has "security.openshift.io/v1") (eq (int $context.fsGroup) 10001) }}
{{- $context = omit $context "fsGroup" }}
{{- end }}
{{- toYaml $context }}
{{- end }}

{{/* Empty for the namespace's default account. */}}
{{- define "raftlog.serviceAccount" -}}
{{- with .Values.serviceAccount }}
{{- .name | default (ternary (include "raftlog.fullname" $) "" (.create | default false)) }}
{{- end }}
{{- end }}

{{/* The rules of the value spread, and then those of the value affinity. */}}
{{- define "raftlog.affinity" -}}
{{- $affinity := deepCopy (.Values.affinity | default dict) }}
{{- if ne .Values.spread "none" }}
{{- $required := "requiredDuringSchedulingIgnoredDuringExecution" }}
{{- $apart := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "raftlog.selector" . | fromYaml)) }}
{{- $anti := $affinity.podAntiAffinity | default dict }}
{{- $_ := set $affinity "podAntiAffinity" (set $anti $required (prepend (get $anti $required | default list) $apart)) }}
{{- end }}
{{- toYaml $affinity }}
{{- end }}
