{{- if include "activeactive.makesGroups" . }}
# Creates the strong state groups before the first silo starts. Does nothing if they exist.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "activeactive.name" . }}-groups
  labels:
    {{- include "activeactive.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 3
  template:
    metadata:
      labels:
        {{- include "activeactive.selector" . | nindent 8 }}
        app.kubernetes.io/component: groups
        site: {{ .Values.site }}
    spec:
      {{- include "activeactive.pod" (list . dict) | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: groups
          {{- include "activeactive.container" (list . .Values.groups) | nindent 10 }}
          args:
            - create
            - --wait=60
            - --groups={{ .Values.groups.count }}
            {{- with (.Values.application).serviceId }}
            - {{ printf "--service-id=%s" . | toJson }}
            {{- end }}
            - --arbiter={{ join "," .Values.arbiter.endpoints }}
            {{- $options := dict "userName" "user" "passwordFile" "password-file" "authorityFile" "authority" "certificateFile" "certificate" "privateKeyFile" "private-key" }}
            {{- range $key, $option := $options }}
            {{- with get $.Values.arbiter $key }}
            - --arbiter-{{ $option }}={{ . }}
            {{- end }}
            {{- end }}
            {{- $stores := dict }}
            {{- range $id, $site := omit .Values.sites (include "activeactive.farSite" .) }}
            {{- $_ := set $stores (printf "STORE_%s" $id) (include "activeactive.store" (list $ $site) | mustFromJson) }}
            - --store={{ $id }}=$STORE_{{ $id }}
            {{- end }}
          env:
            {{- include "activeactive.env" (list .Values.env .Values.silo.env (pick .Values.silo.settings "Silo__ServiceId" "ActiveActive__Silo__ServiceId") .Values.groups.env $stores) | trim | nindent 12 }}
          resources:
            requests: { cpu: 100m, memory: 128Mi }
            limits: { memory: 512Mi }
          volumeMounts:
            - { name: secrets, mountPath: /secrets, readOnly: true }
            - { name: tmp, mountPath: /tmp }
      volumes:
        - name: tmp
          emptyDir: {}
        {{- $more := concat (.Values.silo.secrets | default list) (.Values.groups.secrets | default list) }}
        {{- include "activeactive.secrets" (list . (dict "secret" .Values.secrets.name "files" (list "admin.key") "whole" true "more" $more)) | nindent 8 }}
{{- end }}
