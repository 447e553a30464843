{{- with (.Values.application).routesIn }}
{{- $component := . }}
{{- $isPerPod := $.Values.application.routesPerPod | default false }}
{{- range $pod := until (ternary (int (get $.Values $component).replicas) 1 $isPerPod) }}
---
# The application's web servers, or one of them, for the gateways of other sites.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "activeactive.name" $ }}-routes{{ if $pod }}-{{ $pod }}{{ end }}
  labels:
    {{- include "activeactive.labels" $ | nindent 4 }}
  {{- with $.Values.application.routes.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  {{- with $.Values.application.routes.service.spec }}
  {{- toYaml . | nindent 2 }}
  {{- end }}
  selector:
    {{- include "activeactive.selector" $ | nindent 4 }}
    app.kubernetes.io/component: {{ $component }}
    {{- if $isPerPod }}
    statefulset.kubernetes.io/pod-name: {{ include "activeactive.name" $ }}-{{ $component }}-{{ $pod }}
    {{- end }}
  ports:
    - { name: routes, port: 8080, targetPort: routes }
{{- end }}
{{- end }}
