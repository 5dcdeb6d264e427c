{{- $name := include "raftlog.fullname" . -}}
apiVersion: v1
kind: Service
metadata: {{- include "raftlog.metadata" (dict "root" . "annotations" (.Values.service).annotations) | nindent 2 }}
spec:
  clusterIP: None
  # A node is ready only when it has reached a majority, so the names must resolve before that.
  publishNotReadyAddresses: true
  selector: {{- include "raftlog.selector" . | nindent 4 }}
  ports:
    - {name: kafka, port: 9092}
    - {name: console, port: 9400}
    - {name: client, port: 9401}
    - {name: http, port: 9480}
    - {name: raft, port: 9501}
{{- $external := .Values.external }}
{{- if $external.type }}
{{- range $id := untilStep 1 (int (add1 .Values.replicas)) 1 }}
{{- $annotations := dict }}
{{- range $key, $value := $external.annotations }}
{{- $_ := set $annotations $key (replace "{id}" (toString $id) $value) }}
{{- end }}
---
apiVersion: v1
kind: Service
metadata: {{- include "raftlog.metadata" (dict "root" $ "name" (printf "%s-%d-external" $name $id) "annotations" $annotations) | nindent 2 }}
spec:
  type: {{ $external.type }}
  # ACLs and limits by address need the client's address.
  externalTrafficPolicy: Local
  # A node that catches up on some partitions may already lead others.
  publishNotReadyAddresses: true
  selector:
    statefulset.kubernetes.io/pod-name: {{ $name }}-{{ $id }}
  ports:
    - name: kafka
      port: 19092
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add $external.kafkaBasePort $id }}
      {{- end }}
    - name: client
      port: 19401
      {{- if eq $external.type "NodePort" }}
      nodePort: {{ add $external.clientBasePort $id }}
      {{- end }}
{{- end }}
{{- end }}
