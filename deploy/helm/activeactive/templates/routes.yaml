{{- with (.Values.application).routesIn }}
# The application's web servers, for the gateways of other sites.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "activeactive.name" $ }}-routes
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
    app.kubernetes.io/component: {{ . }}
  ports:
    - { name: routes, port: 8080, targetPort: routes }
{{- end }}
