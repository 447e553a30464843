{{- include "activeactive.check" . }}
{{- $name := printf "%s-silo" (include "activeactive.name" .) }}
{{- $hasRoutes := eq ((.Values.application).routesIn | default "") "silo" }}
{{- $isAtNode := eq .Values.silo.address "node" }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "activeactive.labels" . | nindent 4 }}
    app.kubernetes.io/component: silo
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.silo.replicas }}
  # Pods start in parallel. Updates still replace one at a time, and a failed update can be fixed by the next.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "activeactive.selector" . | nindent 6 }}
      app.kubernetes.io/component: silo
  template:
    metadata:
      labels:
        {{- include "activeactive.selector" . | nindent 8 }}
        app.kubernetes.io/component: silo
        site: {{ .Values.site }}
        {{- with .Values.silo.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        {{- if .Values.monitoring.annotations }}
        prometheus.io/scrape: "true"
        prometheus.io/scheme: {{ include "activeactive.scheme" $ }}
        prometheus.io/port: "8081"
        {{- end }}
        {{- with .Values.silo.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "activeactive.pod" (list . .Values.silo) | nindent 6 }}
      {{- include "activeactive.spread" (list . "silo") | nindent 6 }}
      serviceAccountName: {{ .Values.silo.serviceAccountName }}
      # Time to hand over its groups.
      terminationGracePeriodSeconds: 130
      containers:
        - name: silo
          {{- include "activeactive.container" (list . .Values.silo) | nindent 10 }}
          env:
            {{- $settings := include "activeactive.prefixed" (list . (include "activeactive.siloSettings" .)) | fromYaml }}
            {{- if $hasRoutes }}{{ $settings = merge $settings (include "activeactive.routeSettings" . | fromYaml) }}{{ end }}
            {{- include "activeactive.env" (list .Values.env .Values.silo.env $settings .Values.silo.settings) | trim | nindent 12 }}
          ports:
            - { name: silo, containerPort: 11111{{ if $isAtNode }}, hostPort: 11111{{ end }} }
            - { name: clients, containerPort: 30000{{ if $isAtNode }}, hostPort: 30000{{ end }} }
            - { name: site-link, containerPort: 8443{{ if $isAtNode }}, hostPort: 8443{{ end }} }
            - { name: operations, containerPort: 8081 }
            {{- if $hasRoutes }}
            - { name: routes, containerPort: 8080 }
            {{- end }}
          # The port opens once the silo has joined its cluster.
          startupProbe:
            httpGet: { path: /healthz, port: operations, scheme: {{ include "activeactive.scheme" $ | upper }} }
            periodSeconds: 2
            timeoutSeconds: 5
            failureThreshold: 150
          readinessProbe:
            httpGet: { path: /readyz, port: operations, scheme: {{ include "activeactive.scheme" $ | upper }} }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 4
          # Restarts a silo that hangs for a minute. Its peers will have replaced it long before.
          livenessProbe:
            httpGet: { path: /healthz, port: operations, scheme: {{ include "activeactive.scheme" $ | upper }} }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          resources:
            {{- toYaml .Values.silo.resources | nindent 12 }}
          volumeMounts:
            - { name: secrets, mountPath: /secrets, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: tmp
          emptyDir: {}
        {{- $files := list "admin.key" "replication.key" "site.pem" "site.key" "authority.pem" }}
        {{- if (.Values.tls).enabled }}{{ $files = concat $files (list "service.pem" "services.pem") }}{{ end }}
        {{- include "activeactive.secrets" (list . (dict "secret" .Values.secrets.name "files" $files "whole" true "more" .Values.silo.secrets)) | nindent 8 }}
---
# Gives each silo its DNS name.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels:
    {{- include "activeactive.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "activeactive.selector" . | nindent 4 }}
    app.kubernetes.io/component: silo
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "activeactive.name" . }}-site-link
  labels:
    {{- include "activeactive.labels" . | nindent 4 }}
  {{- with .Values.silo.siteLink.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with .Values.silo.siteLink.service.spec }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  selector:
    {{- include "activeactive.selector" . | nindent 4 }}
    app.kubernetes.io/component: silo
  ports:
    - { name: site-link, port: 8443, targetPort: site-link }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels:
    {{- include "activeactive.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  # No silo is ready while the store is down, but nodes must still be drainable.
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "activeactive.selector" . | nindent 6 }}
      app.kubernetes.io/component: silo
