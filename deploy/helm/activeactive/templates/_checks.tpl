{{/* Reports all missing required values at once. values.schema.json validates their format. */}}
{{- define "activeactive.check" -}}
{{- $missing := list }}
{{- $sites := .Values.sites }}
{{- $far := include "activeactive.farSite" . }}
{{- if not $sites }}
{{- $missing = append $missing "sites: each site's services, keyed by site id; see values.yaml" }}
{{- end }}
{{- if not .Values.site }}
{{- $missing = append $missing "site: which of `sites` this release is, e.g. --set site=a" }}
{{- else if and $sites (not (hasKey $sites .Values.site)) }}
{{- $missing = append $missing (printf "sites.%s: the services of this release's site; defined sites: %s" .Values.site (keys $sites | sortAlpha | join ", ")) }}
{{- end }}
{{- range $id, $site := $sites }}
{{- if not $site.sql }}
{{- $missing = append $missing (printf "sites.%s.sql: connection string of the site's PostgreSQL, e.g. Host=sql-%s;Database=orleans;Username=orleans;Password=$(SQL_PASSWORD)" $id $id) }}
{{- end }}
{{- if and (not $site.store) (not ($.Values.application).stateInSql) (or (eq $id $.Values.site) (and (ne $id $far) (include "activeactive.makesGroups" $))) }}
{{- $missing = append $missing (printf "sites.%s.store: connection string of the site's Redis or PostgreSQL, e.g. store-%s:6379,password=$(STORE_PASSWORD)" $id $id) }}
{{- end }}
{{- if and (not $site.hub) (include "activeactive.replicates" $) }}
{{- $missing = append $missing (printf "sites.%s.hub: the site's Kafka or Event Hubs, e.g. { BootstrapServers: \"hub-%s:9092\" }" $id $id) }}
{{- end }}
{{- if and (not $site.siteLink) (ne $id $.Values.site) }}
{{- $missing = append $missing (printf "sites.%s.siteLink: the site link address for silos of other sites, e.g. [https://link-%s:8443]" $id $id) }}
{{- end }}
{{- end }}
{{- if not .Values.arbiter.endpoints }}
{{- $missing = append $missing "arbiter.endpoints: client addresses of all etcd members, e.g. [http://etcd-a:2379, http://etcd-b:2379, http://etcd-w:2379]" }}
{{- end }}
{{- if and (or $far (.Values.farSite).endpoints) (not (hasKey $sites $far)) }}
{{- $missing = append $missing (printf "farSite.site: the one of `sites` that is in another city; defined sites: %s" (keys $sites | sortAlpha | join ", ")) }}
{{- end }}
{{- if and $far (not .Values.farSite.endpoints) }}
{{- $missing = append $missing "farSite.endpoints: client addresses of all members of the far site's own etcd" }}
{{- end }}
{{- if and $far (eq $far .Values.groups.createdBy) }}
{{- $missing = append $missing "groups.createdBy: a near site; the far one has no part in creating the groups" }}
{{- end }}
{{- if not .Values.image.registry }}
{{- $missing = append $missing "image.registry: the registry you pushed the images to, e.g. registry.example/shop" }}
{{- end }}
{{- if not .Values.image.tag }}
{{- $missing = append $missing "image.tag: the tag you pushed them with, e.g. --set image.tag=1" }}
{{- end }}
{{- with $missing }}{{ fail (printf "these values are missing:\n\n  %s\n" (join "\n  " .)) }}{{ end }}
{{- end }}

{{/* Not empty when this release creates the strong state groups. */}}
{{- define "activeactive.makesGroups" -}}
{{- $near := without (keys .Values.sites) (include "activeactive.farSite" .) }}
{{- if eq .Values.site (.Values.groups.createdBy | default ($near | sortAlpha | first)) }}yes{{ end }}
{{- end }}
