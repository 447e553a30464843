{{/* Names tell the site, because a silo's name is that of its pod, and has to be unique in the whole installation. */}}
{{- define "activeactive.name" -}}
{{ .Release.Name | trunc 30 | trimSuffix "-" }}-{{ .Values.site }}
{{- end }}

{{- define "activeactive.selector" -}}
app.kubernetes.io/name: activeactive
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{- define "activeactive.labels" -}}
{{ include "activeactive.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
app.kubernetes.io/version: {{ include "activeactive.text" .Values.image.tag | quote }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
site: {{ .Values.site }}
{{- end }}

{{/* Of all listeners. An upgrade with --reuse-values may have no `tls` at all. */}}
{{- define "activeactive.scheme" -}}
{{ if (.Values.tls).enabled }}https{{ else }}http{{ end }}
{{- end }}

{{/* A number is not to become one with an exponent. */}}
{{- define "activeactive.text" -}}
{{ kindIs "string" . | ternary . (toJson .) }}
{{- end }}

{{/* Environment from a list of maps, of which later ones win. What comes from elsewhere stands first: Kubernetes puts it where a text after it says $(NAME). */}}
{{- define "activeactive.env" -}}
{{- $all := dict }}
{{- range . }}{{ range $name, $value := . }}{{ $_ := set $all $name $value }}{{ end }}{{ end }}
{{- range $name, $value := $all }}
{{- if kindIs "map" $value }}
- name: {{ $name }}
  valueFrom:
    {{- if $value.field }}
    fieldRef: { fieldPath: {{ $value.field }} }
    {{- else }}
    secretKeyRef: { name: {{ $value.secret }}, key: {{ $value.key }} }
    {{- end }}
{{- end }}
{{- end }}
{{- range $name, $value := $all }}
{{- if not (kindIs "map" $value) }}
- name: {{ $name }}
  value: {{ include "activeactive.text" $value | quote }}
{{- end }}
{{- end }}
{{- end }}

{{/* What all pods have in common, from the root and the values of the part. */}}
{{- define "activeactive.pod" -}}
{{- $root := index . 0 }}{{ $part := index . 1 -}}
automountServiceAccountToken: false
enableServiceLinks: false
# Another process is the first one, so that a program that gives up ends with the code of docs/configuration.md.
shareProcessNamespace: true
securityContext:
  runAsNonRoot: true
  runAsUser: 1654
  runAsGroup: 1654
  fsGroup: 1654
  seccompProfile: { type: RuntimeDefault }
{{- with $root.Values.image.pullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- range $name := list "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
{{- with get $part $name }}
{{ $name }}: {{ toJson . }}
{{- end }}
{{- end }}
{{- end }}

{{- define "activeactive.container" -}}
{{- $root := index . 0 }}{{ $part := index . 1 -}}
image: {{ $root.Values.image.registry }}/{{ $part.image }}:{{ include "activeactive.text" $root.Values.image.tag }}
imagePullPolicy: {{ $root.Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }
{{- end }}

{{/* Different nodes and zones, where there are such. */}}
{{- define "activeactive.spread" -}}
{{- $root := index . 0 }}{{ $component := index . 1 -}}
topologySpreadConstraints:
  {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
  - maxSkew: 1
    topologyKey: {{ . }}
    whenUnsatisfiable: ScheduleAnyway
    labelSelector:
      matchLabels:
        {{- include "activeactive.selector" $root | nindent 8 }}
        app.kubernetes.io/component: {{ $component }}
  {{- end }}
{{- end }}

{{/* The volume behind /secrets, from the root, the names of its files and their secret. The certificate has the same ones wherever it comes from. */}}
{{- define "activeactive.secrets" -}}
{{- $root := index . 0 }}{{ $files := index . 1 -}}
{{- $certificate := dict }}
{{- if and $root.Values.certificate.issuer (has "site.pem" $files) }}
{{- $certificate = dict "site.pem" "tls.crt" "site.key" "tls.key" "authority.pem" "ca.crt" }}
{{- end -}}
- name: secrets
  projected:
    defaultMode: 0440
    sources:
      - secret:
          name: {{ index . 2 }}
          items:
            {{- range $files }}{{ if not (hasKey $certificate .) }}
            - { key: {{ . }}, path: {{ . }} }
            {{- end }}{{ end }}
      {{- if $certificate }}
      - secret:
          name: {{ include "activeactive.name" $root }}-site-link
          items:
            {{- range $file, $key := $certificate }}
            - { key: {{ $key }}, path: {{ $file }} }
            {{- end }}
      {{- end }}
      {{- range $root.Values.secrets.more }}
      - secret: { name: {{ . }} }
      {{- end }}
{{- end }}
