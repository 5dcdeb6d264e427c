{{- $name := include "raftlog.fullname" . }}
{{- $domain := include "raftlog.domain" . }}
{{- $external := .Values.external }}
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "raftlog.guardedMetadata" . | nindent 2 }}
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.replicas }}
  # Node ids begin at 1.
  ordinals: {start: 1}
  # The first node cannot become ready alone.
  podManagementPolicy: Parallel
  minReadySeconds: {{ .Values.rollout.minReadySeconds }}
  selector:
    matchLabels: {{- include "raftlog.selector" . | nindent 6 }}
  # Nothing in the template depends on the number of replicas, so growth restarts no pod.
  template:
    metadata:
      labels: {{- merge (include "raftlog.selector" . | fromYaml) (.Values.podLabels | default dict) (.Values.commonLabels | default dict) | toYaml | nindent 8 }}
      annotations: {{- merge (dict) (.Values.podAnnotations | default dict) (.Values.commonAnnotations | default dict) | toYaml | nindent 8 }}
    spec:
      # After the hook preStop, a node transfers its leaderships.
      terminationGracePeriodSeconds: {{ add .Values.rollout.healthTimeoutSeconds 60 }}
      {{- with include "raftlog.serviceAccount" . }}
      serviceAccountName: {{ . | quote }}
      {{- end }}
      automountServiceAccountToken: {{ (.Values.serviceAccount).automount | default false }}
      # A node needs none of the variables that Kubernetes sets for services.
      enableServiceLinks: false
      imagePullSecrets: {{- include "raftlog.pullSecrets" . | nindent 8 }}
      nodeSelector: {{- toYaml .Values.nodeSelector | nindent 8 }}
      tolerations: {{- toYaml .Values.tolerations | nindent 8 }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with .Values.runtimeClassName }}
      runtimeClassName: {{ . | quote }}
      {{- end }}
      securityContext: {{- include "raftlog.podSecurityContext" . | nindent 8 }}
      {{- with include "raftlog.affinity" . | fromYaml }}
      affinity: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if or (eq .Values.spread "zones") .Values.topologySpreadConstraints }}
      topologySpreadConstraints:
        {{- if eq .Values.spread "zones" }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: DoNotSchedule
          labelSelector:
            matchLabels: {{- include "raftlog.selector" . | nindent 14 }}
        {{- end }}
        {{- with .Values.topologySpreadConstraints }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- end }}
      {{- with .Values.initContainers }}
      initContainers: {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: raftlog
          image: {{ include "raftlog.image" . | quote }}
          {{- with .Values.image.pullPolicy }}
          imagePullPolicy: {{ . | quote }}
          {{- end }}
          command:
            - sh
            - -euc
            - |
              {{- if eq .Values.spread "zones" }}
              [ -n "$RAFTLOG_NODE_RACK" ] || {
                echo "raftlog: the pod has no label topology.kubernetes.io/zone. Set spread=hosts, and delete all pods." >&2
                exit 78
              }
              {{- end }}
              {{- if eq $external.type "NodePort" }}
              case $HOST_IP in *:*) HOST_IP=[$HOST_IP] ;; esac
              export RAFTLOG_KAFKA_ADVERTISED="external://$HOST_IP:$(({{ int $external.kafkaBasePort }} + RAFTLOG_NODE_ID))"
              export RAFTLOG_ADVERTISED="external://$HOST_IP:$(({{ int $external.clientBasePort }} + RAFTLOG_NODE_ID))"
              {{- end }}
              exec raftlog server start
          env:
            - name: RAFTLOG_CLUSTER_ID
              value: {{ printf "%s-%s" $name .Release.Namespace | trunc 64 | quote }}
            - name: RAFTLOG_NODE_ID
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - name: RAFTLOG_CLUSTER_NODES
              value: 1@{{ $name }}-1.{{ $domain }}:9501,2@{{ $name }}-2.{{ $domain }}:9501,3@{{ $name }}-3.{{ $domain }}:9501
            - name: RAFTLOG_RAFT_ADVERTISED
              value: {{ $name }}-$(RAFTLOG_NODE_ID).{{ $domain }}:9501
            - name: RAFTLOG_SECURITY_FILE
              value: /etc/raftlog/keys/cluster.pem
            - name: RAFTLOG_SECURITY_ADMIN_PASSWORD_FILE
              value: /etc/raftlog/keys/admin.password
            - name: RAFTLOG_TLS_EXTRA_HOSTS
              value: {{ include "raftlog.bootstrapHosts" . | quote }}
            {{- if not (hasKey .Values.config "console.access") }}
            - name: RAFTLOG_CONSOLE_ACCESS
              value: change
            {{- end }}
            {{- if eq .Values.spread "zones" }}
            # Kubernetes copies this label from the machine to the pod (KEP-4742).
            - name: RAFTLOG_NODE_RACK
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            {{- end }}
            {{- if .Values.certManager.issuerRef }}
            - name: RAFTLOG_TLS_CERTIFICATE
              value: /etc/raftlog/tls/tls.crt
            - name: RAFTLOG_TLS_KEY
              value: /etc/raftlog/tls/tls.key
            {{- end }}
            {{- if $external.type }}
            - name: RAFTLOG_KAFKA_LISTEN
              value: 0.0.0.0:9092,external://0.0.0.0:19092
            - name: RAFTLOG_LISTEN
              value: 0.0.0.0:9401,external://0.0.0.0:19401
            {{- end }}
            {{- if eq $external.type "LoadBalancer" }}
            {{- $host := replace "{id}" "$(RAFTLOG_NODE_ID)" $external.host }}
            - name: RAFTLOG_KAFKA_ADVERTISED
              value: external://{{ $host }}:19092
            - name: RAFTLOG_ADVERTISED
              value: external://{{ $host }}:19401
            {{- else if eq $external.type "NodePort" }}
            - name: HOST_IP
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
            {{- end }}
            {{- range $key, $value := .Values.config }}
            - name: RAFTLOG_{{ replace "." "_" $key | upper }}
              {{- /* Helm would print a large number with an exponent. */}}
              value: {{ ternary $value (toJson $value) (kindIs "string" $value) | quote }}
            {{- end }}
            {{- with concat (.Values.env | default list) (.Values.extraEnv | default list) }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with .Values.extraEnvFrom }}
          envFrom: {{- toYaml . | nindent 12 }}
          {{- end }}
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: console, containerPort: 9400}
            - {name: client, containerPort: 9401}
            - {name: http, containerPort: 9480}
            - {name: raft, containerPort: 9501}
            {{- if $external.type }}
            - {name: external-kafka, containerPort: 19092}
            - {name: external-client, containerPort: 19401}
            {{- end }}
          startupProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /health/live, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          # A node is ready when its replicas are in sync, so a rolling update waits for that.
          readinessProbe:
            httpGet: {path: /health/ready, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            preStop:
              exec:
                command:
                  - timeout
                  - {{ int .Values.rollout.healthTimeoutSeconds | quote }}
                  - sh
                  - -c
                  - | {{- .Files.Get "files/pre-stop.sh" | trim | nindent 20 }}
                  - pre-stop
                  - {{ $name | quote }}
                  - {{ $domain | quote }}
                  - /etc/raftlog/chart/replicas
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext: {{- toYaml .Values.securityContext | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/raftlog}
            - {name: chart, mountPath: /etc/raftlog/chart, readOnly: true}
            - {name: keys, mountPath: /etc/raftlog/keys, readOnly: true}
            {{- if .Values.certManager.issuerRef }}
            - {name: tls, mountPath: /etc/raftlog/tls, readOnly: true}
            {{- end }}
            # The codecs of commands unpack their native libraries here.
            - {name: tmp, mountPath: /tmp}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
        {{- with .Values.extraContainers }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      volumes:
        - name: chart
          configMap: {name: {{ $name | quote }}}
        - name: keys
          secret: {secretName: {{ .Values.keysSecret | quote }}, defaultMode: 0440}
        {{- if .Values.certManager.issuerRef }}
        - name: tls
          secret: {secretName: {{ $name }}-tls, defaultMode: 0440}
        {{- end }}
        - name: tmp
          emptyDir: {}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - apiVersion: v1
      kind: PersistentVolumeClaim
      # A claim template is immutable, so it gets no common labels.
      metadata:
        name: data
        {{- with .Values.storage.annotations }}
        annotations: {{- toYaml . | nindent 10 }}
        {{- end }}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests: {storage: {{ .Values.storage.size | quote }}}
