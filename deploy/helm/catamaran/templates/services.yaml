# Clients connect here first, to any broker that is ready. Then they use the advertised addresses of the brokers.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels: {{- include "catamaran.labels" . | nindent 4 }}
spec:
  selector: {{- include "catamaran.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 7400, targetPort: client}
    - {name: kafka, port: 9092, targetPort: kafka}
    {{- if (.Values.mesh).enabled }}
    - {name: mesh, port: 9096, targetPort: mesh}
    {{- end }}
    {{- range $name, $port := include "catamaran.webPorts" . | fromYaml }}
    - {name: {{ $name }}, port: {{ $port.service }}, targetPort: {{ $name }}}
    {{- end }}
---
# Gives each broker a DNS name, also before it is ready, because brokers must find each other to become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  labels: {{- include "catamaran.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "catamaran.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 7400, targetPort: client}
    - {name: http, port: 7401, targetPort: http}
    - {name: peer, port: 7402, targetPort: peer}
    - {name: replication, port: 7403, targetPort: replication}
    - {name: kafka, port: 9092, targetPort: kafka}
    {{- if (.Values.mesh).enabled }}
    - {name: mesh, port: 9096, targetPort: mesh}
    {{- end }}
