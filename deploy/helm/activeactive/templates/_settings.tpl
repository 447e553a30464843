{{/* Silo settings; see docs/reference/configuration.md. */}}
{{- define "activeactive.siloSettings" -}}
Silo__Site: {{ .Values.site }}
{{- with (.Values.application).serviceId }}
Silo__ServiceId: {{ toJson . }}
{{- end }}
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
Store__ConnectionString: {{ include "activeactive.store" (list . $own) }}
Strong__Groups: {{ .Values.groups.count }}
Replication__KeyFile: /secrets/replication.key
{{- if not (include "activeactive.replicates" .) }}
Replication__Enabled: "false"
{{- end }}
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
{{ include "activeactive.callerSettings" . }}
Gateway__Name: { field: metadata.name }
Gateway__PublicUrl: {{ include "activeactive.scheme" $ }}://0.0.0.0:8080
Gateway__AdminUrl: {{ include "activeactive.scheme" $ }}://0.0.0.0:8090
Gateway__DashboardUrl: {{ include "activeactive.scheme" $ }}://0.0.0.0:18100
Gateway__AdminKeyFile: /secrets/admin.key
{{- $routesIn := (.Values.application).routesIn }}
{{- if $routesIn }}
{{- $servers := list }}
{{- range until (int (get .Values $routesIn).replicas) }}
{{- $servers = append $servers (printf "%s://%s-%s-%d.%s-%s:8080" (include "activeactive.scheme" $) $name $routesIn . $name $routesIn) }}
{{- end }}
Gateway__Application__{{ .Values.site }}: {{ join "," $servers | toJson }}
{{- end }}
{{- if (.Values.tls).enabled }}
{{- if not $routesIn }}
Callers__Keys__staff__File: /secrets/staff.key
Callers__Keys__staff__Scopes: shop.manage
{{- end }}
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
{{- range $id, $site := omit .Values.sites .Values.site }}
{{- with $site.admin }}
Gateway__Peers__{{ $id }}: {{ toJson . }}
{{- end }}
{{- with and $routesIn $site.routes }}
{{- $servers := list . }}
{{- if and $.Values.application.routesPerPod (regexMatch "^https?://[A-Za-z][^,]*$" .) }}
{{- range $pod := rest (until (int (get $.Values $routesIn).replicas)) }}
{{- $servers = append $servers (regexReplaceAll "^https?://[^.:]+" $site.routes (printf "${0}-%d" $pod)) }}
{{- end }}
{{- end }}
Gateway__Application__{{ $id }}: {{ join "," $servers | toJson }}
{{- end }}
{{- end }}
{{- end }}

{{/* What gateways and front ends need to call the silos of every site. */}}
{{- define "activeactive.callerSettings" -}}
Gateway__Site: {{ .Values.site }}
{{- with (.Values.application).serviceId }}
Gateway__ServiceId: {{ toJson . }}
{{- end }}
{{- include "activeactive.tlsSettings" . }}
{{- range $id, $site := .Values.sites }}
Clusters__{{ $id }}__ClusterId: {{ $id }}
Clusters__{{ $id }}__Membership__ConnectionString: {{ toJson $site.sql }}
{{- end }}
{{- end }}

{{/* Where the pods that serve the application's routes listen for gateways. The image's own address would take the port. */}}
{{- define "activeactive.routeSettings" -}}
ASPNETCORE_HTTP_PORTS: ""
ASPNETCORE_FORWARDEDHEADERS_ENABLED: "true"
Kestrel__Endpoints__Gateways__Url: {{ include "activeactive.scheme" . }}://0.0.0.0:8080
{{- if (.Values.tls).enabled }}
Kestrel__Endpoints__Gateways__Certificate__Path: /secrets/service.pem
Kestrel__Endpoints__Gateways__Certificate__KeyPath: /secrets/service.pem
{{- end }}
{{- end }}

{{- define "activeactive.tlsSettings" -}}
{{- if (.Values.tls).enabled }}
Tls__CertificateFile: /secrets/service.pem
Tls__AuthorityFile: /secrets/services.pem
Tls__AllowPlainText: {{ toJson (.Values.tls.allowPlainText | default "") }}
{{- else }}
Tls__AllowPlainText: "true"
{{- end }}
{{- end }}
