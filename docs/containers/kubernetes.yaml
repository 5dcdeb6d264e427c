# Three raftlog nodes with TLS, logins and permissions, for Kubernetes 1.28 or later. They need the secret raftlog-keys.
# See docs/how-to/installing.md, "Kubernetes".
apiVersion: v1
kind: Service
metadata:
  name: raftlog
spec:
  clusterIP: None
  # A node is ready only when it has reached a majority, so the names must resolve before that.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: raftlog}
  ports:
    - {name: kafka, port: 9092}
    - {name: console, port: 9400}
    - {name: client, port: 9401}
    - {name: http, port: 9480}
    - {name: raft, port: 9501}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: raftlog
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: raftlog}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: raftlog
spec:
  serviceName: raftlog
  replicas: 3
  # Node ids begin at 1.
  ordinals: {start: 1}
  # The first node cannot become ready alone.
  podManagementPolicy: Parallel
  # Gives a restarted node time to catch up, before a rolling update stops the next one.
  minReadySeconds: 30
  selector:
    matchLabels: {app.kubernetes.io/name: raftlog}
  template:
    metadata:
      labels: {app.kubernetes.io/name: raftlog}
    spec:
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      # A node reads variables that begin with RAFTLOG_ as settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          # Preferred, so that this file also works on a single machine. In production, make it required.
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: raftlog}
      containers:
        - name: raftlog
          image: raftlog:0.9.0
          env:
            - name: POD
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: DOMAIN
              value: raftlog.$(NAMESPACE).svc
            - name: RAFTLOG_CLUSTER_ID
              value: raftlog-$(NAMESPACE)
            - name: RAFTLOG_NODE_ID
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            # The founders. The list stays as it is when there are more replicas.
            - name: RAFTLOG_CLUSTER_NODES
              value: 1@raftlog-1.$(DOMAIN):9501,2@raftlog-2.$(DOMAIN):9501,3@raftlog-3.$(DOMAIN):9501
            - name: RAFTLOG_RAFT_ADVERTISED
              value: $(POD).$(DOMAIN):9501
            - name: RAFTLOG_SECURITY_FILE
              value: /etc/raftlog/keys/cluster.pem
            - name: RAFTLOG_SECURITY_ADMIN_PASSWORD_FILE
              value: /etc/raftlog/keys/admin.password
            # Clients bootstrap from the name of the service, so the certificates need it.
            - name: RAFTLOG_TLS_EXTRA_HOSTS
              value: raftlog,$(DOMAIN)
            - name: RAFTLOG_CONSOLE_ACCESS
              value: change
          ports:
            - {name: kafka, containerPort: 9092}
            - {name: console, containerPort: 9400}
            - {name: client, containerPort: 9401}
            - {name: http, containerPort: 9480}
            - {name: raft, containerPort: 9501}
          startupProbe:
            httpGet: {path: /health/live, port: http}
            periodSeconds: 5
            failureThreshold: 60
          livenessProbe:
            httpGet: {path: /health/live, port: http}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/ready, port: http}
            periodSeconds: 5
            timeoutSeconds: 5
          resources:
            # The heap is a quarter of the limit. The rest is for the page cache.
            requests: {cpu: 500m, memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/raftlog}
            - {name: keys, mountPath: /etc/raftlog/keys, readOnly: true}
            # The codecs unpack their native libraries here.
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: keys
          secret: {secretName: raftlog-keys, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 20Gi}
