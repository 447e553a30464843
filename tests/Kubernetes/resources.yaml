# Kinds of cert-manager and the Prometheus operator, with the fields that the chart uses: an API server refuses others.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: certificates.cert-manager.io }
spec:
  group: cert-manager.io
  scope: Namespaced
  names: { kind: Certificate, plural: certificates }
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [secretName, issuerRef]
              properties:
                secretName: &text { type: string }
                issuerRef: { type: object, required: [name], properties: { name: *text, kind: *text, group: *text } }
                uris: &texts { type: array, items: *text }
                dnsNames: *texts
                usages: { type: array, items: { type: string, enum: [digital signature, server auth, client auth] } }
                privateKey: { type: object, properties: { algorithm: { type: string, enum: [RSA, ECDSA, Ed25519] }, size: { type: integer }, rotationPolicy: { type: string, enum: [Never, Always] } } }
                duration: *text
                renewBefore: *text
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: podmonitors.monitoring.coreos.com }
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: { kind: PodMonitor, plural: podmonitors }
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              required: [selector]
              properties:
                selector: { type: object, properties: { matchLabels: { type: object, additionalProperties: { type: string } } } }
                podMetricsEndpoints:
                  type: array
                  items:
                    type: object
                    properties:
                      port: { type: string }
                      scheme: { type: string }
                      tlsConfig:
                        type: object
                        properties:
                          serverName: { type: string }
                          ca: { type: object, properties: { secret: { type: object, properties: { name: { type: string }, key: { type: string } } } } }
                      relabelings: { type: array, items: { type: object, properties: { sourceLabels: { type: array, items: { type: string } }, targetLabel: { type: string } } } }
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: prometheusrules.monitoring.coreos.com }
spec:
  group: monitoring.coreos.com
  scope: Namespaced
  names: { kind: PrometheusRule, plural: prometheusrules }
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              properties:
                groups:
                  type: array
                  items:
                    type: object
                    required: [name]
                    properties:
                      name: { type: string }
                      rules:
                        type: array
                        items:
                          type: object
                          required: [expr]
                          properties:
                            alert: { type: string }
                            expr: { type: string }
                            for: { type: string }
                            labels: &texts { type: object, additionalProperties: { type: string } }
                            annotations: *texts
