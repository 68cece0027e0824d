{{- /* deploy/k8s/base/stateful-set.yaml gives the reasons for what both have. */}}
{{- $peers := printf "%s-peers.$(POD_NAMESPACE).svc" .Release.Name }}
{{- $external := .Values.external }}
{{- $outside := $external.type | empty | ternary list $external.protocols }}
{{- /* By their folders in /run/catamaran. */}}
{{- $secrets := dict "tls" (include "catamaran.tlsSecret" .) "broker-tls" (include "catamaran.brokerSecret" .) }}
{{- $_ := set $secrets "client-ca" .Values.tls.clientCaSecret }}
{{- $_ := set $secrets "admin" .Values.security.adminSecret }}
{{- $_ := set $secrets "tier-keys" (.Values.tier).keysSecret }}
{{- $_ := set $secrets "tier-ca" (.Values.tier).caSecret }}
{{- $_ := set $secrets "mirror-sources" (.Values.mirror).sourcesSecret }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "catamaran.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ .Values.replicas }}
  podManagementPolicy: Parallel
  {{- if include "catamaran.isOnDelete" . }}
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  {{- else }}
  # OnDelete must remove rollingUpdate, and a server-side apply removes only what it has set.
  updateStrategy:
    type: RollingUpdate
    rollingUpdate: {partition: {{ ((.Values.updateStrategy).rollingUpdate).partition | int }}}
  {{- end }}
  minReadySeconds: 35
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: Retain
    whenScaled: Retain
  selector:
    matchLabels: {{- include "catamaran.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge dict (.Values.podLabels | default dict) (include "catamaran.labels" . | fromYaml) | toJson }}
      annotations:
        # A changed configuration restarts the brokers one after the other.
        checksum/config: {{ include "catamaran.toml" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      serviceAccountName: {{ .Release.Name }}
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
      {{- range $key, $value := pick .Values "affinity" "nodeSelector" "tolerations" "priorityClassName" }}
      {{- if $value }}
      {{ $key }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      {{- with .Values.image.pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ quote . }}
        {{- end }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        fsGroup: 65532
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          {{- if .Values.smallCluster }}
          whenUnsatisfiable: ScheduleAnyway
          {{- else }}
          minDomains: 3
          whenUnsatisfiable: DoNotSchedule
          {{- end }}
          nodeTaintsPolicy: Honor
          labelSelector:
            matchLabels: {{- include "catamaran.selector" . | nindent 14 }}
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "catamaran.selector" . | nindent 14 }}
      containers:
        - name: broker
          image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
          {{- with .Values.image.pullPolicy }}
          imagePullPolicy: {{ . }}
          {{- end }}
          args: ["--config=/etc/catamaran/broker.toml"]
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_NAMESPACE
              valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
            - name: BROKER_POD_IP
              valueFrom: {fieldRef: {fieldPath: status.podIP}}
            - name: CATAMARAN_NODE_ID
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']"}}
            - name: CATAMARAN_NODE_RACK
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            - name: CATAMARAN_ADVERTISED_CLIENT
              value: $(POD_NAME).{{ $peers }}:7400
            - name: CATAMARAN_ADVERTISED_PEER
              value: "[$(BROKER_POD_IP)]:7402"
            - name: CATAMARAN_ADVERTISED_REPLICATION
              value: "[$(BROKER_POD_IP)]:7403"
            {{- $founders := list }}
            {{- range until (int .Values.founders) }}
            {{- $founders = append $founders (printf "%d@%s-%d.%s:7402" . $.Release.Name . $peers) }}
            {{- end }}
            - name: CATAMARAN_CLUSTER_FOUNDERS
              value: {{ join ", " $founders | quote }}
            {{- with .Values.security.adminSecret }}
            - name: CATAMARAN_SECURITY_ADMIN_USER
              valueFrom: {secretKeyRef: {name: {{ quote . }}, key: username}}
            {{- end }}
            {{- if ne (dig "tls" "client" "off" (include "catamaran.config" . | fromYaml)) "off" }}
            # For the command line in `kubectl exec`.
            - {name: CATAMARAN_BROKERS, value: $(CATAMARAN_ADVERTISED_CLIENT)}
            - {name: CATAMARAN_CLIENT_CA, value: /run/catamaran/tls/ca.crt}
            {{- if .Values.security.adminSecret }}
            - {name: CATAMARAN_USER, value: $(CATAMARAN_SECURITY_ADMIN_USER)}
            - {name: CATAMARAN_PASSWORD_FILE, value: /run/catamaran/admin/password}
            {{- end }}
            {{- end }}
            {{- if (.Values.mesh).enabled }}
            - name: CATAMARAN_LISTENERS_MESH_ADVERTISED
              value: $(POD_NAME).{{ $peers }}:9096
            {{- end }}
            {{- if eq $external.type "NodePort" }}
            - name: NODE_ADDRESS
              valueFrom: {fieldRef: {fieldPath: status.hostIP}}
            {{- end }}
            {{- range $outside }}
            - name: CATAMARAN_LISTENERS_OUTSIDE_{{ upper . }}_ADVERTISED
              {{- if eq $external.type "LoadBalancer" }}
              value: $(POD_NAME).{{ $external.domain }}:{{ get $external.ports . }}
              {{- else }}
              # Kubernetes can't add, so the ordinal is the port's last digit.
              {{- /* An IPv6 address needs the brackets, and the broker drops them from any other. */}}
              value: "{{ or $external.host "[$(NODE_ADDRESS)]" }}:{{ div (get $external.firstNodePorts .) 10 }}$(CATAMARAN_NODE_ID)"
              {{- end }}
            {{- end }}
            {{- with .Values.extraEnv }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          ports:
            - {name: client, containerPort: 7400}
            - {name: http, containerPort: 7401}
            - {name: peer, containerPort: 7402}
            - {name: replication, containerPort: 7403}
            - {name: kafka, containerPort: 9092}
            {{- if (.Values.mesh).enabled }}
            - {name: mesh, containerPort: 9096}
            {{- end }}
            {{- range $name, $port := include "catamaran.webPorts" . | fromYaml }}
            - {name: {{ $name }}, containerPort: {{ $port.container }}}
            {{- end }}
            {{- range $outside }}
            - {name: outside-{{ . }}, containerPort: {{ get $external.ports . }}}
            {{- end }}
          {{- $scheme := eq (include "catamaran.httpScheme" .) "HTTPS" | ternary ", scheme: HTTPS" "" }}
          startupProbe:
            httpGet: {path: /startupz, port: http{{ $scheme }}}
            periodSeconds: 1
            failureThreshold: 86400
          livenessProbe:
            httpGet: {path: /livez, port: http{{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http{{ $scheme }}}
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 3
          {{- $resources := deepCopy (.Values.resources | default dict) }}
          {{- range $name, $sizes := dict "cpu" (list "500m" "100m") "memory" (list "1Gi" "256Mi") }}
          {{- if and $.Values.smallCluster (eq (get ($resources.requests | default dict) $name | toString) (first $sizes)) }}
          {{- $_ := set $resources.requests $name (last $sizes) }}
          {{- end }}
          {{- end }}
          resources: {{- toYaml $resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - {name: data, mountPath: /var/lib/catamaran}
            - {name: config, mountPath: /etc/catamaran, readOnly: true}
            {{- range $folder, $secret := $secrets }}
            {{- if $secret }}
            - {name: {{ $folder }}, mountPath: /run/catamaran/{{ $folder }}, readOnly: true}
            {{- end }}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
      volumes:
        - name: config
          configMap:
            name: {{ .Release.Name }}
        {{- range $folder, $secret := $secrets }}
        {{- if $secret }}
        - name: {{ $folder }}
          secret:
            secretName: {{ quote $secret }}
            defaultMode: 0440
            {{- if hasSuffix "-ca" $folder }}
            items: [{key: ca.crt, path: ca.crt}]  # the secret might also have the authority's key
            {{- end }}
        {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ quote . }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
