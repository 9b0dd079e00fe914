// The fields of Kubernetes objects that these checks read.
export type Texts = Record<string, string>

export interface Metadata {
  name: string
  uid: string
  generation: number
  labels: Texts
  annotations: Texts
  deletionTimestamp?: string
}

export interface ValueSource {
  secretKeyRef?: { name: string; key: string }
  fieldRef?: { fieldPath: string }
}

export interface ContainerSpec {
  env: { name: string; value?: string; valueFrom?: ValueSource }[]
  ports: { name: string; containerPort: number }[]
  volumeMounts: { name: string; mountPath: string; subPath?: string; subPathExpr?: string }[]
  securityContext: { allowPrivilegeEscalation: boolean }
  readinessProbe: { tcpSocket: { port: string } }
  livenessProbe: { exec: { command: string[] } }
  lifecycle: { preStop: { exec: { command: string[] } } }
}

export interface Volume {
  name: string
  persistentVolumeClaim?: { claimName: string }
  configMap?: { name: string }
  secret?: { secretName: string }
  emptyDir?: object
  projected?: object
}

export interface Pod {
  metadata: Metadata
  spec: { nodeName?: string; subdomain: string; containers: [ContainerSpec]; volumes: Volume[] }
}

export interface StatefulSet {
  metadata: Metadata
  spec: { replicas: number }
  status: { observedGeneration?: number; replicas: number; updatedReplicas?: number; readyReplicas?: number }
}

export interface Service {
  metadata: Metadata
  spec: { ports: { name: string; port: number }[] }
}

export interface NetworkPolicy {
  spec: { podSelector: object; ingress: { from: object[]; ports: { port: number }[] }[] }
}

export interface ServiceMonitor {
  spec: { selector: { matchLabels: Texts }; endpoints: [{ port: string }] }
}
