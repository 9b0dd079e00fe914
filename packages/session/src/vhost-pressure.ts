/**
 * Decides which vhosts cause this node's shortage of memory or disk space, so that their publishers are blocked before
 * the node's alarm blocks all of them (decision 0063). The *headroom* is what is left until the node's alarm.
 *
 * PRESSURE-1 The vhost with the greatest use is blocked when the headroom is less than a margin. Every other vhost is
 *   blocked at a part of the margin that is proportional to its use, so later.
 * PRESSURE-2 A vhost is blocked only if blocking it can protect another: another vhost has a queue, the vhost holds more
 *   than the headroom, and freeing all that it holds would end the shortage.
 * PRESSURE-3 The alarm ends once the headroom exceeds the vhost's threshold by a quarter. The threshold falls with the
 *   vhost's use, so draining, purging or deleting its queues always ends the alarm.
 * PRESSURE-4 A vhost whose open queues overrun their share (OPENING-5) has a memory alarm too. The node has no shortage
 *   then, so that alarm only blocks publishers: it neither shrinks the vhost's shares nor delays the node's alarm.
 * PRESSURE-5 Blocking publishers frees only the memory of messages. A vhost that causes a shortage with consumers or
 *   definitions has its shares reduced, but has no alarm unless its messages take memory too.
 */

import type { MetadataAccess, VhostAlarm } from '@warren/cluster'
import type { Clock, Log } from '@warren/kernel'
import type { VhostUse } from '@warren/resources'
import type { Broker } from './broker.ts'
import type { AlarmKind } from './node/alarms.ts'

const MIB = 1024 * 1024
/** A smaller use is never the cause of a shortage: the process's own size varies by more. */
const USE_BYTES_MIN = 16 * MIB
/** The margin for memory, as a fraction of the watermark. */
const MEMORY_MARGIN_PART = 0.15
/** The margin for disk space, as a fraction of the greatest use. */
const DISK_MARGIN_PART = 0.1
/** Four segments of the message log, which a fast publisher fills in the time that an alarm takes to reach all nodes. */
const DISK_MARGIN_BYTES_MIN = 256 * MIB
const CLEAR_FACTOR = 1.25
/** For each resource. Every heartbeat carries the alarms. */
const ALARMS_MAX = 64

export interface RaisedVhostAlarm extends VhostAlarm {
  /** In milliseconds since 1970. */
  readonly sinceMs: number
}

interface ResourceUse extends Pick<VhostUse, 'vhost'> {
  readonly bytes: number
  /** The part of `bytes` that blocking the publishers can reduce. */
  readonly messageBytes: number
}

interface VhostPressureDependencies {
  readonly broker: Pick<Broker, 'listVhostUse' | 'setVhostAlarms' | 'memory'>
  readonly metadata: Pick<MetadataAccess, 'current'>
  readonly clock: Clock
  readonly log: Log
}

export class VhostPressure {
  /** The margin of PRESSURE-1 at the last sample. */
  diskMarginBytes = DISK_MARGIN_BYTES_MIN
  readonly #dependencies: VhostPressureDependencies
  readonly #raised: Record<AlarmKind, Map<string, RaisedVhostAlarm>> = { memory: new Map(), disk: new Map() }
  /** The vhosts that cause a shortage, including those without an alarm (PRESSURE-5). */
  readonly #causes: Record<AlarmKind, ReadonlySet<string>> = { memory: new Set(), disk: new Set() }
  /** The alarms of vhosts whose open queues overrun their share. They only block publishers. */
  #overruns = new Map<string, RaisedVhostAlarm>()

  constructor(dependencies: VhostPressureDependencies) {
    this.#dependencies = dependencies
  }

  /** The alarms that this node has raised. */
  get alarms(): readonly RaisedVhostAlarm[] {
    const { memory, disk } = this.#raised
    const overruns = [...this.#overruns.values()].filter(({ vhost }) => !memory.has(vhost))
    return [...memory.values(), ...overruns.slice(0, ALARMS_MAX - memory.size), ...disk.values()]
  }

  /** Whether a vhost is restricted for the node's shortage of the resource. */
  has(resource: AlarmKind): boolean {
    return this.#causes[resource].size > 0
  }

  /** Returns whether the alarms have changed. O(vhosts). */
  sampleMemory(headroomBytes: number, watermarkBytes: number): boolean {
    const { memory } = this.#dependencies.broker
    // With a watermark that only serves to block publishers, no vhost is the cause.
    const uses = memory.onlyBlocksPublishers ? [] : this.#greatestUses('memory')
    const before = this.#causes.memory
    const hasChanged = this.#update('memory', uses, headroomBytes, watermarkBytes * MEMORY_MARGIN_PART)
    const after = this.#causes.memory
    if (after.size !== before.size || [...after].some((vhost) => !before.has(vhost)))
      memory.setVhostsUnderPressure(after)
    return this.#updateOverruns() || hasChanged
  }

  /** As `sampleMemory`. */
  sampleDisk(headroomBytes: number): boolean {
    const uses = this.#greatestUses('disk')
    this.diskMarginBytes = Math.max(DISK_MARGIN_BYTES_MIN, (uses[0]?.bytes ?? 0) * DISK_MARGIN_PART)
    return this.#update('disk', uses, headroomBytes, this.diskMarginBytes)
  }

  /** Blocks the publishers of the vhosts for which this node or another has an alarm, and unblocks the others. */
  block(ofOtherNodes: readonly VhostAlarm[]): void {
    this.#dependencies.broker.setVhostAlarms([...this.alarms, ...ofOtherNodes])
  }

  /** PRESSURE-4. Returns whether the alarms have changed. */
  #updateOverruns(): boolean {
    const { broker, clock, log } = this.#dependencies
    const vhosts = broker.memory.reviewQueueOverruns()
    const before = this.#overruns
    const after = new Map<string, RaisedVhostAlarm>()
    const resource = 'memory'

    for (const vhost of vhosts) {
      after.set(vhost, before.get(vhost) ?? { vhost, resource, sinceMs: clock.wallMs() })
      if (!before.has(vhost))
        log.warn('vhost resource alarm set: blocking its publishers', { vhost, resource, use: 'open queues' })
    }

    const cleared = [...before.keys()].filter((vhost) => !after.has(vhost))
    for (const vhost of cleared) log.info('vhost resource alarm cleared', { vhost, resource, use: 'open queues' })
    this.#overruns = after
    return cleared.length > 0 || after.size !== before.size
  }

  /** The vhosts that may be blocked, the greatest use first. */
  #greatestUses(resource: AlarmKind): readonly ResourceUse[] {
    const { broker, metadata: access } = this.#dependencies
    const { current: metadata } = access

    return broker
      .listVhostUse()
      .map((use) => resourceUseOf(use, resource))
      .filter((use) => use.bytes >= USE_BYTES_MIN && metadata.queueCountIn(use.vhost) < metadata.queueCount)
      .sort((one, other) => other.bytes - one.bytes)
      .slice(0, ALARMS_MAX)
  }

  #update(resource: AlarmKind, uses: readonly ResourceUse[], headroomBytes: number, marginBytes: number): boolean {
    const { clock, log } = this.#dependencies
    const before = this.#raised[resource]
    const after = new Map<string, RaisedVhostAlarm>()
    const causes = new Set<string>()
    const greatestBytes = uses[0]?.bytes ?? 0

    for (const { vhost, bytes, messageBytes } of uses) {
      const thresholdBytes = Math.min(bytes, (marginBytes * bytes) / greatestBytes)
      const isShort = headroomBytes < thresholdBytes * (this.#causes[resource].has(vhost) ? CLEAR_FACTOR : 1)
      const canEndShortage = headroomBytes + bytes > 0
      if (!isShort || !canEndShortage) continue
      causes.add(vhost)

      const raised = before.get(vhost)
      // Blocking publishers frees only the memory of messages.
      const canDrain = messageBytes * (raised === undefined ? 1 : CLEAR_FACTOR) >= USE_BYTES_MIN
      if (!canDrain && !this.#causes[resource].has(vhost))
        log.warn('vhost is low on memory: reducing its limits for channels and consumers', {
          vhost,
          bytes,
          headroomBytes,
        })
      if (!canDrain) continue

      after.set(vhost, raised ?? { vhost, resource, sinceMs: clock.wallMs() })
      if (raised === undefined)
        log.warn('vhost resource alarm set: blocking its publishers', { vhost, resource, bytes, headroomBytes })
    }

    const cleared = [...before.keys()].filter((vhost) => !after.has(vhost))
    for (const vhost of cleared) log.info('vhost resource alarm cleared', { vhost, resource })
    this.#raised[resource] = after
    this.#causes[resource] = causes
    return cleared.length > 0 || after.size !== before.size
  }
}

function resourceUseOf({ vhost, memoryBytes, messageBytes, diskBytes }: VhostUse, resource: AlarmKind): ResourceUse {
  return resource === 'memory'
    ? { vhost, bytes: memoryBytes, messageBytes }
    : { vhost, bytes: diskBytes, messageBytes: diskBytes }
}
