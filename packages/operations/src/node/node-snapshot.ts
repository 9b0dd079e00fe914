/** What a node knows of its own process, for `status` and `cluster_status`; JSON-able, for it travels between nodes. */

export type ListenerSnapshot = {
  /** `[::]`, `127.0.0.1`. */
  readonly interface: string
  readonly port: number
  /** `amqp`, `clustering`, `http`. */
  readonly protocol: string
  readonly purpose: string
  /** Of its certificate, if it has one: milliseconds since 1970. */
  readonly expiresAtMs?: number
}

export type KeptAside = {
  readonly vhost: string
  readonly queue: string
  /** Still to be published again. */
  readonly messages: number
  readonly file: string
  readonly state: 'publishing' | 'waiting' | 'kept'
  /** Of what it waits for; or empty. */
  readonly reason: string
  /** Since the node started. */
  readonly published: number
}

/** Of one sort, since the process began; `tookMs` is the sum of all. */
export type DiskWork = { readonly count: number; readonly bytes: number; readonly tookMs: number }

/** A write that is durable when it is done counts as a sync, too. */
export type DiskSnapshot = { readonly reads: DiskWork; readonly writes: DiskWork; readonly syncs: DiskWork }

export type LocalAlarm = 'memory' | 'disk' | 'file_descriptor_limit'

export type NodeSnapshot = {
  readonly name: string
  readonly osProcessId: number
  readonly operatingSystem: string
  readonly uptimeSeconds: number
  /** Warren's own. */
  readonly version: string
  /** The RabbitMQ release that it behaves like, as clients are told. */
  readonly rabbitmqVersion: string
  /** `process.version`; takes the place of Erlang's. */
  readonly runtimeVersion: string
  readonly dataDirectory: string
  readonly configFiles: readonly string[]
  /** `<stdout>` when the log goes there. */
  readonly logFiles: readonly string[]
  readonly alarms: readonly LocalAlarm[]
  /** Since 1970, by alarm; absent from older nodes. */
  readonly alarmsSinceMs?: Readonly<Record<string, number>>
  readonly listeners: readonly ListenerSnapshot[]
  /** Resident bytes, and the parts known of them. */
  readonly memory: { readonly totalBytes: number; readonly parts: readonly (readonly [string, number])[] }
  /** 0: no limit. */
  readonly memoryLimitBytes: number
  readonly diskFreeBytes: number
  /** 0: no limit. */
  readonly diskFreeLimitBytes: number
  /** Absent from older nodes, and from one that has its files in memory. */
  readonly disk?: DiskSnapshot
  readonly fileDescriptors: {
    readonly total: number
    readonly totalLimit: number
    readonly sockets: number
    readonly socketsLimit: number
  }
  readonly netTicktimeSeconds: number
  /** Of clients; absent from older nodes. */
  readonly authMechanisms?: readonly string[]
  /** Of the machine; absent from older nodes. */
  readonly processors?: number
  readonly connectionCount: number
  /** `cluster_formation.target_cluster_size_hint`; absent from older nodes. */
  readonly targetClusterSize?: number
  /** The longest that the event loop was held up in each of the last seconds, at most sixty, newest last. */
  readonly loopDelayMsBySecond: readonly number[]
  /** For how much of it the loop's thread ran at most; in the rest the machine gave it no processor. */
  readonly loopDelayCpuMsBySecond: readonly number[]
  /** Messages of a side of a partition that has lost, in files of this node. */
  readonly keptAside: readonly KeptAside[]
}
