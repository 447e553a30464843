{{- with .Values.certificate.issuer }}
{{- $name := printf "%s-site-link" (include "activeactive.name" $) }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}
  labels:
    {{- include "activeactive.labels" $ | nindent 4 }}
spec:
  secretName: {{ $name }}
  issuerRef:
    {{- toYaml . | nindent 4 }}
  # Names the site, not a host: the two ends of the link identify each other by it.
  uris: ["urn:activeactive:site:{{ $.Values.site }}"]
  dnsNames: [site-{{ $.Values.site }}]
  usages: [digital signature, server auth, client auth]
  privateKey: { algorithm: ECDSA, size: 256, rotationPolicy: Always }
  duration: 2160h
  renewBefore: 720h
{{- end }}
