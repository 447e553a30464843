{{/* Names include the site: a silo is named after its pod, and its name must be unique across all sites. */}}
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

{{/* The far site's id; empty if there is none. An upgrade with --reuse-values may have no `farSite` at all. */}}
{{- define "activeactive.farSite" -}}
{{ (.Values.farSite).site | default "" }}
{{- end }}

{{/* The URL scheme of all listeners. An upgrade with --reuse-values may have no `tls` at all. */}}
{{- define "activeactive.scheme" -}}
{{ if (.Values.tls).enabled }}https{{ else }}http{{ end }}
{{- end }}

{{/* Not empty unless the application has no replicated state. An upgrade with --reuse-values may have no `application` at all. */}}
{{- define "activeactive.replicates" -}}
{{ if ne (toString (.Values.application).replicates) "false" }}yes{{ end }}
{{- end }}

{{/* Where a site keeps its state, as JSON. Takes the root context and the site's values. */}}
{{- define "activeactive.store" -}}
{{- $root := index . 0 }}{{ $site := index . 1 -}}
{{ toJson ($site.store | default (and ($root.Values.application).stateInSql $site.sql) | default "") }}
{{- end }}

{{/* Our settings under application.settingsPrefix. Takes the root context and the settings as YAML, one on each line. */}}
{{- define "activeactive.prefixed" -}}
{{ regexReplaceAll "(?m)^([A-Z])" (index . 1) (printf "%s${1}" (((index . 0).Values.application).settingsPrefix | default "")) }}
{{- end }}

{{/* Keeps numbers from being rendered in exponent notation. */}}
{{- define "activeactive.text" -}}
{{ kindIs "string" . | ternary . (toJson .) }}
{{- end }}

{{/* Builds env from a list of maps; later maps win. References come first, because Kubernetes expands $(NAME) only from earlier entries. */}}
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

{{/*
`env` for gateways or front ends, as JSON: without the entries that only stores and hubs refer to, directly or through other entries.
Takes the root context and the component's values.
*/}}
{{- define "activeactive.callerEnv" -}}
{{- $part := index . 1 }}
{{- with index . 0 }}
{{- $env := .Values.env | default dict }}
{{- $ofSilos := "" }}
{{- range .Values.sites }}{{ $ofSilos = cat $ofSilos (toJson .store) (toJson .hub) }}{{ end }}
{{- range $env }}{{ range $name, $value := $env }}
{{- if contains (printf "$(%s)" $name) $ofSilos }}{{ $ofSilos = cat $ofSilos (toJson $value) }}{{ end }}
{{- end }}{{ end }}
{{- $kept := dict }}
{{- $ofGateways := cat (include "activeactive.gatewaySettings" .) (toJson $part.settings) (toJson $part.env) }}
{{- range $env }}{{ range $name, $value := $env }}
{{- $reference := printf "$(%s)" $name }}
{{- if or (not (contains $reference $ofSilos)) (contains $reference $ofGateways) (contains $reference (toJson $kept)) }}
{{- $_ := set $kept $name $value }}
{{- end }}
{{- end }}{{ end }}
{{- toJson $kept }}
{{- end }}
{{- end }}

{{/* Pod spec shared by all components. Takes the root context and the component's values. */}}
{{- define "activeactive.pod" -}}
{{- $root := index . 0 }}{{ $part := index . 1 -}}
automountServiceAccountToken: false
enableServiceLinks: false
# Keeps the program from being PID 1, so that on a fatal error it exits with the code in docs/reference/configuration.md.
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

{{/* Spreads pods across nodes and zones where possible. */}}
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

{{/*
The /secrets volume. Takes the root context; `secret`; `files`, without which the pod must not start; `whole`, to mount the secret's other files
too; and `more`, the component's own secrets. Of two files with one name the later wins. Certificate files have the same names whatever their source.
*/}}
{{- define "activeactive.secrets" -}}
{{- $root := index . 0 }}{{ $volume := index . 1 }}{{ $files := $volume.files -}}
{{- $certificate := dict }}
{{- if and $root.Values.certificate.issuer (has "site.pem" $files) }}
{{- $certificate = dict "site.pem" "tls.crt" "site.key" "tls.key" "authority.pem" "ca.crt" }}
{{- end -}}
- name: secrets
  projected:
    defaultMode: 0440
    sources:
      {{- if $volume.whole }}
      - secret: { name: {{ $volume.secret }} }
      {{- end }}
      - secret:
          name: {{ $volume.secret }}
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
      {{- range concat ($root.Values.secrets.more | default list) ($volume.more | default list) | uniq }}
      - secret: { name: {{ . }} }
      {{- end }}
{{- end }}
