/** The state of a node's process, for `status` and `cluster_status`. Nodes send it to each other as JSON. */

export type ListenerSnapshot = {
  /** `[::]`, `127.0.0.1`. */
  readonly interface: string
  readonly port: number
  /** `amqp`, `clustering`, `http`. */
  readonly protocol: string
  readonly purpose: string
  /** The expiry of the listener's certificate, in milliseconds since 1970. */
  readonly expiresAtMs?: number
}

export type KeptAside = {
  readonly vhost: string
  readonly queue: string
  /** The messages that have not been republished yet. */
  readonly messages: number
  readonly file: string
  readonly state: 'publishing' | 'waiting' | 'kept'
  /** Why republishing is waiting, or empty. */
  readonly reason: string
  /** The messages republished since the node started. */
  readonly published: number
}

/** Totals since the process started. */
export type DiskWork = { readonly count: number; readonly bytes: number; readonly tookMs: number }

/** A synchronous write also counts as a sync. */
export type DiskSnapshot = { readonly reads: DiskWork; readonly writes: DiskWork; readonly syncs: DiskWork }

export type LocalAlarm = 'memory' | 'disk' | 'file_descriptor_limit'

export type NodeSnapshot = {
  readonly name: string
  readonly osProcessId: number
  readonly operatingSystem: string
  readonly uptimeSeconds: number
  /** The version of Warren. */
  readonly version: string
  /** The RabbitMQ version that the node reports to clients. */
  readonly rabbitmqVersion: string
  /** `process.version`, shown in place of the Erlang version. */
  readonly runtimeVersion: string
  readonly dataDirectory: string
  readonly configFiles: readonly string[]
  /** `<stdout>` for standard output. */
  readonly logFiles: readonly string[]
  readonly alarms: readonly LocalAlarm[]
  /** When each alarm was raised, in milliseconds since 1970. Absent from older nodes. */
  readonly alarmsSinceMs?: Readonly<Record<string, number>>
  readonly listeners: readonly ListenerSnapshot[]
  /** Resident memory, and its known parts. */
  readonly memory: { readonly totalBytes: number; readonly parts: readonly (readonly [string, number])[] }
  /** 0 means no limit. */
  readonly memoryLimitBytes: number
  readonly diskFreeBytes: number
  /** 0 means no limit. */
  readonly diskFreeLimitBytes: number
  /** Absent from older nodes, and from a node with in-memory storage. */
  readonly disk?: DiskSnapshot
  readonly fileDescriptors: {
    readonly total: number
    readonly totalLimit: number
    readonly sockets: number
    readonly socketsLimit: number
  }
  readonly netTicktimeSeconds: number
  /** The SASL mechanisms offered to clients. Absent from older nodes. */
  readonly authMechanisms?: readonly string[]
  /** The number of CPUs. Absent from older nodes. */
  readonly processors?: number
  readonly connectionCount: number
  /** `cluster_formation.target_cluster_size_hint`; absent from older nodes. */
  readonly targetClusterSize?: number
  /** The longest event loop delay in each of the last 60 seconds, newest last. */
  readonly loopDelayMsBySecond: readonly number[]
  /** An upper bound on the CPU time within each of those delays. For the remainder, the thread was not scheduled. */
  readonly loopDelayCpuMsBySecond: readonly number[]
  /** The messages that this node saved for republishing, as the losing side of a partition. */
  readonly keptAside: readonly KeptAside[]
}
