/**
 * One seed of a deployment's life under confirmed publishes, with no operator command but `move_queue`: the first start, a restart of
 * all nodes in each order, starts on empty disks, and an added node.
 *
 * SIM-FORM-1 After each of these, all nodes serve in one cluster, and every replicated queue has all its replicas in sync.
 * SIM-FORM-2 A node whose configuration says that it has peers never accepts clients in a second cluster.
 * SIM-FORM-3 No confirmed message is lost, if the disk with a last copy is mounted again, even after its node's replacement.
 * SIM-FORM-4 Only the first node forms a cluster, and a second cluster stops once the former one responds. With DNS, the
 * second node forms it if the first does not respond (FORMATION-8).
 */
import { longstr } from '@warren/codec'
import { type PolicyName, present, type QueueName, type VhostName } from '@warren/kernel'
import { REPLACED_MEMBER } from '@warren/model'
import { DEFAULT_SETTINGS, SimCluster } from '../cluster/sim-cluster.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import { withServiceRules } from '../rules/service-rules.ts'
import { SalvageClients } from '../salvage/salvage-clients.ts'
import { SalvageLedger } from '../salvage/salvage-ledger.ts'
import { takeAll } from '../salvage/take-all.ts'
import { World } from '../world/world.ts'
import { Deployment, FIRST_HOSTS, SHAPES, type Shape } from './deployment.ts'

const VHOST = '/' as VhostName
const MIRRORED = 'mirrored' as QueueName
const GROWING = 'growing' as QueueName
const SINGLE = 'single' as QueueName
const ORDERS = ['abc', 'acb', 'bac', 'bca', 'cab', 'cba']
/** The configuration of these shapes' first node is also that of a single node. */
const MAY_BE_ALONE: readonly Shape[] = ['seed-only', 'pods', 'join-script']
/** Longer than a first node waits for its peers. */
const ALONE_MS = 5_000
/** A replacement that is possible takes much less. */
const REPLACEMENT_MS = 8_000
const STEP_MS_MAX = 40_000
const PUBLISH_MS_MAX = 1_000
/** From a node's last probe of its peers until it has recorded the cluster that it forms. */
const FORMING_MS_MAX = 150

export class FormationRun {
  readonly mode: Shape
  readonly #world: World
  readonly #cluster: SimCluster
  readonly #deployment: Deployment
  readonly #ledger: SalvageLedger
  readonly #counts = { replaced: 0, remounted: 0, returned: 0 }
  #isOver = false
  /** The last time at which the first node could not respond. */
  #firstSilentAtMs = 0
  #hasSecondFormed = false

  constructor(seed: number, traceEvents?: number) {
    this.mode = present(SHAPES[seed % SHAPES.length])
    this.#world = new World(seed, traceEvents)
    this.#cluster = new SimCluster(this.#world, { ...DEFAULT_SETTINGS, hasOneHistory: false })
    this.#deployment = new Deployment(this.#world, this.#cluster, this.mode)
    this.#ledger = new SalvageLedger(this.#world)
  }

  run(): Promise<{ readonly [name: string]: number }> {
    return withServiceRules(this.#world, this.#cluster, () => this.#runWorkload())
  }

  async #runWorkload(): Promise<{ readonly [name: string]: number }> {
    const world = this.#world
    for (const host of FIRST_HOSTS) this.#add(host)
    // Only the founders' clocks show which of two clusters is older (SEPARATE-7). With DNS, two nodes may found one.
    for (const { process } of this.#deployment.nodes.slice(0, this.mode === 'dns' ? 2 : 1)) {
      process.synchroniseClock()
      this.#cluster.clocks.spared.add(process.name)
    }
    this.#cluster.check = () => this.#checkFounder()
    await this.#start(this.#inOrder())
    await this.#declareReplicatedQueues()
    if (!MAY_BE_ALONE.includes(this.mode)) this.#cluster.check = () => this.#checkOneCluster()

    this.#cluster.faults.upgrade.schedule(60_000)
    for (const order of ORDERS) {
      await this.#stop(this.#inOrder())
      await this.#start(this.#inOrder(order))
    }
    await this.#wipeOneNode()
    await this.#wipeFirstNodeWhileAllAreDown()
    if (this.mode !== 'join-script') await this.#unmountTwoDisksWhileAllAreDown()
    await this.#unmountDisksInTurn()
    await this.#addNode()

    await this.#checkMessages()
    return { seed: world.seed, events: world.ran, confirmed: this.#ledger.confirmed, ...this.#counts }
  }

  /** PLACE-14. A queue that was declared on too few nodes gets a replica on the new one, under load. */
  async #addNode(): Promise<void> {
    await this.#declare(GROWING, 'quorum', 5)
    await this.#cluster.pass(this.#world.between(0, 1_000))
    await this.#start([this.#add('d')])
    const hasGrown = (): boolean => this.#cluster.newestMetadata.queue(VHOST, GROWING)?.syncSet.length === 4
    await this.#cluster.poll('SIM-FORM-1: a small group grows', STEP_MS_MAX, hasGrown)
  }

  #add(name: string): SimNode {
    const options = { world: this.#world, ledger: this.#ledger, takeChance: 0.05, publishMsMax: PUBLISH_MS_MAX }
    return this.#deployment.add(name, (host) => {
      new SalvageClients(`${host.id}s${host.incarnation}`, {
        ...options,
        host,
        side: () => '',
        isOver: () => this.#isOver,
      })
    })
  }

  #inOrder(order = present(this.#world.pick(ORDERS))): readonly SimNode[] {
    return [...order].map((host) => present(this.#deployment.nodes[FIRST_HOSTS.indexOf(host)]))
  }

  async #start(nodes: readonly SimNode[]): Promise<void> {
    for (const node of nodes) {
      this.#deployment.start(node)
      await this.#cluster.pass(this.#world.between(0, this.#world.chance(0.5) ? 50 : 2_000))
    }
    await this.#settle()
  }

  /** Either all nodes fail at once, or they stop one after another. */
  async #stop(nodes: readonly SimNode[]): Promise<void> {
    const isPlanned = this.#world.chance(0.5)
    for (const node of nodes) {
      if (isPlanned && node.stopApp(async () => {}))
        await this.#cluster.poll('the node has stopped', STEP_MS_MAX, () => node.service === undefined)
      node.crash()
    }
  }

  /** Another node may fail during the replacement. */
  async #wipeOneNode(): Promise<void> {
    const wiped = present(this.#inOrder()[0])
    const { id } = wiped
    await this.#stop([wiped])
    wiped.mount()
    this.#deployment.start(wiped)
    await this.#cluster.poll(
      'the node is declared down',
      STEP_MS_MAX,
      () => !this.#cluster.newestMetadata.member(id)?.running,
    )
    await this.#cluster.pass(this.#world.between(0, 800))

    // A seed without peer discovery looks for its cluster only in its first process.
    const failing = present(this.#inOrder().find((node) => this.mode !== 'join-script' || node !== wiped))
    failing.crash()
    await this.#start([failing])
  }

  async #wipeFirstNodeWhileAllAreDown(): Promise<void> {
    const first = present(this.#deployment.nodes[0])
    await this.#stop([first])
    for (const node of this.#deployment.nodes) node.crash()
    const { disk } = first
    first.mount()
    this.#deployment.start(first)
    await this.#cluster.pass(ALONE_MS)
    for (const node of this.#inOrder()) this.#deployment.start(node)

    // Mirrors that restart before their leader is declared down leave the sync set, so the queue needs the leader's disk.
    const isNeeded = (): boolean =>
      this.#cluster.hosts.some((host) => host.takesRequests && host.metadata().queue(VHOST, MIRRORED)?.state === 'down')
    await this.#cluster.poll('SIM-FORM-1: the first node rejoins', STEP_MS_MAX, () => hasJoined(first) || isNeeded())
    await this.#remountUnlessReplaced(first, disk)
    await this.#settle()
  }

  /** Until the third node responds, the other two cannot tell this from a first start. */
  async #unmountTwoDisksWhileAllAreDown(): Promise<void> {
    const cluster = this.#cluster
    const { check } = cluster
    for (const node of this.#deployment.nodes) node.crash()
    const disks = new Map(this.#inOrder('ab').map((node) => [node, node.disk]))
    const wiped = [...disks.keys()]
    cluster.check = () => {}
    for (const node of wiped) {
      node.mount()
      this.#deployment.start(node)
    }
    await cluster.poll('the empty nodes form a cluster', STEP_MS_MAX, () => wiped.every(hasJoined))

    for (const node of this.#inOrder('c')) this.#deployment.start(node)
    await cluster.pass(REPLACEMENT_MS)
    if (wiped.some(acceptsClients)) this.#world.fail('SIM-FORM-4: two empty nodes still run a second cluster')

    // The third node is not restarted, so it must still be waiting (SEPARATE-8).
    for (const [node, disk] of disks) {
      node.crash()
      node.mount(disk)
    }
    cluster.check = check
    await this.#start(wiped)
  }

  /** A rolling restart without volumes, which does not wait for the replicas. One node has a queue without replicas. */
  async #unmountDisksInTurn(): Promise<void> {
    const lastCopies = new Map<SimNode, SimNode['disk']>()
    await this.#declare(SINGLE, this.#world.chance(0.7) ? 'classic' : 'quorum')
    await this.#cluster.pass(3 * PUBLISH_MS_MAX)
    for (const node of this.#inOrder()) {
      await this.#stop([node])
      const { disk, id } = node
      const hasLastCopy = this.#cluster.newestMetadata.queue(VHOST, SINGLE)?.leader === id
      node.mount()
      this.#deployment.start(node)
      await this.#remountUnlessReplaced(node, disk)
      if (hasLastCopy && node.id !== id) lastCopies.set(node, disk)
    }
    await this.#settle()
    for (const [node, disk] of lastCopies) await this.#returnDisk(node, disk)
  }

  /** WIPED-5. The node may crash during its return. The disk that it gives up is discarded. */
  async #returnDisk(node: SimNode, disk: SimNode['disk']): Promise<void> {
    if (this.#world.chance(0.5)) await this.#moveSingleQueue(node)
    const hasLastCopy = this.#cluster.newestMetadata.queue(VHOST, SINGLE)?.leader === node.id
    const returning = hasLastCopy ? await this.#returnTooEarly(node, disk) : disk
    await this.#stop([node])
    node.mount(returning)
    this.#deployment.start(node)
    await this.#cluster.pass(this.#world.between(0, 1_500))
    if (this.#world.chance(0.5)) node.crash()
    await this.#start([node])
    await this.#cluster.poll(
      'the messages are republished',
      STEP_MS_MAX,
      () => node.application?.salvager?.facts().length === 0,
    )
    this.#counts.returned += 1
  }

  /** WIPED-6. The operator follows the advice of the waiting node. Resolves with the old disk after its crash. */
  async #returnTooEarly(node: SimNode, disk: SimNode['disk']): Promise<SimNode['disk']> {
    await this.#stop([node])
    const { disk: successor } = node
    node.mount(disk)
    this.#deployment.start(node)
    await this.#cluster.pass(REPLACEMENT_MS)
    if (node.isServing) this.#world.fail(`SIM-FORM-3: ${node.id} has replaced the only replica of a queue`)

    node.crash()
    const { disk: refused } = node
    node.mount(successor)
    await this.#start([node])
    await this.#moveSingleQueue(present(this.#inOrder().find((other) => other !== node)))
    return refused
  }

  async #moveSingleQueue({ id }: SimNode): Promise<void> {
    const queue = () => present(this.#cluster.newestMetadata.queue(VHOST, SINGLE))
    await this.#cluster.commit([{ kind: 'moveQueue', uid: queue().uid, node: id }])
    await this.#cluster.poll(
      'the queue moves',
      STEP_MS_MAX,
      () => queue().leader === id && queue().mirrors.length === 0,
    )
  }

  async #remountUnlessReplaced(node: SimNode, disk: SimNode['disk']): Promise<void> {
    const deadlineMs = this.#world.nowMs + REPLACEMENT_MS
    await this.#cluster.poll(
      'the start has ended',
      STEP_MS_MAX,
      () => hasJoined(node) || this.#world.nowMs > deadlineMs,
    )
    this.#counts[hasJoined(node) ? 'replaced' : 'remounted'] += 1
    if (hasJoined(node)) return
    if (node.isServing) this.#world.fail(`SIM-FORM-4: ${node.id} still runs a second cluster`)

    node.crash()
    node.mount(disk)
    await this.#start([node])
  }

  async #declareReplicatedQueues(): Promise<void> {
    const definition = JSON.stringify({ 'ha-mode': 'all', 'ha-sync-mode': 'automatic' })
    const policy = {
      name: 'ha' as PolicyName,
      vhost: VHOST,
      pattern: MIRRORED,
      applyTo: 'queues',
      priority: 0,
    } as const
    await this.#cluster.commit([{ kind: 'setPolicy', ...policy, definition }])
    await this.#declare(MIRRORED, 'classic')
    await this.#declare('quorum', 'quorum')
  }

  #declare(name: string, type: string, groupSize = name === SINGLE ? 1 : 3): Promise<void> {
    const size = { name: 'x-quorum-initial-group-size', value: { type: 'long', value: groupSize } } as const
    const table = [{ name: 'x-queue-type', value: longstr(type) }, ...(type === 'quorum' ? [size] : [])]
    const queue = { vhost: VHOST, name: name as QueueName, arguments: table }
    this.#cluster.metadata.declareQueue({ ...queue, durable: true, leader: present(this.#inOrder()[0]).id })
    return this.#settle()
  }

  #settle(): Promise<void> {
    const cluster = this.#cluster
    const { nodes } = this.#deployment
    return cluster.poll('SIM-FORM-1: one cluster with all replicas', STEP_MS_MAX, () => {
      // A node gets a new id with each empty disk.
      cluster.nodes.clear()
      for (const node of nodes) cluster.nodes.set(node.id, node)

      const metadata = cluster.newestMetadata
      const replicated = [...metadata.queues()].filter(({ name }) => name !== SINGLE)
      if (replicated.some(({ syncSet }) => syncSet.length < FIRST_HOSTS.length)) return false
      if (nodes.some(({ identity: { name } }) => metadata.parameter({ component: REPLACED_MEMBER, vhost: '', name })))
        return false
      return (
        cluster.isSettled() &&
        nodes.every((node) => acceptsClients(node) && node.service?.status().voters.length === nodes.length)
      )
    })
  }

  #checkFounder(): void {
    const [first, second, ...others] = this.#deployment.nodes
    const { nowMs } = this.#world
    if (first?.discovery === undefined) this.#firstSilentAtMs = nowMs
    const maySecondForm = this.mode === 'dns' && nowMs - this.#firstSilentAtMs < FORMING_MS_MAX
    this.#hasSecondFormed ||= maySecondForm && second?.identity.formedAtMs !== undefined
    for (const { id, identity } of this.#hasSecondFormed ? others : [present(second), ...others])
      if (identity.formedAtMs !== undefined) this.#world.fail(`SIM-FORM-4: ${id} has formed a cluster`)
  }

  #checkOneCluster(): void {
    for (const node of this.#deployment.nodes) {
      if (acceptsClients(node) && node.metadata?.queueCount === 0)
        this.#world.fail(`SIM-FORM-2: ${node.id} accepts clients in a second cluster`)
    }
  }

  async #checkMessages(): Promise<void> {
    this.#isOver = true
    await this.#cluster.pass(2 * PUBLISH_MS_MAX)
    for (const { name, uid, leader } of this.#cluster.newestMetadata.queues()) {
      const queue = present(this.#cluster.nodes.get(leader)?.application?.directory.localQueue(uid))
      for (const { id } of await takeAll(queue, this.#world)) this.#ledger.give(name, id)
    }
    for (const { queue, id } of this.#ledger.lost()) this.#world.fail(`SIM-FORM-3: queue ${queue} has lost ${id}`)
  }
}

function hasJoined({ isServing, identity }: SimNode): boolean {
  return isServing && identity.contacts.length > 0
}

function acceptsClients({ isServing, application }: SimNode): boolean {
  return isServing && application?.broker.connectionRefusal === undefined
}
