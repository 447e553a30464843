{{- $name := printf "%s-gateway" (include "activeactive.name" .) }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "activeactive.labels" . | nindent 4 }}
    app.kubernetes.io/component: gateway
spec:
  serviceName: {{ $name }}s
  replicas: {{ .Values.gateway.replicas }}
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "activeactive.selector" . | nindent 6 }}
      app.kubernetes.io/component: gateway
  template:
    metadata:
      labels:
        {{- include "activeactive.selector" . | nindent 8 }}
        app.kubernetes.io/component: gateway
        site: {{ .Values.site }}
        {{- with .Values.gateway.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        {{- if .Values.monitoring.annotations }}
        prometheus.io/scrape: "true"
        prometheus.io/scheme: {{ include "activeactive.scheme" $ }}
        prometheus.io/port: "8090"
        {{- end }}
        {{- with .Values.gateway.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "activeactive.pod" (list . .Values.gateway) | nindent 6 }}
      {{- include "activeactive.spread" (list . "gateway") | nindent 6 }}
      # On shutdown it reports not ready, keeps serving for leaveSeconds, then finishes in-flight calls. No preStop hook is needed.
      terminationGracePeriodSeconds: {{ add .Values.gateway.leaveSeconds 40 }}
      containers:
        - name: gateway
          {{- include "activeactive.container" (list . .Values.gateway) | nindent 10 }}
          env:
            {{- $settings := include "activeactive.gatewaySettings" . | fromYaml }}
            {{- $env := include "activeactive.callerEnv" (list . .Values.gateway) | fromJson }}
            {{- include "activeactive.env" (list $env .Values.gateway.env $settings .Values.gateway.settings) | trim | nindent 12 }}
          ports:
            - { name: http, containerPort: 8080 }
            - { name: admin, containerPort: 8090 }
            - { name: dashboard, containerPort: 18100 }
          startupProbe:
            httpGet: { path: /healthz, port: http, scheme: {{ include "activeactive.scheme" $ | upper }} }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 150
          readinessProbe:
            httpGet: { path: /readyz, port: http, scheme: {{ include "activeactive.scheme" $ | upper }} }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 4
          livenessProbe:
            httpGet: { path: /healthz, port: http, scheme: {{ include "activeactive.scheme" $ | upper }} }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            {{- toYaml .Values.gateway.resources | nindent 12 }}
          volumeMounts:
            - { name: secrets, mountPath: /secrets, readOnly: true }
            - { name: data, mountPath: /data }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: tmp
          emptyDir: {}
        {{- if not .Values.gateway.storage.size }}
        - name: data
          emptyDir: {}
        {{- end }}
        {{- if (.Values.tls).enabled }}
        {{- $files := list "admin.key" "look.key" "operate.key" "staff.key" "service.pem" "services.pem" }}
        {{- $isOwn := ne .Values.tls.gatewaySecret .Values.secrets.name }}
        {{- include "activeactive.secrets" (list . (dict "secret" .Values.tls.gatewaySecret "files" $files "whole" $isOwn "more" .Values.gateway.secrets)) | nindent 8 }}
        {{- else }}
        {{- include "activeactive.secrets" (list . (dict "secret" .Values.secrets.name "files" (list "admin.key") "more" .Values.gateway.secrets)) | nindent 8 }}
        {{- end }}
  {{- with .Values.gateway.storage }}
  {{- if .size }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .className }}
        storageClassName: {{ . }}
        {{- end }}
        resources: { requests: { storage: {{ .size }} } }
  {{- end }}
  {{- end }}
---
# Gives each gateway its DNS name.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}s
  labels:
    {{- include "activeactive.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "activeactive.selector" . | nindent 4 }}
    app.kubernetes.io/component: gateway
---
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "activeactive.labels" . | nindent 4 }}
  {{- with .Values.gateway.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .Values.gateway.service.spec }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  selector:
    {{- include "activeactive.selector" . | nindent 4 }}
    app.kubernetes.io/component: gateway
  ports:
    - { name: {{ include "activeactive.scheme" . }}, port: {{ if (.Values.tls).enabled }}443{{ else }}80{{ end }}, targetPort: http }
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "activeactive.name" . }}-admin
  labels:
    {{- include "activeactive.labels" . | nindent 4 }}
  {{- with .Values.gateway.admin.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .Values.gateway.admin.service.spec }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  selector:
    {{- include "activeactive.selector" . | nindent 4 }}
    app.kubernetes.io/component: gateway
  ports:
    - { name: admin, port: 8090, targetPort: admin }
    - { name: dashboard, port: 18100, targetPort: dashboard }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels:
    {{- include "activeactive.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "activeactive.selector" . | nindent 6 }}
      app.kubernetes.io/component: gateway
