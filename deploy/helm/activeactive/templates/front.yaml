{{- if eq ((.Values.application).routesIn | default "") "front" }}
{{- $name := printf "%s-front" (include "activeactive.name" .) }}
# A StatefulSet, so that gateways can name each pod, and go to the next when one refuses.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels:
    {{- include "activeactive.labels" . | nindent 4 }}
    app.kubernetes.io/component: front
spec:
  serviceName: {{ $name }}
  replicas: {{ .Values.front.replicas }}
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "activeactive.selector" . | nindent 6 }}
      app.kubernetes.io/component: front
  template:
    metadata:
      labels:
        {{- include "activeactive.selector" . | nindent 8 }}
        app.kubernetes.io/component: front
        site: {{ .Values.site }}
        {{- with .Values.front.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      {{- with .Values.front.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      {{- include "activeactive.pod" (list . .Values.front) | nindent 6 }}
      {{- include "activeactive.spread" (list . "front") | nindent 6 }}
      # Above the 30 s for which ASP.NET finishes its requests.
      terminationGracePeriodSeconds: 40
      containers:
        - name: front
          {{- include "activeactive.container" (list . .Values.front) | nindent 10 }}
          env:
            {{- $settings := include "activeactive.prefixed" (list . (include "activeactive.callerSettings" .)) | fromYaml }}
            {{- $routes := include "activeactive.routeSettings" . | fromYaml }}
            {{- $env := include "activeactive.callerEnv" (list . .Values.front) | fromJson }}
            {{- include "activeactive.env" (list $env .Values.front.env $settings $routes .Values.front.settings) | trim | nindent 12 }}
          ports:
            - { name: routes, containerPort: 8080 }
          # Its routes are unknown. The port opens once it has started.
          readinessProbe:
            tcpSocket: { port: routes }
            periodSeconds: 5
          resources:
            {{- toYaml .Values.front.resources | nindent 12 }}
          volumeMounts:
            - { name: secrets, mountPath: /secrets, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: tmp
          emptyDir: {}
        - name: secrets
          projected:
            defaultMode: 0440
            sources:
              {{- $own := (.Values.tls).enabled | default false | ternary (list .Values.front.secret) list }}
              {{- range concat $own (.Values.secrets.more | default list) (.Values.front.secrets | default list) | uniq }}
              - secret: { name: {{ . }} }
              {{- end }}
---
# Gives each front end its DNS name.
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
    app.kubernetes.io/component: front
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
      app.kubernetes.io/component: front
{{- end }}
