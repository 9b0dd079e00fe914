/**
 * Samples memory and disk, and blocks publishers while either is short on this node or on a reachable member
 * (RabbitMQ's memory and disk alarms). Once a full disk has used up the Raft log's spare space, the node reports that
 * too, and the metadata grows only while a majority of the disc nodes has space. Each sample also goes to
 * `VhostPressure`, which blocks the vhosts that cause a shortage before the node's alarm is needed.
 *
 * A backlog takes several times more memory during a start than afterwards. The memory alarm therefore also begins when
 * the next start would no longer fit into the machine's memory, even if the node is below its watermark.
 */

import type { Alarm, MetadataService, OwnVitals, VhostAlarm } from '@warren/cluster'
import { type Config, relativeWatermarkBytes } from '@warren/config'
import { type Log, type NodeId, SILENT_LOG, type Timer } from '@warren/kernel'
import {
  collectGarbage,
  everySharedTick,
  freeDiskSpace,
  heapLimitBytes,
  memoryUsage,
  oldHeapBytes,
  residentBytes,
  TotalMemory,
} from '@warren/platform'
import type { Broker, RaisedVhostAlarm, VhostPressure } from '@warren/session'
import { SEGMENT_BYTES } from '@warren/storage'

const SAMPLE_MS = 250
/** A node that has worked less than this in one period has hardly used more memory or disk space. */
const IDLE_MS_MAX = 5
/** An idle node samples once in this many periods, because other programs may fill the disk. */
const IDLE_PERIODS = 8
/** A busy node samples once in this many periods while it has `AMPLE_BYTES` of both memory and disk space. */
const AMPLE_PERIODS = 4
/** A resource is ample if this much is left before its alarm is near. No node takes this much in `AMPLE_PERIODS`. */
const AMPLE_BYTES = 4 * 1024 ** 3
/**
 * A garbage collection pauses the node for some tenths of a second, so it has a minimum interval and a minimum gain.
 */
const COLLECT_AGAIN_MS = 2_000
/** Collecting a heap of gigabytes takes seconds, so the interval grows with the CPU time of the pause. */
const COLLECTING_SHARE_MAX = 0.05
const GARBAGE_BYTES_MIN = 16 * 1024 * 1024
/** Above this share of its limit the heap raises the memory alarm. The rest is for garbage and for work in progress. */
const HEAP_ALARM_SHARE = 0.7
/** An alarm that lasts this long although the memory in use is below the watermark is caused by fragmentation. */
const FRAGMENTED_AFTER_MS = 3_000
/** Above this multiple of the watermark the resident size raises the alarm, whatever part of it is in use. */
const FRAGMENTED_FACTOR_MAX = 1.4
/**
 * While a vhost is blocked for memory, the node's alarm waits until this multiple of the watermark. The vhost's
 * messages in transit and the garbage that it leaves behind would otherwise block the other vhosts after all.
 */
const LAST_RESORT_FACTOR = 1.25
/**
 * The node's alarm waits this much longer than the last vhost's alarm. A purge ends that alarm at once, but the memory of
 * the messages is freed only by the periodic work of the next seconds.
 */
const RELEASE_MS = 5_000
/** The node's alarm never waits beyond this share of the machine's memory. */
const LAST_RESORT_SHARE_MAX = 0.85
/** A backlog that needs less memory than this for a start is not the cause of a shortage. */
const RECOVERY_BYTES_MIN = 16 * 1024 * 1024
/** Below the size of an idle node. Such a watermark only serves to block publishers. */
const WATERMARK_BYTES_MIN = 64 * 1024 * 1024
/** With a lower watermark, the node's own size under load raises the alarm. */
export const WORKING_WATERMARK_BYTES_MIN = 160 * 1024 * 1024
/** The least memory that is supported. It is 256 MiB, less the difference to 256 MB. */
const MEMORY_BYTES_MIN = 255_000_000
/** With less free space the disk is logged as full. */
const DISK_MARGIN_BYTES = 16 * 1024 * 1024
/** AUTOCOPY-2. The memory alarm is near within this share of the watermark, which exceeds the margin of a vhost's alarm. */
const NEAR_MEMORY_SHARE = 0.2
/** Likewise for the disk: more than a copy writes between two samples, beyond the least margin of a vhost's alarm. */
const NEAR_DISK_BYTES = 256 * 1024 * 1024
/** A small volume could otherwise never take a copy. */
const NEAR_DISK_SHARE_MAX = 0.25
/** A paused copy allocates nothing, so its garbage could keep it paused. A busy node can afford a collection this often. */
const NEAR_COLLECT_MS = 30_000

export type ResourceLimits = Pick<
  Config,
  'memoryRelative' | 'memoryAbsolute' | 'memoryAvailable' | 'diskFreeBytesMin' | 'dataDirectory'
> & {
  /** The number of nodes that share the memory and the disk. Default: 1. */
  readonly nodesPerMachine?: number
}

/** The logs that this node writes to disk. */
export interface Stores {
  /** The size of the messages in memory. */
  readonly memoryBytes: number
  /** The additional memory that the messages would need during a start. */
  readonly recoveryBytes: number
  /** Whether the message log can index no further messages, however much memory is free. */
  readonly isIndexFull: boolean
  /** Whether a write is waiting for disk space. A quota may be exhausted although the disk is not. */
  readonly isDiskFull: boolean
  /** Whether the Raft log has no more space for declarations. */
  readonly isMetadataFull: boolean
}

interface OtherNodes {
  /** The alarms of the reachable members. */
  alarms(): ReadonlySet<Alarm>
  vhostAlarms(): readonly VhostAlarm[]
  /** Called when this node's own alarms have changed. */
  tell(): void
}

interface ResourceMonitorOptions {
  readonly limits: ResourceLimits
  readonly broker: Pick<Broker, 'setAlarm' | 'setWatermark'>
  readonly stores: Stores
  readonly others?: OtherNodes
  /** Receives the first watermark and each change of it, except one that only serves to block publishers. */
  readonly watermarkChanged?: (bytes: number) => void
  /** If absent, only the node's alarms block publishers. */
  readonly vhosts?: VhostPressure
  readonly log?: Log
  readonly heapBytesMax?: number
  /** Runs a full garbage collection. */
  readonly collect?: () => void
}

/** All nodes of a process have the same limit. */
const TOTAL_MEMORY = new TotalMemory()

const KINDS = ['memory', 'disk'] as const
const NO_OTHERS: OtherNodes = { alarms: () => new Set(), vhostAlarms: () => [], tell: () => {} }

export class ResourceMonitor {
  /** The node's I/O threads, whose heaps are separate from the main thread's. */
  threads: { readonly usedBytes: number; collectGarbage(): void } | undefined = undefined
  /** The memory share of partial messages. */
  input: { readonly bytes: number; readonly limitBytes: number } | undefined = undefined
  readonly #limits: ResourceLimits
  readonly #broker: Pick<Broker, 'setAlarm' | 'setWatermark'>
  readonly #timer: Timer
  readonly #stores: Stores
  readonly #others: OtherNodes
  readonly #vhosts: VhostPressure | undefined
  readonly #log: Log
  readonly #watermarkChanged: (bytes: number) => void
  #watermarkBytes: number | undefined = undefined
  /** The alarms with their start times, in milliseconds since 1970. */
  readonly #raised = new Map<Alarm, number>()
  readonly #blocking = new Set<Alarm>()
  /** The resources whose alarms are near, with the time since when, or since the last garbage collection for them. */
  readonly #near = new Map<Alarm, number>()
  /** How much of each resource could be taken at the last sample before its alarm was near. */
  readonly #spareBytes = { memory: 0, disk: 0 }
  #diskFreeBytes: number | undefined = undefined
  #isDiskFull = false
  #isBacklogFull = false
  #asking: Promise<void> | undefined = undefined
  /** The peak usage since the process exceeded the watermark. */
  #usedBytesMax = 0
  #residentBytesMax = 0
  /** The program's code and the runtime's own memory, which V8 does not report. */
  readonly #runtimeBytes = Math.max(0, residentBytes() - usedBytes())
  /** The resident size that was last found to be due to fragmentation, or 0. */
  #fragmentedBytes = 0
  /** The start of the present shortage of memory. A vhost's alarm may keep it from raising the node's alarm. */
  #shortSinceMs: number | undefined = undefined
  #collectsAtMs = Number.NEGATIVE_INFINITY
  /** The time of the last sample at which a vhost was blocked for memory. */
  #vhostBlockedAtMs = Number.NEGATIVE_INFINITY
  /** The event loop's active time at the end of the last period. */
  #activeMs = 0
  #periods = 0
  #isStopped = false
  readonly #heapBytesMax: number
  readonly #collect: () => void

  constructor({
    limits,
    broker,
    stores,
    others = NO_OTHERS,
    watermarkChanged = () => {},
    vhosts,
    log = SILENT_LOG,
    heapBytesMax = heapLimitBytes(),
    collect = collectGarbage,
  }: ResourceMonitorOptions) {
    this.#heapBytesMax = heapBytesMax
    this.#collect = collect
    this.#limits = limits
    this.#broker = broker
    this.#stores = stores
    this.#others = others
    this.#watermarkChanged = watermarkChanged
    this.#vhosts = vhosts
    this.#log = log
    this.#timer = everySharedTick(SAMPLE_MS, () => this.#periodEnded())
    void this.sample()
  }

  /** The alarms of this node. */
  get alarms(): readonly ('memory' | 'disk')[] {
    return KINDS.filter((kind) => this.#raised.has(kind))
  }

  /** When each alarm began, in milliseconds since 1970. */
  get alarmsSinceMs(): Readonly<Record<string, number>> {
    return Object.fromEntries(this.#raised)
  }

  /** The alarms that are reported to the other nodes, including whether the disk is full. */
  get reportedAlarms(): readonly Alarm[] {
    return [...this.#raised.keys()]
  }

  /** The resources of which this node has too little left for automatic copies (AUTOCOPY-2). */
  get nearAlarms(): readonly Alarm[] {
    return [...this.#near.keys()]
  }

  /** The vhosts that cause a shortage on this node. */
  get vhostAlarms(): readonly RaisedVhostAlarm[] {
    return this.#vhosts?.alarms ?? []
  }

  /** The heap of a reachable node is near its limit or above the watermark. Every node holds all definitions. */
  get isHeapFull(): boolean {
    return this.#raised.has('heapFull') || this.#others.alarms().has('heapFull')
  }

  /** The free space at the last sample, or undefined if it is unknown. */
  get diskFreeBytes(): number | undefined {
    return this.#diskFreeBytes
  }

  /** The disk may be slow to respond. It is not sampled again meanwhile, and memory alarms do not wait for it. */
  sample(): Promise<void> {
    const watermarkBytes = memoryLimitBytes(this.#limits)
    const heapAlarmBytes = this.#heapBytesMax * HEAP_ALARM_SHARE
    this.#applyWatermark(watermarkBytes)
    this.#checkHeap(watermarkBytes < WATERMARK_BYTES_MIN ? heapAlarmBytes : Math.min(heapAlarmBytes, watermarkBytes))
    this.#checkMemory(watermarkBytes, heapAlarmBytes)
    this.#blockAll()
    this.#asking ??= this.#askDisk()
    return this.#asking
  }

  /** Call after each metadata change too, because a burst of changes can fill the Raft log's reserve between two samples. */
  checkMetadataSpace(): void {
    const { isMetadataFull } = this.#stores
    if (isMetadataFull && !this.#raised.has('diskFull')) {
      this.#log.error(
        'the disk is full (ENOSPC): declarations are refused unless a majority of the disc nodes has space',
        {
          directory: this.#limits.dataDirectory,
        },
      )
    }
    this.#set('diskFull', isMetadataFull)
  }

  stop(): void {
    this.#isStopped = true
    this.#timer.cancel()
  }

  /** Sampling would be a quarter of an idle node's CPU time. The alarms of other nodes apply in every period. */
  #periodEnded(): void {
    const { active } = performance.eventLoopUtilization()
    const isIdle = active - this.#activeMs < IDLE_MS_MAX
    this.#activeMs = active
    this.#periods += 1

    const isVhostShort = this.vhostAlarms.length > 0 || this.#vhosts?.has('memory') === true
    const isShort = this.#raised.size > 0 || isVhostShort || this.#stores.isDiskFull || this.#stores.isIndexFull
    const isAmple = Math.min(this.#spareBytes.memory, this.#spareBytes.disk) >= AMPLE_BYTES
    const busyPeriods = isAmple ? AMPLE_PERIODS : 1
    if (isShort || this.#periods % (isIdle ? IDLE_PERIODS : busyPeriods) === 0) void this.sample()
    else this.#blockAll()
  }

  /** The watermark changes with the container's limit, with an operator's command and with the size of a node group. */
  #applyWatermark(bytes: number): void {
    const previousBytes = this.#watermarkBytes
    this.#watermarkBytes = bytes
    this.#broker.setWatermark(Math.min(bytes, this.#heapBytesMax))
    if (bytes === previousBytes) return
    if (bytes >= WATERMARK_BYTES_MIN) this.#watermarkChanged(bytes)
    if (previousBytes === undefined) return

    this.#log.info('memory high watermark changed', { watermarkBytes: bytes, totalBytes: memoryBytes() })
    if (bytes > this.#heapBytesMax) {
      const fields = { watermarkBytes: bytes, heapLimitBytes: this.#heapBytesMax }
      this.#log.warn(
        'memory high watermark exceeds the JavaScript heap limit: restart the node to use all of it',
        fields,
      )
    }
  }

  /** Garbage should not count, so it is collected first, as often as the node can afford. */
  #checkHeap(bytesMax: number): void {
    if (oldHeapBytes() > bytesMax) this.#collectIfDue()
    const heapBytes = oldHeapBytes()
    if (heapBytes > bytesMax && !this.#raised.has('heapFull'))
      this.#log.warn('the JavaScript heap is nearly full: blocking publishers and new declarations', { heapBytes })
    this.#set('heapFull', heapBytes > bytesMax)
  }

  #checkMemory(watermarkBytes: number, heapAlarmBytes: number): void {
    const isScarce = this.#isMemoryScarce()
    const isHeapFull = this.#raised.has('heapFull')
    this.#shortSinceMs = isScarce || isHeapFull ? (this.#shortSinceMs ?? Date.now()) : undefined

    const backlogLeftBytes = this.#checkBacklog(watermarkBytes)
    const inUseBytes = this.#inUseBytes()
    const leftBesideHeapBytes = Math.min(watermarkBytes - inUseBytes, backlogLeftBytes)
    const leftBytes = Math.min(leftBesideHeapBytes, heapAlarmBytes - oldHeapBytes())
    // Fragmentation can make memory scarce although less than the watermark is in use.
    const headroomBytes = isScarce ? Math.min(0, leftBytes) : leftBytes
    if (this.#vhosts?.sampleMemory(headroomBytes, watermarkBytes) === true) this.#tellOthers()

    const nowMs = performance.now()
    if (nowMs - (this.#near.get('memory') ?? nowMs) >= NEAR_COLLECT_MS) {
      this.#near.set('memory', nowMs)
      this.#collectGarbage()
    }

    if (this.#vhosts?.has('memory') === true) this.#vhostBlockedAtMs = nowMs
    const isCausedByVhost = nowMs - this.#vhostBlockedAtMs < RELEASE_MS
    if (isCausedByVhost) this.#collectGarbage()

    const isContained = isCausedByVhost && !needsLastResort(inUseBytes, watermarkBytes, this.#limits)
    const isRaised = (isScarce && !isContained) || isHeapFull || this.#isBacklogFull
    // An operator may have limited the heap to less than the watermark's margin.
    const heapMarginBytes = Math.min(watermarkBytes, this.#heapBytesMax) * NEAR_MEMORY_SHARE
    const marginBytes = watermarkBytes * NEAR_MEMORY_SHARE
    this.#spareBytes.memory = Math.min(leftBesideHeapBytes - marginBytes, headroomBytes - heapMarginBytes)
    this.#set('memory', isRaised, this.#spareBytes.memory < 0)
  }

  #inUseBytes(): number {
    return Math.min(residentBytes(), this.#usedBytes() + this.#runtimeBytes)
  }

  #usedBytes(): number {
    return usedBytes() + (this.threads?.usedBytes ?? 0)
  }

  /** Returns the memory that would be left during a start with the present backlog. */
  #checkBacklog(watermarkBytes: number): number {
    const { recoveryBytes, isIndexFull } = this.#stores
    let leftBytes = Number.POSITIVE_INFINITY
    if (recoveryBytes >= RECOVERY_BYTES_MIN) {
      const startBytesMax = Math.max(watermarkBytes, memoryOfNode(this.#limits) * LAST_RESORT_SHARE_MAX)
      const addedBytes = recoveryBytes + SEGMENT_BYTES // Recovery also holds the segment that it reads.
      if (this.#inUseBytes() + addedBytes > startBytesMax) this.#collectGarbage()
      leftBytes = startBytesMax - this.#inUseBytes() - addedBytes
    }

    const isFull = isIndexFull || leftBytes < 0
    if (isFull && !this.#isBacklogFull) {
      const reason = isIndexFull ? 'too many messages' : 'a restart would need more memory than the node has'
      this.#log.warn('the backlog has reached its limit: blocking publishers', { reason, recoveryBytes })
    }
    this.#isBacklogFull = isFull
    return leftBytes
  }

  /** Freed memory may stay with the process, which reuses it before it takes more from the system. */
  #isMemoryScarce(): boolean {
    const limit = memoryLimitBytes(this.#limits)
    if (residentBytes() <= limit) {
      this.#usedBytesMax = 0
      this.#residentBytesMax = 0
      this.#fragmentedBytes = 0
      return false
    }
    this.#usedBytesMax = Math.max(this.#usedBytesMax, this.#usedBytes())
    this.#residentBytesMax = Math.max(this.#residentBytesMax, residentBytes())
    this.#collectGarbage()
    if (this.#isOnlyFragmented(limit)) return false
    const freedBytes = this.#usedBytesMax - this.#usedBytes()
    // The resident size no longer includes what the system has taken back, so that must not be subtracted twice.
    const neededBytes = Math.min(residentBytes(), this.#residentBytesMax - freedBytes)
    // A freed buffer may never have been resident, so the difference can even be negative. The heap is a lower bound.
    return Math.max(neededBytes, memoryUsage().heapUsed) > limit
  }

  /**
   * The allocator cannot return the gaps between buffers to the system, so an alarm that they cause would never end. Such
   * an alarm is cleared after a while, and raised again if the process grows.
   */
  #isOnlyFragmented(limit: number): boolean {
    const resident = residentBytes()
    // The runtime takes most of a very low watermark, and no consumer can free it. Counting it would block for good.
    const isVeryLow = limit >= WATERMARK_BYTES_MIN && limit < WORKING_WATERMARK_BYTES_MIN
    // GUARD-4 lets blocked publishers keep half of this share, and only the end of the alarm can free that memory.
    const blockedBytes = Math.min(this.input?.bytes ?? 0, (this.input?.limitBytes ?? 0) / 2)
    const neededBytes = this.#usedBytes() - blockedBytes + (isVeryLow ? 0 : this.#runtimeBytes)
    if (neededBytes > limit || resident > limit * FRAGMENTED_FACTOR_MAX) return false
    const sinceMs = this.#shortSinceMs
    if (sinceMs !== undefined && Date.now() - sinceMs >= FRAGMENTED_AFTER_MS) this.#fragmentedBytes = resident
    return resident <= this.#fragmentedBytes
  }

  /**
   * Little is allocated while publishers are blocked, so V8 might not collect the memory of consumed messages for
   * hours.
   */
  #collectGarbage(): void {
    this.threads?.collectGarbage()
    if (memoryUsage().arrayBuffers - this.#stores.memoryBytes >= GARBAGE_BYTES_MIN) this.#collectIfDue()
  }

  #collectIfDue(): void {
    const startMs = performance.now()
    if (startMs < this.#collectsAtMs) return

    const cpuBefore = process.cpuUsage()
    this.#collect()
    const { user, system } = process.cpuUsage(cpuBefore)

    // Time in which the process did not run must not count: publishers would stay blocked for twenty times as long.
    const endMs = performance.now()
    const pauseMs = Math.min(endMs - startMs, (user + system) / 1000)
    this.#collectsAtMs = endMs + Math.max(COLLECT_AGAIN_MS, pauseMs / COLLECTING_SHARE_MAX)
  }

  async #askDisk(): Promise<void> {
    const { availableBytes: free, totalBytes = 0 } = (await diskSpace(this.#limits.dataDirectory)) ?? {}
    this.#asking = undefined
    this.#diskFreeBytes = free
    const { isDiskFull } = this.#stores
    const headroomBytes = (free ?? Number.POSITIVE_INFINITY) - diskFreeLimitBytes(this.#limits)
    const nearBytes = Math.min((this.#vhosts?.diskMarginBytes ?? 0) + NEAR_DISK_BYTES, totalBytes * NEAR_DISK_SHARE_MAX)
    this.#spareBytes.disk = headroomBytes - nearBytes
    this.#set('disk', isDiskFull || headroomBytes < 0, this.#spareBytes.disk < 0)
    if (this.#vhosts?.sampleDisk(headroomBytes) === true) this.#tellOthers()

    const isFull = isDiskFull || (free !== undefined && free < DISK_MARGIN_BYTES)
    if (isFull !== this.#isDiskFull) this.#logDiskState(isFull, free)
    this.#isDiskFull = isFull
    this.checkMetadataSpace()
    this.#blockAll()
  }

  #logDiskState(isFull: boolean, freeBytes: number | undefined): void {
    const { dataDirectory: directory } = this.#limits
    if (!isFull) this.#log.info('disk space is available again', { directory, freeBytes })
    else
      this.#log.error('the disk is full (ENOSPC): declarations use the space that is reserved for them', {
        directory,
        freeBytes,
      })
  }

  #blockAll(): void {
    if (this.#isStopped) return
    // The vhosts come first, so that the end of a node's alarm does not unblock them for a moment.
    this.#vhosts?.block(this.#others.vhostAlarms())
    const others = this.#others.alarms()
    for (const kind of KINDS) this.#block(kind, this.#raised.has(kind) || others.has(kind))
  }

  #set(kind: Alarm, isRaised: boolean, isNear = false): void {
    if (this.#raised.has(kind) === isRaised && this.#near.has(kind) === isNear) return
    if (isRaised) this.#raised.getOrInsert(kind, Date.now())
    else this.#raised.delete(kind)
    if (isNear) this.#near.getOrInsert(kind, performance.now())
    else this.#near.delete(kind)
    this.#tellOthers()
  }

  #tellOthers(): void {
    if (!this.#isStopped) this.#others.tell()
  }

  #block(kind: 'memory' | 'disk', isBlocking: boolean): void {
    if (this.#blocking.has(kind) === isBlocking) return
    if (isBlocking) this.#blocking.add(kind)
    else this.#blocking.delete(kind)
    this.#broker.setAlarm(kind, isBlocking)
  }
}

/** Whether blocking single vhosts has failed to contain the shortage of memory. */
function needsLastResort(inUseBytes: number, watermarkBytes: number, limits: ResourceLimits): boolean {
  const totalBytes = memoryOfNode(limits)
  const residentBytesMax = Math.min(watermarkBytes * FRAGMENTED_FACTOR_MAX, totalBytes * LAST_RESORT_SHARE_MAX)
  return inUseBytes >= watermarkBytes * LAST_RESORT_FACTOR || residentBytes() >= residentBytesMax
}

/** This node's share of the machine's memory. */
function memoryOfNode({ memoryAvailable, nodesPerMachine = 1 }: ResourceLimits): number {
  return Math.min(memoryBytes(), memoryAvailable ?? Number.POSITIVE_INFINITY) / nodesPerMachine
}

function usedBytes(): number {
  const { heapTotal, external } = memoryUsage()
  return heapTotal + external
}

/** The resident size at which publishers are blocked. */
export function memoryLimitBytes(limits: ResourceLimits): number {
  const { memoryAbsolute, memoryRelative, memoryAvailable, nodesPerMachine = 1 } = limits
  const bytes = memoryAbsolute ?? relativeWatermarkBytes(memoryRelative, memoryAvailable ?? memoryBytes())
  return Math.floor(bytes / nodesPerMachine)
}

/** Says at the start what the node needs, if its publishers will soon be blocked or the kernel may kill it. */
export function logScarceMemory(limits: ResourceLimits, log: Log, totalBytes = memoryBytes()): void {
  const watermarkBytes = memoryLimitBytes(limits)
  if (totalBytes < MEMORY_BYTES_MIN)
    log.error('too little memory: publishers may stay blocked; give the node at least 256 MiB', { totalBytes })
  else if (watermarkBytes < WORKING_WATERMARK_BYTES_MIN)
    log.warn('memory high watermark too low: publishers may stay blocked; set it to at least 160 MiB', {
      watermarkBytes,
    })
}

/**
 * The free space below which publishers are blocked. It leaves one more segment of each node's log for consumers'
 * acknowledgements.
 */
export function diskFreeLimitBytes({
  diskFreeBytesMin,
  nodesPerMachine = 1,
}: Pick<ResourceLimits, 'diskFreeBytesMin' | 'nodesPerMachine'>): number {
  return Math.max(diskFreeBytesMin, nodesPerMachine * SEGMENT_BYTES + DISK_MARGIN_BYTES)
}

/** The memory of the machine or container, as it was at most a second ago. */
export function memoryBytes(): number {
  return TOTAL_MEMORY.bytes
}

export function rereadMemoryBytes(): void {
  TOTAL_MEMORY.read()
}

/** Undefined while a reset wipes the directory, or if the file system does not report its free space. */
async function diskSpace(directory: string): ReturnType<typeof freeDiskSpace> {
  try {
    return await freeDiskSpace(directory)
  } catch {
    return undefined
  }
}

/** Exchanges alarms with the other nodes. */
export function otherNodes(service: MetadataService, self: NodeId): OtherNodes {
  return {
    alarms: () => new Set(vitalsOfOthers(service, self).flatMap(({ alarms }) => alarms)),
    vhostAlarms: () => vitalsOfOthers(service, self).flatMap(({ vhostAlarms = [] }) => vhostAlarms),
    tell: () => service.sendVitals(),
  }
}

/** Only reachable members count, so that a node that went down blocks no publishers. */
function vitalsOfOthers(service: MetadataService, self: NodeId): readonly OwnVitals[] {
  return service.current
    .members()
    .filter(({ id }) => id !== self && service.reachable(id))
    .flatMap(({ id }) => service.vitals(id) ?? [])
}
