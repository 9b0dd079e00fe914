/**
 * Rebuilds the replicas of quorum queues and streams whose node has been down for too long, and grows quorum queues to a
 * configured size. Both are off by default. It always restores the replicas of a member that was replaced, or has
 * changed its type (WIPED-4).
 *
 * Every node measures how long each member has been down, so that a new Raft leader need not start again. Only the
 * leader proposes. The state machine checks each proposal again when it applies it (apply/mirroring.ts in the
 * model), and a side of a partition that continues without a majority refuses them.
 */
import type { Log, NodeId, NodeName } from '@warren/kernel'
import {
  CHANGED_TYPE,
  type Command,
  groupNodes,
  hostsReplica,
  type Metadata,
  needsMajority,
  nodeGroupCount,
  type QueueRecord,
  replicaCount,
  replicasWanted,
} from '@warren/model'
import type { MetadataAccess } from '../interfaces/metadata-access.ts'
import { replacementRecord } from './member-replacement.ts'

const SCAN_MS = 1000
/** A scan continues at the next tick after this many queues, which take a few milliseconds. */
const QUEUES_PER_TICK = 10_000
/** Limits the queues that copy messages at the same time, so that rebuilding leaves bandwidth for clients. */
const SYNCING_MAX = 64

export interface RebuildSettings {
  /** The time for which a node must have been down. Undefined: never rebuild. */
  readonly afterMs?: number | undefined
  /** The number of replicas to which quorum queues grow. Undefined: only their own target counts. */
  readonly targetGroupSize?: number | undefined
}

type Access = Pick<MetadataAccess, 'current' | 'propose'>

export class ReplicaRebuilder {
  readonly #access: Access
  readonly #settings: RebuildSettings
  readonly #log: Log
  #down = new Map<NodeId, { readonly incarnation: number; readonly sinceMs: number }>()
  #scannedMs = Number.NEGATIVE_INFINITY
  /** The scan that is under way. */
  #scan: Iterator<undefined> | undefined = undefined
  /** The inputs of the last scan, if it found nothing to repair. */
  #completeAt: string | undefined = undefined
  #pending = 0

  constructor(access: Access, settings: RebuildSettings, log: Log) {
    this.#access = access
    this.#settings = settings
    this.#log = log
  }

  tick(nowMs: number, isLeader: boolean): void {
    if (!isLeader) this.#scan = undefined
    if (nowMs - this.#scannedMs >= SCAN_MS) this.#considerScan(nowMs, isLeader)
    if (this.#scan?.next().done === true) this.#scan = undefined
  }

  #considerScan(nowMs: number, isLeader: boolean): void {
    this.#scannedMs = nowMs
    const { current: metadata } = this.#access
    const gone = this.#goneNodes(metadata, nowMs)
    const replaced = replacedNodes(metadata)
    if (!this.#isEnabled(replaced) || !isLeader || this.#pending > 0 || this.#scan !== undefined) return
    if (gone.length + replaced.length === 0 && this.#settings.targetGroupSize === undefined) return

    const inputs = `${metadata.lineage} ${metadata.appliedIndex} ${gone.join()}`
    if (inputs !== this.#completeAt) this.#scan = this.#scanQueues(metadata, gone, inputs)
  }

  *#scanQueues(metadata: Metadata, gone: readonly NodeId[], inputs: string): Iterator<undefined> {
    const open = metadata.members().filter(({ running, isDraining }) => running && !isDraining)
    const openGroups = open.map(({ id }) => groupNodes(metadata, id))
    const repairs: (readonly [Command, QueueRecord])[] = []
    const replaced = replacedNodes(metadata)
    const memberCount = nodeGroupCount(metadata.members())
    const hasLostDisk = replaced.some((name) => metadata.parameter(replacementRecord(name))?.value !== CHANGED_TYPE)
    let isRestored = true
    let syncing = 0
    let visited = 0
    for (const queue of metadata.queues()) {
      visited += 1
      if (visited % QUEUES_PER_TICK === 0) yield
      if (!needsMajority(queue)) continue
      if (isSyncing(metadata, queue)) syncing += 1

      // A queue may lack a free node for days, and evaluating its repair every second would stall the Raft leader.
      const hasFreeNode = openGroups.some((ids) => ids.every((id) => !hostsReplica(queue, id)))
      const formerSize = replaced.length === 0 ? 0 : Math.min(queue.formerGroupSize ?? 0, memberCount)
      const restoredSize = formerSize > 0 && hasLostDisk ? replicasWanted(queue, memberCount) : formerSize
      if (replicaCount(queue) < restoredSize) isRestored = false
      const command =
        hasFreeNode && repairs.length < SYNCING_MAX ? this.#repairOf(queue, gone, restoredSize) : undefined
      if (command !== undefined && metadata.evaluate(command) === undefined) repairs.push([command, queue])
    }

    this.#completeAt = repairs.length === 0 ? inputs : undefined
    for (const [command, queue] of repairs.slice(0, Math.max(0, SYNCING_MAX - syncing))) this.#propose(command, queue)
    if (isRestored) for (const name of replaced) this.#endReplacement(name)
  }

  #endReplacement(name: NodeName): void {
    this.#pending += 1
    this.#access.propose({ kind: 'clearParameter', ...replacementRecord(name) }, () => {
      this.#pending -= 1
    })
  }

  #isEnabled(replaced: readonly NodeName[]): boolean {
    const { afterMs, targetGroupSize } = this.#settings
    return afterMs !== undefined || targetGroupSize !== undefined || replaced.length > 0
  }

  #goneNodes(metadata: Metadata, nowMs: number): readonly NodeId[] {
    const { afterMs = Number.POSITIVE_INFINITY } = this.#settings
    const before = this.#down
    this.#down = new Map()
    for (const { id, running, incarnation } of metadata.members()) {
      const known = before.get(id)
      if (!running) this.#down.set(id, known?.incarnation === incarnation ? known : { incarnation, sinceMs: nowMs })
    }
    return [...this.#down].filter(([, { sinceMs }]) => nowMs - sinceMs >= afterMs).map(([id]) => id)
  }

  #repairOf(
    { uid, mirrors, settings }: QueueRecord,
    gone: readonly NodeId[],
    restoredSize: number,
  ): Command | undefined {
    const node = mirrors.find((mirror) => gone.includes(mirror))
    if (node !== undefined) return { kind: 'rebuildReplica', uid, node }
    const { targetGroupSize = 0 } = this.#settings
    const size = Math.max(restoredSize, settings.type === 'quorum' ? targetGroupSize : 0)
    return mirrors.length + 1 < size ? { kind: 'growReplicas', uid, size } : undefined
  }

  #propose(command: Command, { vhost, name: queue }: QueueRecord): void {
    this.#pending += 1
    this.#access.propose(command, (outcome) => {
      this.#pending -= 1
      if (!outcome.ok || !outcome.value.changed) return
      if (command.kind === 'rebuildReplica') {
        const node = this.#access.current.member(command.node)?.name
        this.#log.info('node has been down too long: rebuilding its replica elsewhere', { vhost, queue, node })
      } else this.#log.info('quorum queue or stream is below its target group size: adding replicas', { vhost, queue })
    })
  }
}

/** The running nodes that have replaced a member, and may still lack its replicas. */
function replacedNodes(metadata: Metadata): readonly NodeName[] {
  const names = metadata
    .members()
    .filter(({ running }) => running)
    .map(({ name }) => name)
  return names.filter((name) => metadata.parameter(replacementRecord(name)) !== undefined)
}

function isSyncing(metadata: Metadata, { state, mirrors, syncSet }: QueueRecord): boolean {
  return state === 'running' && mirrors.some((node) => !syncSet.includes(node) && metadata.member(node)?.running)
}
