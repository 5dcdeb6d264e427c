{{- /*
Kubernetes would stop all surplus pods at once, and with them the majority of some partitions. A rendered template does not know the
present number of replicas, so the API server compares the two. Zero replicas stop the cluster, and remove no node.
*/}}
{{- if and .Values.admissionPolicy (semverCompare ">=1.30.0-0" .Capabilities.KubeVersion.Version) }}
{{- $name := include "raftlog.fullname" . }}
{{- $policy := printf "%s.%s.raftlog.io" $name .Release.Namespace }}
{{- $metadata := include "raftlog.metadata" (dict "root" . "name" $policy "clusterScoped" true) }}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {{- $metadata | nindent 2 }}
spec:
  matchConstraints:
    namespaceSelector:
      matchLabels: {kubernetes.io/metadata.name: {{ .Release.Namespace | quote }}}
    resourceRules:
      - {operations: [UPDATE], apiGroups: [apps], apiVersions: [v1], resources: [statefulsets, statefulsets/scale], resourceNames: [{{ $name | quote }}]}
      # The hook preStop would overlook the pods above a lowered number.
      - {operations: [UPDATE], apiGroups: [""], apiVersions: [v1], resources: [configmaps], resourceNames: [{{ $name | quote }}]}
  variables:
    - name: replicas
      expression: "[dyn(oldObject), dyn(object)].map(o, int(o.?data.?replicas.orValue(o.?spec.?replicas.orValue(0))))"
  validations:
    - expression: >-
        variables.replicas[1] >= variables.replicas[0] || variables.replicas[1] == 0 ||
        object.metadata.?annotations[?'raftlog.io/nodes-removed'].orValue('') == 'true'
      message: {{ include "raftlog.shrinkRefusal" . | quote }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {{- $metadata | nindent 2 }}
spec:
  policyName: {{ $policy }}
  validationActions: [Deny]
{{- end }}
