/**
 * One seed in which a disk of a deployment with three nodes is empty, is restored from a snapshot, or returns after its
 * node was replaced, or in which all three are restored. Nodes stop and start in any order, and clients publish and
 * consume in between. In the mode `lagging`, a running node has no replica in sync. Each node begins as the leader of a
 * mirrored queue, a quorum queue, a stream and a single queue.
 *
 * SIM-DISK-1 No confirmed message is lost that an intact disk holds, or that two of three snapshots hold. A queue without
 * replicas keeps the messages of its node's disk.
 * SIM-DISK-2 An acknowledgement that a majority has stored is final, and a stream has each message once. The exceptions are a
 * majority of nodes that forms while the only disk that still has the acknowledgement is stopped, and a crash while a
 * queue's message is being republished (SALVAGE-2).
 * SIM-DISK-3 No node refuses to start, and in the end all serve, with all replicas in sync. An operator acts only if the
 * empty disk may have had the only copy of something, and then follows the waiting node's advice.
 * SIM-DISK-4 After a power loss with all replicas in sync, any two nodes with intact disks confirm messages in every quorum
 * queue and stream, even if the third fails while they are catching up with it.
 */
import { plainToTable } from '@warren/codec'
import { type NodeId, type PolicyName, present, type QueueName, type VhostName } from '@warren/kernel'
import { copyRole, type QueueRecord } from '@warren/model'
import { DEFAULT_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { World } from '../world/world.ts'
import { Deployment, FIRST_HOSTS } from './deployment.ts'
import { DiskClients } from './disk-clients.ts'

const VHOST = '/' as VhostName
const MODES = ['restored', 'returning', 'restored', 'snapshots', 'restored', 'empty', 'lagging'] as const
const TYPES = { mirrored: 'classic', quorum: 'quorum', stream: 'stream', single: 'classic' }
/** Follows each stored body. */
const FRAME_END = '\xce'
const STEP_MS_MAX = 60_000
/** A client's burst is confirmed within this time, and an acknowledgement is stored within it. */
const BURST_MS = 300
/** Enough for a node to start and to serve, if it can. */
const LATE_MS = 6_000
/** The guarantees exempt a snapshot from the last seconds before the only two running nodes both crash. */
const MARKED_MS = 2_000
/** Leaves a replica behind at a power loss, and prolongs its catch-up, but does not take it out of a sync set. */
const SLOW_DISK_MS = 80

export class DiskRun {
  readonly mode: (typeof MODES)[number]
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #deployment: Deployment
  readonly #clients: DiskClients
  readonly #queues: string[] = []
  /** For each machine whose disk has lost data: the time up to which the disk has everything. */
  readonly #keptUntilMs = new Map<string, number>()
  readonly #counts = { lateStarts: 0, interruptedStarts: 0, remounted: 0, forgotten: 0 }

  constructor(seed: number, traceEvents?: number) {
    this.mode = present(MODES[seed % MODES.length])
    this.#world = new World(seed, traceEvents)
    this.#cluster = new SimCluster(this.#world, { ...DEFAULT_SETTINGS, hasOneHistory: false })
    this.#deployment = new Deployment(this.#world, this.#cluster, 'full-list')
    this.#clients = new DiskClients(this.#world)
  }

  run(): Promise<{ readonly [name: string]: number }> {
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<{ readonly [name: string]: number }> {
    for (const host of FIRST_HOSTS) this.#deployment.add(host, () => {}).start()
    await this.#settle()
    await this.#declareQueues()
    await this.#work()
    this.#cluster.faults.upgrade.schedule()
    await this.#settle()
    if (this.mode !== 'restored') await this.#interruptOutage() // That mode interrupts its own start.

    const node = present(this.#world.pick(this.#deployment.nodes))
    this.#world.note('disk of', node.id, this.mode)
    if (this.mode === 'restored') await this.#restoreOne(node)
    else if (this.mode === 'lagging') await this.#restoreBesideLaggingNode(node)
    else if (this.mode === 'snapshots') await this.#restoreAll()
    else await this.#unmount(node)

    await this.#settle()
    await this.#checkMessages()
    return { seed: this.#world.seed, events: this.#world.ran, ...this.#clients.counts, ...this.#counts }
  }

  /** SIM-DISK-4. One node has a faster disk than the others, and so the newest logs. */
  async #interruptOutage(): Promise<void> {
    const { nodes } = this.#deployment
    const [fastest, ...slow] = this.#shuffled()
    await this.#awaitConfirms()
    this.#delayLogs(slow, SLOW_DISK_MS)
    this.#beginWork()
    await this.#cluster.pass(this.#world.between(10, 60))
    for (const node of nodes) node.crash()
    this.#clients.disconnect()

    for (const node of this.#shuffled()) node.start()
    const failed = present(this.#world.chance(0.7) ? fastest : this.#world.pick(slow))
    await this.#crashDuringCatchUp(failed)
    await this.#awaitConfirms()
    failed.start()
    await this.#settle()
  }

  /** Crashes the node shortly after a step of the start that has just begun, and lets the other two continue. */
  async #crashDuringCatchUp(node: SimNode): Promise<void> {
    const world = this.#world
    const cluster = this.#cluster
    const { nodes } = this.#deployment
    const steps = [
      (): boolean => nodes.every(({ service }) => service?.status().leader !== undefined),
      (): boolean => cluster.newestMetadata.queuesNotAlone().some((queue) => yieldedCount(queue) > 0),
      (): boolean => cluster.newestMetadata.queuesNotAlone().some((queue) => yieldedCount(queue) > 1),
      (): boolean => node.isServing,
    ]
    const hasHappened = present(world.pick(steps))
    const deadlineMs = world.nowMs + LATE_MS
    const isDue = (): boolean => hasHappened() || this.#serving().length === nodes.length || world.nowMs > deadlineMs
    await cluster.until('the start has progressed', STEP_MS_MAX, isDue)
    await cluster.pass(world.between(0, SLOW_DISK_MS))

    this.#counts.interruptedStarts += 1
    this.#excuseInterruptedRepublishing()
    node.crash()
    this.#delayLogs(nodes, 0)
    await cluster.pass(LATE_MS)
  }

  #delayLogs(nodes: readonly SimNode[], delayMs: number): void {
    for (const { disk } of nodes)
      for (const name of ['messages', 'streams']) {
        const directory = disk.find(name)
        if (directory !== undefined) directory.extraDelayMs = delayMs
      }
  }

  /** After a power loss, any two nodes with intact disks must confirm messages in every quorum queue and stream. */
  async #awaitConfirms(): Promise<void> {
    const cluster = this.#cluster
    const names = this.#queues.filter((name) => /^(quorum|stream)/.test(name))
    const hasMajority = (name: string): boolean => {
      const queue = cluster.newestMetadata.queue(VHOST, name as QueueName)
      return queue?.state === 'running' && queue.syncSet.length > 1
    }
    await cluster.eventually(3 * LATE_MS, () =>
      names.filter((name) => !hasMajority(name)).map((name) => `SIM-DISK-4: ${name} has no majority in sync`),
    )
    await cluster.poll('SIM-DISK-4: a majority serves', STEP_MS_MAX, () => this.#serving().length > 1)

    const { counts } = this.#clients
    const expected = counts.confirmed + names.length
    for (const name of names) this.#clients.publish(present(this.#serving()[0]?.application), name, 1)
    await cluster.poll('SIM-DISK-4: the publishes are confirmed', LATE_MS, () => counts.confirmed >= expected)
    this.#clients.disconnect()
  }

  /** The snapshot is of the running node, or is taken during an earlier outage. */
  async #restoreOne(node: SimNode): Promise<void> {
    if (this.#world.chance(0.4)) await this.#stopInAnyOrder(this.#someNodes())
    const restore = this.#snapshot(node)
    await this.#startInAnyOrder()
    await this.#settle()
    await this.#work()

    const aloneSinceMs = await this.#stopInAnyOrder(this.#someNodes(node), node)
    restore()
    this.#giveUp((queue, atMs) => atMs > aloneSinceMs || this.#isLostSingle(queue, atMs))
    const isInterrupted = this.#world.chance(0.6)
    if (isInterrupted) this.#delayLogs([node], SLOW_DISK_MS)
    await this.#startInAnyOrder()
    if (!isInterrupted) return

    const failed = present(this.#world.pick(this.#deployment.nodes))
    await this.#crashDuringCatchUp(failed)
    this.#excuseForgottenAcknowledgements()
    await this.#work()
    failed.start()
  }

  /** The third node keeps running, but its replicas have left the sync sets before the snapshot. */
  async #restoreBesideLaggingNode(node: SimNode): Promise<void> {
    const cluster = this.#cluster
    const [lagging, intact] = this.#shuffled().filter((other) => other !== node) as [SimNode, SimNode]
    const replicated = (): readonly QueueRecord[] => cluster.newestMetadata.queuesNotAlone()
    await cluster.commit(
      replicated().map(({ uid }) => ({
        kind: 'transferLeader',
        uid,
        to: present(this.#world.pick([node, intact])).id,
      })),
    )
    await this.#settle()
    const publish = (): void => {
      for (const { name } of replicated())
        this.#clients.publish(present(intact.application), name, this.#world.between(1, 8))
    }

    cluster.fabric.stalledNode = lagging.id
    publish()
    const hasLeft = (): boolean => replicated().every(({ syncSet }) => !syncSet.includes(lagging.id))
    await cluster.poll('the lagging node has left the sync sets', STEP_MS_MAX, hasLeft)
    const restore = this.#snapshot(node)
    publish()
    await cluster.pass(BURST_MS + MARKED_MS)

    for (const each of this.#world.chance(0.5) ? [node, intact] : this.#deployment.nodes) each.crash()
    this.#clients.disconnect()
    restore()
    await cluster.pass(BURST_MS)
    cluster.fabric.stalledNode = undefined
    for (const each of [lagging, node]) if (!each.process.isAlive) each.start()
    await cluster.pass(LATE_MS)
    intact.start()
  }

  async #restoreAll(): Promise<void> {
    const restores: (() => void)[] = []
    for (const node of this.#shuffled()) {
      if (this.#world.chance(0.7)) await this.#declare(`single-${node.process.name}-new`, 'classic', node)
      await this.#work()
      await this.#cluster.pass(this.#world.between(0, 2_000))
      restores.push(this.#snapshot(node))
    }
    for (const restore of restores) restore()

    const [, secondMs = 0] = this.#keptUntilMs.values()
    this.#giveUp((queue, atMs) => (queue.startsWith('single') ? this.#isLostSingle(queue, atMs) : atMs > secondMs))
    for (const message of this.#clients.messages.values())
      if ((message.final?.atMs ?? 0) > secondMs) message.final = undefined
    await this.#startInAnyOrder()
  }

  /** The node starts with an empty disk. In the mode `returning`, it gets its disk back after it has led queues. */
  async #unmount(node: SimNode): Promise<void> {
    const aloneSinceMs = await this.#stopInAnyOrder(this.#world.chance(0.5) ? [node] : this.#someNodes(node), node)
    const { disk, id } = node
    const unmountedMs = this.#world.nowMs
    node.mount()
    this.#allowDivergence()
    await this.#startInAnyOrder()
    await this.#cluster.poll('SIM-DISK-3: the intact nodes serve', STEP_MS_MAX, () => this.#serving().length > 1)
    const deadlineMs = this.#world.nowMs + LATE_MS
    const hasJoined = (): boolean => this.#serving().includes(node)
    await this.#cluster.poll('the start has ended', STEP_MS_MAX, () => hasJoined() || this.#world.nowMs > deadlineMs)
    if (this.mode === 'empty' && !hasJoined()) await this.#forget(id, hasJoined)

    if (this.mode === 'empty' || hasJoined()) {
      await this.#settle()
      await this.#takeLeaders(node)
      await this.#work()
      if (this.mode === 'empty') {
        const single = `single-${node.process.name}`
        this.#giveUp((queue, atMs) => atMs <= unmountedMs && (atMs > aloneSinceMs || queue === single))
        return
      }
    } else {
      this.#counts.remounted += 1
      await this.#work()
    }

    await this.#stop(node, this.#world.chance(0.5))
    await this.#cluster.pass(MARKED_MS)
    if (this.#world.chance(0.3)) await this.#stopInAnyOrder(this.#shuffled())
    node.mount(disk)
    await this.#startInAnyOrder()
  }

  /** The manual's steps for an empty node that waits. */
  async #forget(id: NodeId, hasJoined: () => boolean): Promise<void> {
    const cluster = this.#cluster
    this.#counts.forgotten += 1
    cluster.metadata.request((service, answered) =>
      service.forget(id, () => answered(cluster.newestMetadata.member(id) === undefined)),
    )
    await cluster.poll('SIM-DISK-3: the empty node joins', STEP_MS_MAX, hasJoined)
    await cluster.pass(MARKED_MS)
    const size = FIRST_HOSTS.length
    await cluster.commit(
      Array.from(cluster.newestMetadata.queues(), ({ uid }) => ({ kind: 'growReplicas', uid, size })),
    )
  }

  async #takeLeaders({ id }: SimNode): Promise<void> {
    const queues = [...this.#cluster.newestMetadata.queues()].filter(({ syncSet }) => syncSet.includes(id))
    const moved = queues.filter(() => this.#world.chance(0.5))
    await this.#cluster.commit(moved.map(({ uid }) => ({ kind: 'transferLeader', uid, to: id })))
    await this.#settle()
  }

  #snapshot(node: SimNode): () => void {
    const restore = node.snapshotDisk()
    const takenMs = this.#world.nowMs
    this.#world.note('snapshot', node.id)
    return () => {
      this.#allowDivergence()
      this.#keptUntilMs.set(node.process.name, takenMs)
      restore()
    }
  }

  /** Diverged histories share their lineage, by which the check of the streams' sync sets tells histories apart. */
  #allowDivergence(): void {
    this.#world.hasRestoredNodes = true
    for (const { id } of this.#deployment.nodes) this.#cluster.streams.damaged.add(id)
  }

  #isLostSingle(queue: string, confirmedAtMs: number): boolean {
    const [kind, host = ''] = queue.split('-')
    return kind === 'single' && !this.#hasKept(host, confirmedAtMs)
  }

  #hasKept(host: string, atMs: number): boolean {
    return atMs <= (this.#keptUntilMs.get(host) ?? atMs)
  }

  /** SIM-DISK-1. These messages were only on the disks that have lost them. */
  #giveUp(isLost: (queue: string, confirmedAtMs: number) => boolean): void {
    for (const message of this.#clients.messages.values())
      if (isLost(message.queue, message.confirmedAtMs)) message.isConfirmed = false
  }

  /** Resolves with the time from which `watched` has worked alone, or with Infinity. */
  async #stopInAnyOrder(nodes: readonly SimNode[], watched?: SimNode): Promise<number> {
    const world = this.#world
    let aloneSinceMs = Number.POSITIVE_INFINITY
    const plannedChance = present(world.pick([0, 0.5, 1, 1]))
    const isAtOnce = plannedChance === 0 && world.chance(0.7)
    if (isAtOnce) {
      this.#beginWork()
      await this.#cluster.pass(world.between(0, 60))
    }

    for (const node of nodes) {
      await this.#stop(node, world.chance(plannedChance))
      if (isAtOnce || world.chance(0.4)) continue
      await this.#cluster.pass(MARKED_MS)
      if (this.#deployment.nodes.every((each) => each.process.isAlive === (each === watched)))
        aloneSinceMs = world.nowMs
      await this.#work()
      await this.#cluster.pass(MARKED_MS)
    }
    this.#clients.disconnect()
    return aloneSinceMs
  }

  async #stop(node: SimNode, isPlanned: boolean): Promise<void> {
    if (isPlanned && node.stopApp(async () => {}))
      await this.#cluster.poll('the node has stopped', STEP_MS_MAX, () => node.service === undefined)
    node.crash()
  }

  async #startInAnyOrder(): Promise<void> {
    const stopped = this.#shuffled().filter(({ process }) => !process.isAlive)
    for (const node of stopped) {
      node.start()
      if (node === stopped.at(-1) || this.#world.chance(0.6)) continue

      this.#counts.lateStarts += 1
      await this.#cluster.pass(LATE_MS)
      this.#excuseForgottenAcknowledgements()
      await this.#work()
    }
  }

  /** SIM-DISK-2. Two nodes fork when they elect a Raft leader, even if one of them is still recovering its logs. */
  #excuseForgottenAcknowledgements(): void {
    const serving = this.#serving()
    const majority = this.#deployment.nodes.filter((node) => serving.includes(node) || followsLeader(node))
    const names = majority.map(({ process }) => process.name)
    if (!isMajority(majority)) return
    for (const message of this.#clients.messages.values()) {
      const { hosts = [], atMs = 0 } = message.final ?? {}
      if (!hosts.some((host) => names.includes(host) && this.#hasKept(host, atMs))) message.final = undefined
    }
  }

  /** SIM-DISK-2. Only the queue messages in a serving node's saved files are excused. A stream stores each once (REPUBLISH-3). */
  #excuseInterruptedRepublishing(): void {
    const folders = this.#serving().flatMap(({ disk }) => disk.find('kept-aside') ?? [])
    const files = folders.flatMap((folder) => folder.fileSizes().map(([name, bytes]) => folder.peek(name, 0, bytes)))
    for (const message of this.#clients.messages.values())
      if (files.some((file) => file.includes(message.body + FRAME_END, 0, 'latin1'))) message.mayHaveCopy = true
  }

  #beginWork(): void {
    const world = this.#world
    const serving = this.#serving()
    for (const queue of this.#queues) {
      const host = world.pick(serving)?.application
      if (host?.metadata().queue(VHOST, queue as QueueName) === undefined) continue
      if (world.chance(0.8)) this.#clients.publish(host, queue, world.between(1, 8))
      const mayConsume = isMajority(serving) && !queue.startsWith('stream')
      if (mayConsume && world.chance(0.7)) this.#clients.consume(host, queue, world.between(1, 4))
    }
  }

  async #work(): Promise<void> {
    this.#beginWork()
    await this.#cluster.pass(BURST_MS)
    const acknowledged = this.#clients.takeAcknowledged()
    await this.#cluster.pass(BURST_MS)
    for (const message of acknowledged) {
      const { syncSet = [] } = this.#cluster.newestMetadata.queue(VHOST, message.queue as QueueName) ?? {}
      const hosts = this.#serving().flatMap(({ id, process }) => (syncSet.includes(id) ? process.name : []))
      if (hosts.length > 1) message.final = { hosts, atMs: this.#world.nowMs }
    }
    this.#clients.disconnect()
  }

  #serving(): readonly SimNode[] {
    return this.#deployment.nodes.filter(({ isServing, identity }) => isServing && identity.contacts.length > 0)
  }

  /** In random order: usually all nodes, and otherwise `required` and any others. */
  #someNodes(required?: SimNode): readonly SimNode[] {
    const areAll = this.#world.chance(0.75)
    return this.#shuffled().filter((node) => areAll || node === required || this.#world.chance(0.5))
  }

  #shuffled(): readonly SimNode[] {
    const left = [...this.#deployment.nodes]
    return FIRST_HOSTS.flatMap(() => left.splice(this.#world.random.below(left.length), 1))
  }

  #setPolicy(name: string, pattern: string): Promise<void> {
    const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
    const policy = { name: name as PolicyName, vhost: VHOST, pattern, priority: 0, definition }
    return this.#cluster.commit([{ kind: 'setPolicy', ...policy, applyTo: 'queues' }])
  }

  async #declareQueues(): Promise<void> {
    await this.#setPolicy('ha', '^mirrored')
    for (const node of this.#deployment.nodes)
      for (const [kind, type] of Object.entries(TYPES)) await this.#declare(`${kind}-${node.process.name}`, type, node)
  }

  #declare(name: string, type: string, { id: leader }: SimNode): Promise<void> {
    const table = plainToTable({ 'x-queue-type': type })
    this.#cluster.metadata.declareQueue({
      vhost: VHOST,
      name: name as QueueName,
      arguments: table,
      durable: true,
      leader,
    })
    this.#queues.push(name)
    return this.#settle()
  }

  #settle(): Promise<void> {
    const cluster = this.#cluster
    const { nodes } = this.#deployment
    const isReady = ({ service, application }: SimNode): boolean =>
      service?.status().voters.length === nodes.length &&
      application?.salvager?.facts().length === 0 &&
      application.streams.diverged.files().length === 0
    return cluster.poll('SIM-DISK-3: all nodes serve, with all replicas', STEP_MS_MAX, () => {
      // A node gets a new id with each empty disk.
      cluster.nodes.clear()
      for (const node of nodes) cluster.nodes.set(node.id, node)
      for (const { id, refusal } of nodes)
        if (refusal?.kind === 'diverged') this.#world.fail(`SIM-DISK-3: ${id} refuses to start: ${refusal.text}`)

      const replicated = [...cluster.newestMetadata.queues()].filter(({ name }) => !name.startsWith('single'))
      return (
        replicated.every(({ syncSet }) => syncSet.length === nodes.length) &&
        cluster.isSettled() &&
        nodes.every(isReady)
      )
    })
  }

  async #checkMessages(): Promise<void> {
    const host = present(this.#world.pick(this.#cluster.hosts))
    for (const queue of this.#queues) this.#clients.consume(host, queue)
    await this.#cluster.pass(MARKED_MS)
    await this.#cluster.eventually(LATE_MS, () =>
      Array.from(this.#clients.messages.owed().values(), ({ body, confirmedAtMs }) => {
        return `SIM-DISK-1: ${body} is lost, which was confirmed at ${Math.round(confirmedAtMs)}`
      }).slice(0, 3),
    )
    this.#clients.disconnect()
  }
}

function followsLeader({ process, service, identity }: SimNode): boolean {
  return process.isAlive && identity.contacts.length > 0 && service?.status().leader !== undefined
}

/** A restored node and the node that has stopped last can each be the only voter, and serve apart. */
function isMajority(nodes: readonly SimNode[]): boolean {
  const leaders = new Set(nodes.flatMap(({ service }) => service?.status().leader ?? []))
  return nodes.length > Math.max(1, leaders.size)
}

function yieldedCount(queue: QueueRecord): number {
  return queue.mirrors.filter((node) => copyRole(queue, node) === 'yielded').length
}
