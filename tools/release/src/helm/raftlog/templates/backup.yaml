{{- if (.Values.backup).to }}
{{- $backup := .Values.backup }}
{{- $name := include "raftlog.fullname" . }}
apiVersion: batch/v1
kind: CronJob
{{- /* The name of a CronJob has at most 52 characters. */}}
metadata: {{- include "raftlog.metadata" (dict "root" . "name" (printf "%s-backup" (trunc 45 $name))) | nindent 2 }}
spec:
  schedule: {{ $backup.schedule | quote }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      # A job that hangs would keep all later ones from starting. The next one resumes its backup.
      activeDeadlineSeconds: 82800
      template:
        metadata:
          # With the labels of a node, the service and the disruption budget would count this pod.
          labels: {{- merge (dict "app.kubernetes.io/name" "raftlog-backup" "app.kubernetes.io/instance" $name) (.Values.podLabels | default dict) (.Values.commonLabels | default dict) | toYaml | nindent 12 }}
          annotations: {{- merge (dict) (.Values.podAnnotations | default dict) (.Values.commonAnnotations | default dict) | toYaml | nindent 12 }}
        spec:
          # The job starts another pod, which resumes the backup.
          restartPolicy: Never
          {{- with $backup.serviceAccountName | default (include "raftlog.serviceAccount" .) }}
          serviceAccountName: {{ . | quote }}
          {{- end }}
          automountServiceAccountToken: false
          enableServiceLinks: false
          imagePullSecrets: {{- include "raftlog.pullSecrets" . | nindent 12 }}
          nodeSelector: {{- toYaml .Values.nodeSelector | nindent 12 }}
          tolerations: {{- toYaml .Values.tolerations | nindent 12 }}
          securityContext: {{- include "raftlog.podSecurityContext" . | nindent 12 }}
          containers:
            - name: backup
              image: {{ include "raftlog.image" . | quote }}
              {{- with .Values.image.pullPolicy }}
              imagePullPolicy: {{ . | quote }}
              {{- end }}
              command: {{ concat (list "raftlog" "backup" "--to" $backup.to "--keep" (toString (int $backup.keep))) ($backup.extraArgs | default list) | toJson }}
              env:
                - name: RAFTLOG_BOOTSTRAP
                  value: {{ include "raftlog.domain" . }}:9401
                - name: RAFTLOG_PROFILE
                  value: /etc/raftlog/login/backup.profile
                {{- if .Values.certManager.issuerRef }}
                - name: RAFTLOG_CA_FILE
                  value: /etc/raftlog/tls/tls.crt
                {{- end }}
              {{- with $backup.secret }}
              envFrom:
                - secretRef: {name: {{ . | quote }}}
              {{- end }}
              resources: {{- toYaml $backup.resources | nindent 16 }}
              securityContext: {{- toYaml .Values.securityContext | nindent 16 }}
              volumeMounts:
                - {name: login, mountPath: /etc/raftlog/login, readOnly: true}
                {{- if .Values.certManager.issuerRef }}
                - {name: tls, mountPath: /etc/raftlog/tls, readOnly: true}
                {{- end }}
                # The image's working directory is not readable for other users, such as OpenShift's.
                - {name: home, mountPath: /var/lib/raftlog}
                # Record files wait here for their upload.
                - {name: tmp, mountPath: /tmp}
                {{- with .Values.extraVolumeMounts }}
                {{- toYaml . | nindent 16 }}
                {{- end }}
          volumes:
            # The cluster's keys stay out of this pod, because they are the admin's login.
            - name: login
              secret: {secretName: {{ required "backup.profileSecret must name a secret with the backup's login; see docs/how-to/backup.md" $backup.profileSecret | quote }}, defaultMode: 0440}
            {{- if .Values.certManager.issuerRef }}
            - name: tls
              secret: {secretName: {{ $name }}-tls, defaultMode: 0440, items: [{key: tls.crt, path: tls.crt}]}
            {{- end }}
            - name: home
              emptyDir: {}
            - name: tmp
              emptyDir: {}
            {{- with .Values.extraVolumes }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
{{- end }}
