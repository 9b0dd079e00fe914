/** The first start of a blank node: probes the configured peers until it can form a cluster or join one. */
import type { JoinError, Joined, PeerAddress } from '@warren/cluster'
import type { FormationConfig } from '@warren/config'
import { type Clock, fail, type Log, type NodeName, ok, type Result, type Timers, withoutPort } from '@warren/kernel'
import type { StartRefusal, StoredMembership } from '@warren/operations'
import { awaitsPeer, type DiscoveredPeers, type FormationFacts, nextStep, type PeerState } from './formation-rules.ts'
import { retryDelay } from './retry-delay.ts'

export interface FormationHost {
  readonly self: NodeName
  readonly site?: string | undefined
  readonly config: FormationConfig
  readonly log: Log
  readonly clock: Clock
  readonly timers: Timers
  /** SEPARATE-4. Such a node waits while its name is taken, because a new process might not find the cluster again. */
  readonly hasGivenWay?: boolean
  /** Called with the reason after each attempt that ends in waiting. */
  readonly onWait?: (waitsFor: string) => void
  discover(): Promise<Result<DiscoveredPeers, string>>
  /** `peer` may include a port. */
  probe(peer: NodeName): Promise<PeerState>
  /** The nodes that have probed this one since the last call. */
  takeCallers(): readonly NodeName[]
  /** Always uses the same identity, so that a join whose response was lost can be repeated. */
  join(member: PeerAddress): Promise<Result<Joined, JoinError>>
}

/** `members` includes this node. */
type Formed = ({ readonly kind: 'founder'; readonly awaitsPeer?: true } | (Joined & { readonly kind: 'joined' })) &
  Pick<StoredMembership, 'founding'>

interface Attempt {
  readonly attempt: number
  readonly elapsedMs: number
  /** The members that earlier attempts have found. */
  readonly members: Map<NodeName, PeerAddress>
}

/** An unchanged reason for waiting is logged again after this time. */
const WAITING_LOG_MS = 15_000
/** Long enough for a member's probe of the previous process to time out, and for its next probe to arrive. */
const CALLERS_WAIT_MS = 3_500
/** Beyond this many peers, their own lists are not followed. No cluster is that large. */
const PEERS_MAX = 1_000

/** Resolves once the node has formed or joined a cluster, was refused, or `signal` is aborted. */
export async function formCluster(host: FormationHost, signal: AbortSignal): Promise<Result<Formed, StartRefusal>> {
  const stopped = new Promise<undefined>((resolve) => signal.addEventListener('abort', () => resolve(undefined)))
  const waiting = new WaitingLog(host)
  const startMs = host.clock.nowMs()
  const members = new Map<NodeName, PeerAddress>()
  for (let attempt = 1; !signal.aborted; attempt += 1) {
    // A stop abandons the attempt. If its join still succeeds, the next start uses the same identity.
    const elapsedMs = host.clock.nowMs() - startMs
    const outcome = await Promise.race([attemptOnce(host, { attempt, elapsedMs, members }, waiting), stopped])
    if (outcome !== undefined && (!outcome.ok || outcome.value !== 'wait'))
      return outcome as Result<Formed, StartRefusal>
    await retryDelay(host.timers, host.config.retryIntervalMs, signal)
  }
  return fail({ kind: 'bootFailed', text: 'the start was stopped' })
}

async function attemptOnce(
  host: FormationHost,
  { attempt, elapsedMs, members }: Attempt,
  waiting: WaitingLog,
): Promise<Result<Formed | 'wait', StartRefusal>> {
  const { self, config, log } = host
  const list = await host.discover()
  if (!list.ok) return waiting.say(list.error, [])
  const { nodes, unnamed } = list.value
  const { peers, isListed } = await probeLists(host, nodes)
  const facts = {
    self,
    peers,
    unnamed,
    attempt,
    founder: config.founder,
    site: host.site,
    primarySite: config.primarySite,
    retryLimit: config.retryLimit,
    isListed,
    mayGrow: config.backend === 'dns',
  }

  // Looking up names that do not exist can be slow, so these nodes are asked only before a cluster would be formed.
  const wouldForm = nextStep(facts).kind === 'found'
  const possible = wouldForm ? await probeAll(host, config.possibleNodes ?? []) : []
  if (wouldForm) {
    for (const [name, peer] of possible) if (peer.kind !== 'silent' || peer.responds) peers.set(name, peer)
    for (const [name, peer] of await probeAll(host, host.takeCallers()))
      if (peer.kind === 'member') peers.set(name, peer)
  }

  await recallMembers(host, members, peers)
  const step = nextStep(facts)
  switch (step.kind) {
    case 'wait':
      return waiting.say(step.text, describe(facts))
    case 'found':
      // A node that lists only itself can learn of its former cluster only from the members (SEPARATE-3).
      if (peers.size === 0 && config.possibleNodes === undefined && elapsedMs < CALLERS_WAIT_MS) return ok('wait')
      log.info('forming a new cluster', { node: self, peers: describe(facts) })
      if (step.without.length > 0)
        log.warn('formed a new cluster: some configured peers did not respond', { nodes: step.without })
      if (config.nodeType === 'ram')
        log.warn('node type ram ignored: the node that forms a cluster is a disc node', { node: self })
      return ok(asFounder({ ...facts, peers: new Map([...possible, ...peers]) }, config))
    case 'join':
      return joinThrough(host, step.through, peers, waiting)
  }
}

function asFounder(facts: FormationFacts, { targetSize }: FormationConfig): Formed {
  return { kind: 'founder', ...(awaitsPeer(facts, targetSize) && { awaitsPeer: true }) }
}

/** FORMATION-2. A cluster that has been found still exists when its members become unreachable, or stop calling. */
async function recallMembers(
  host: FormationHost,
  members: Attempt['members'],
  peers: Map<NodeName, PeerState>,
): Promise<void> {
  for (const [name, address] of members) {
    const peer = peers.get(name) ?? (await host.probe(`${name}:${address.clusterPort}` as NodeName)) // As valid as `name`.
    if (peer.kind === 'blank') members.delete(name)
    else peers.set(name, peer.kind === 'member' ? peer : { kind: 'member', address, isRunning: false })
  }
  for (const [name, peer] of peers) if (peer.kind === 'member') members.set(name, peer.address)
}

/** Probes the nodes of `list`, and then those that the blank ones among them list (FORMATION-6). */
async function probeLists(
  host: FormationHost,
  list: readonly NodeName[],
): Promise<{ readonly peers: Map<NodeName, PeerState>; readonly isListed: boolean }> {
  const peers = new Map<NodeName, PeerState>()
  let isListed = false
  for (let names = list; names.length > 0 && peers.size < PEERS_MAX;) {
    const others = names.filter((name) => withoutPort(name) !== host.self)
    isListed ||= others.length < names.length
    const probed = await probeAll(
      host,
      others.filter((name) => !peers.has(withoutPort(name))),
    )
    for (const [name, peer] of probed) peers.set(name, peer)
    if (host.config.founder !== undefined) break // The configuration names the founder, so other lists do not matter.
    names = [...new Set(probed.flatMap(([, peer]) => (peer.kind === 'blank' ? (peer.listed ?? []) : [])))]
  }
  return { peers, isListed }
}

export function probeAll(
  host: Pick<FormationHost, 'probe'>,
  names: readonly NodeName[],
): Promise<(readonly [NodeName, PeerState])[]> {
  return Promise.all(names.map(async (name) => [withoutPort(name), await host.probe(name)] as const))
}

async function joinThrough(
  host: FormationHost,
  through: readonly PeerAddress[],
  peers: FormationFacts['peers'],
  waiting: WaitingLog,
): Promise<Result<Formed | 'wait', StartRefusal>> {
  let reason = ''
  for (const member of through) {
    const joined = await host.join(member)
    if (joined.ok) {
      const [founding] = [...peers.values()].flatMap((peer) =>
        peer.kind === 'member' && peer.address === member ? [peer.membership?.founding] : [],
      )
      return ok({ ...joined.value, kind: 'joined', ...(founding && { founding }) })
    }
    if (joined.error.kind === 'joinRefused') {
      const { refusal } = joined.error
      if (refusal.kind === 'inconsistentCluster' && host.hasGivenWay === true) {
        const advice = refusal.advice ?? `Run 'forget_cluster_node ${host.self}' on a running member.`
        return waiting.say(`an operator: ${advice} This node then joins without a restart`, [])
      }
      if (refusal.kind === 'inconsistentCluster') return fail({ ...refusal, kind: 'nameTaken' })
      if (refusal.kind === 'siteRefused') return fail({ kind: 'bootFailed', text: refusal.text })
      const text = `{incompatible_feature_flags,"this version does not know: ${refusal.missing.join(', ')}"}`
      return fail({ kind: 'bootFailed', text })
    }
    reason = 'text' in joined.error ? joined.error.text : joined.error.kind
  }
  return waiting.say(`the cluster to accept this node: ${reason}`, [])
}

/** Logs the reason for waiting when it changes, and periodically. */
export class WaitingLog {
  readonly #host: Pick<FormationHost, 'log' | 'clock' | 'onWait'>
  #said = ''
  #saidAtMs = 0

  constructor(host: Pick<FormationHost, 'log' | 'clock' | 'onWait'>) {
    this.#host = host
  }

  say(waitsFor: string, peers: readonly string[]): Result<'wait', never> {
    const line = `${waitsFor} ${peers.join()}`
    this.#host.onWait?.(peers.length === 0 ? waitsFor : `${waitsFor} (${peers.join(', ')})`)
    const nowMs = this.#host.clock.nowMs()
    if (line !== this.#said || nowMs - this.#saidAtMs >= WAITING_LOG_MS) {
      this.#said = line
      this.#saidAtMs = nowMs
      this.#host.log.warn('cluster formation is waiting', { waitsFor, peers })
    }
    return ok('wait')
  }
}

function describe({ peers, unnamed = [] }: FormationFacts): string[] {
  const named = [...peers].map(([name, peer]) => `${name} ${peer.kind === 'silent' ? peer.reason : peer.kind}`)
  return [...named, ...unnamed.map((address) => `${address} reverse lookup failed`)]
}
