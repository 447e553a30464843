{{/* Silo settings; see docs/reference/configuration.md. */}}
{{- define "activeactive.siloSettings" -}}
Silo__Site: {{ .Values.site }}
Silo__ClusterId: {{ .Values.site }}
Silo__Name: { field: metadata.name }
{{- if eq .Values.silo.address "node" }}
Silo__Address: { field: status.hostIP }
Silo__ListenAddress: 0.0.0.0
{{- else }}
Silo__Address: { field: status.podIP }
{{- end }}
Silo__SiloPort: "11111"
Silo__GatewayPort: "30000"
Silo__OperationsUrl: {{ include "activeactive.scheme" $ }}://0.0.0.0:8081
Silo__OperationsKeyFile: /secrets/admin.key
{{- include "activeactive.tlsSettings" . }}
{{- $own := get .Values.sites .Values.site }}
Membership__ConnectionString: {{ toJson $own.sql }}
Store__ConnectionString: {{ toJson $own.store }}
Strong__Groups: {{ .Values.groups.count }}
Replication__KeyFile: /secrets/replication.key
SiteLink__ListenUrl: https://0.0.0.0:8443
SiteLink__CertificateFile: /secrets/site.pem
SiteLink__PrivateKeyFile: /secrets/site.key
SiteLink__AuthorityFile: /secrets/authority.pem
{{- range $id, $site := .Values.sites }}
{{- range $key, $value := $site.hub }}
Replication__Hubs__{{ $id }}__{{ $key }}: {{ toJson $value }}
{{- end }}
{{- if ne $id $.Values.site }}
{{- range $index, $address := $site.siteLink }}
SiteLink__Peers__{{ $id }}__{{ $index }}: {{ toJson $address }}
{{- end }}
{{- end }}
{{- end }}
{{- with include "activeactive.farSite" . }}
FarSite__Site: {{ toJson . }}
{{- range $index, $address := $.Values.farSite.endpoints }}
FarSite__Endpoints__{{ $index }}: {{ toJson $address }}
{{- end }}
{{- end }}
Arbiter__Kind: etcd
{{- range $key, $value := .Values.arbiter }}
{{- if eq $key "endpoints" }}
{{- range $index, $address := $value }}
Arbiter__Endpoints__{{ $index }}: {{ toJson $address }}
{{- end }}
{{- else if $value }}
Arbiter__{{ title $key }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{/* Gateway settings. */}}
{{- define "activeactive.gatewaySettings" -}}
{{- $name := include "activeactive.name" . -}}
Gateway__Site: {{ .Values.site }}
Gateway__Name: { field: metadata.name }
Gateway__PublicUrl: {{ include "activeactive.scheme" $ }}://0.0.0.0:8080
Gateway__AdminUrl: {{ include "activeactive.scheme" $ }}://0.0.0.0:8090
Gateway__DashboardUrl: {{ include "activeactive.scheme" $ }}://0.0.0.0:18100
Gateway__AdminKeyFile: /secrets/admin.key
{{- include "activeactive.tlsSettings" . }}
{{- if (.Values.tls).enabled }}
Callers__Keys__staff__File: /secrets/staff.key
Callers__Keys__staff__Scopes: shop.manage
{{- range list "look" "operate" }}
Operators__Keys__{{ . }}__File: /secrets/{{ . }}.key
Operators__Keys__{{ . }}__Role: {{ . }}
{{- end }}
{{- end }}
Gateway__DataFolder: /data
Gateway__LeaveTime: {{ .Values.gateway.leaveSeconds }}s
{{- range $index := until (int .Values.gateway.replicas) }}
Gateway__Peers__{{ $name }}-gateway-{{ $index }}: {{ include "activeactive.scheme" $ }}://{{ $name }}-gateway-{{ $index }}.{{ $name }}-gateways:8090
{{- end }}
{{- range $id, $site := .Values.sites }}
Clusters__{{ $id }}__ClusterId: {{ $id }}
Clusters__{{ $id }}__Membership__ConnectionString: {{ toJson $site.sql }}
{{- if and $site.admin (ne $id $.Values.site) }}
Gateway__Peers__{{ $id }}: {{ toJson $site.admin }}
{{- end }}
{{- end }}
{{- end }}

{{- define "activeactive.tlsSettings" -}}
{{- if (.Values.tls).enabled }}
Tls__CertificateFile: /secrets/service.pem
Tls__AuthorityFile: /secrets/services.pem
Tls__AllowPlainText: {{ toJson (.Values.tls.allowPlainText | default "") }}
{{- end }}
{{- end }}
