{{- if .Values.monitoring.podMonitor }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "activeactive.name" . }}
  labels:
    {{- include "activeactive.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "activeactive.selector" . | nindent 6 }}
  podMetricsEndpoints:
    {{- range list "operations" "admin" }}
    - port: {{ . }}
      {{- if ($.Values.tls).enabled }}
      scheme: https
      tlsConfig:
        serverName: {{ eq . "admin" | ternary "gateway" "silo" }}
        ca: { secret: { name: {{ $.Values.secrets.name }}, key: services.pem } }
      {{- end }}
      relabelings:
        - { sourceLabels: [__meta_kubernetes_pod_name], targetLabel: instance }
        - { sourceLabels: [__meta_kubernetes_pod_label_site], targetLabel: site }
    {{- end }}
{{- end }}
---
{{- if .Values.monitoring.rules }}
{{- $groups := list }}
{{- range $path, $_ := .Files.Glob "alerts/*.yml" }}
{{- $groups = concat $groups ($.Files.Get $path | fromYaml).groups }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "activeactive.name" . }}
  labels:
    {{- include "activeactive.labels" . | nindent 4 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
    {{- toYaml $groups | nindent 4 }}
{{- end }}
