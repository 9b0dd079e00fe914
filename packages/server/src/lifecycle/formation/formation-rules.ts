/**
 * Decides the next step of a blank node from the states of its configured peers. Pure.
 *
 * FORMATION-1 Only the first node forms a cluster, so nodes with the same list form at most one. It is the seed node or
 * the first pod of a StatefulSet, and otherwise the first name in sorted order.
 * FORMATION-2 That node does not form a cluster while a peer is a member of one, or responds but is incompatible
 * (another cookie or protocol).
 * FORMATION-3 Unreachable peers delay it for the configured number of attempts, which may be unlimited.
 * FORMATION-4 Any node that finds a cluster joins it, including the first node.
 * FORMATION-5 The site that forms the cluster becomes the primary site, so a node of the other site never forms it. That
 * site is the configured one, or else the one without a name. If neither says which it is, a node with a named site forms
 * a cluster only when all peers are known to be in its site.
 * FORMATION-6 The lists may differ. The peers of a blank peer count as this node's peers, and a node forms no cluster
 * while a blank peer's list does not lead back to it, because that peer would not wait for it.
 * FORMATION-7 A node that is configured to have peers, and forms a cluster although none responds, refuses clients until
 * one has joined. It passes health checks meanwhile, because the peers may be started only after those.
 * FORMATION-8 DNS may list machines that no longer exist. An address without a name counts as an unreachable peer. After
 * the attempts of FORMATION-3, blank nodes that are a majority of the list leave the unreachable ones out of the order of
 * FORMATION-1. A minority keeps waiting, because it may have been added to a cluster that is down or cut off.
 */
import type { PeerAddress } from '@warren/cluster'
import { type NodeName, withoutPort } from '@warren/kernel'
import { DEFAULT_SITE } from '@warren/model'
import type { StoredMembership } from '@warren/operations'

export type PeerState =
  /** The peer belongs to a cluster, possibly as its only member. */
  | {
      readonly kind: 'member'
      readonly address: PeerAddress
      readonly isRunning: boolean
      readonly isStandby?: boolean
      /** Both are absent for a member that has stopped responding. */
      readonly membership?: StoredMembership
      readonly hasDiscovery?: boolean
    }
  /** `listed`: the peer's configured list, possibly with ports, if it reports one. */
  | { readonly kind: 'blank'; readonly site?: string; readonly listed?: readonly NodeName[] }
  /** `responds`: the peer responds, but its state cannot be read. */
  | { readonly kind: 'silent'; readonly reason: string; readonly responds: boolean }

export interface DiscoveredPeers {
  /** Distinct, and possibly with ports. */
  readonly nodes: readonly NodeName[]
  /** The addresses in DNS for which no node name was found. */
  readonly unnamed?: readonly string[] | undefined
}

export interface FormationFacts extends Pick<DiscoveredPeers, 'unnamed'> {
  readonly self: NodeName
  /** By name without a port. */
  readonly peers: ReadonlyMap<NodeName, PeerState>
  /** The first pod of a StatefulSet. Sorting would put `mq-10` before `mq-9`. */
  readonly founder?: NodeName | undefined
  /** Default: `DEFAULT_SITE`. */
  readonly site?: string | undefined
  readonly primarySite?: string | undefined
  /** Whether this node is in its own list, or in that of a blank peer. */
  readonly isListed: boolean
  /** Whether the list may still grow, as DNS records are added one by one. It may then be outdated too. */
  readonly mayGrow: boolean
  /** 1-based. */
  readonly attempt: number
  readonly retryLimit: number
}

type FormationStep =
  | { readonly kind: 'found'; readonly without: readonly NodeName[] }
  /** The node joins through the first of these members that accepts it. */
  | { readonly kind: 'join'; readonly through: readonly PeerAddress[] }
  | { readonly kind: 'wait'; readonly text: string }

export function nextStep(facts: FormationFacts): FormationStep {
  const { self, peers, isListed, mayGrow, attempt, retryLimit, unnamed = [] } = facts
  const members = [...peers].flatMap(([name, peer]) => (peer.kind === 'member' ? [{ name, ...peer }] : []))
  const memberships = members.flatMap(({ name, isRunning, membership }) =>
    membership ? [{ name, isRunning, ...membership }] : [],
  )
  const stopping = memberships.filter((one) => memberships.some((other) => mustStop(one, other)))
  const running = members.filter(({ name, isRunning }) => isRunning && !stopping.some((one) => one.name === name))
  if (running.length > 0) return { kind: 'join', through: running.map(({ address }) => address) }
  if (members.length > 0) return wait(`a cluster member to start: ${namesOf(members)}`)

  const otherSite = [...peers].flatMap(([name, peer]) => (isOfOtherSite(peer, facts) ? [{ name }] : []))
  const siteWait = waitForOtherSite(facts, otherSite)
  if (siteWait !== undefined) return siteWait

  const ofOwnSite = [...peers.keys()].filter((name) => !otherSite.some((other) => other.name === name))
  const candidates = withoutStaleRecords(ofOwnSite, facts)
  const first = facts.founder ?? [...candidates, ...(isListed ? [self] : [])].sort()[0]
  if (first === undefined) return wait('peer discovery to return a node')
  if (first !== self) return wait(`${first}, the first configured peer, to form the cluster`)
  const independent = facts.founder === undefined ? candidates.find((name) => !mayLeadBack(name, facts)) : undefined
  if (independent !== undefined) return wait(`${independent}, which does not list this node, to form or join a cluster`)

  const unreachable = [...peers].flatMap(([name, peer]) => (peer.kind === 'silent' ? [{ name, ...peer }] : []))
  const unreadable = unreachable.filter((peer) => peer.responds)
  if (unreadable.length > 0) return wait(`peers with an incompatible cookie or protocol: ${namesOf(unreadable)}`)
  const missingCount = unreachable.length + unnamed.length
  const isSettled = missingCount === 0 && !(mayGrow && peers.size === 0)
  // A node of the standby site never forms the cluster.
  const mayBeStandby = facts.primarySite === undefined && (facts.site ?? DEFAULT_SITE) !== DEFAULT_SITE
  if (isSettled || (attempt >= retryLimit && !(mayBeStandby && missingCount > 0)))
    return { kind: 'found', without: unreachable.map(({ name }) => name) }
  if (missingCount === 0) return wait('peer discovery to return more nodes')
  if (unreachable.length === 0) return wait(`host names for these addresses: ${unnamed.join(', ')}`)
  return wait(`unreachable peers, which may already have a cluster: ${namesOf(unreachable)}`)
}

/** DNS may list machines that no longer exist, so a majority of blank nodes finally ignores the unreachable ones. */
function withoutStaleRecords(names: readonly NodeName[], facts: FormationFacts): readonly NodeName[] {
  if (!facts.mayGrow || facts.attempt < facts.retryLimit) return names
  const reachable = names.filter((name) => facts.peers.get(name)?.kind === 'blank')
  const ownCount = facts.isListed ? 1 : 0
  const listedCount = ownCount + names.length + (facts.unnamed?.length ?? 0)
  return 2 * (ownCount + reachable.length) > listedCount ? reachable : names
}

type NamedMembership = StoredMembership & { readonly name: NodeName }

/** Whether the node is in a second cluster that must give way to the older one. */
export function mustStop(node: NamedMembership, other: NamedMembership & { readonly isRunning: boolean }): boolean {
  return isSecondCluster(node, other) && (other.isRunning || node.isEstablished !== true)
}

/** A cluster that has no record of its founding counts as the older one. */
export function isSecondCluster(node: NamedMembership, other: NamedMembership): boolean {
  const { founding, contacts } = node
  if (founding === undefined || founding.members.includes(other.name)) return false
  if (other.founding !== undefined && other.founding.atMs >= founding.atMs) return false
  const sharesMember = other.contacts.some(({ id }) => contacts.some((contact) => contact.id === id))
  return !sharesMember && other.contacts.some(({ name }) => name === node.name)
}

/**
 * FORMATION-7. Without a target size, the first pod of a StatefulSet may be its only one. A refused connection shows that
 * another pod exists. A timeout does not, because the name lookup may have caused it.
 */
export function awaitsPeer({ peers, founder, unnamed = [] }: FormationFacts, targetSize: number | undefined): boolean {
  if ([...peers.values()].some(({ kind }) => kind !== 'silent')) return false
  if (targetSize !== undefined) return targetSize > 1
  if (founder === undefined) return peers.size + unnamed.length > 0
  const reasons = [...peers.values()].map((peer) => peer.kind === 'silent' && peer.reason)
  return reasons.includes('refused') && reasons.includes('unknownHost') // With wildcard DNS, every name resolves.
}

/** FORMATION-6. A list that is unknown is assumed to name this node. */
function mayLeadBack(from: NodeName, { self, peers }: FormationFacts): boolean {
  const reached = new Set([from])
  for (const name of reached) {
    const peer = peers.get(name)
    if (name === self || peer?.kind !== 'blank' || peer.listed === undefined) return true
    for (const listed of peer.listed) reached.add(withoutPort(listed))
  }
  return false
}

function isOfOtherSite(peer: PeerState, { site = DEFAULT_SITE }: FormationFacts): boolean {
  return peer.kind === 'blank' && (peer.site ?? DEFAULT_SITE) !== site
}

/** FORMATION-5. Undefined if this node's site may form the cluster. */
function waitForOtherSite(
  { site = DEFAULT_SITE, primarySite, peers }: FormationFacts,
  otherSite: readonly { readonly name: NodeName }[],
): FormationStep | undefined {
  if (primarySite === undefined && otherSite.length === 0) return undefined
  const hasUnnamedSite = [...peers.values()].some(
    (peer) => peer.kind === 'blank' && (peer.site ?? DEFAULT_SITE) === DEFAULT_SITE,
  )
  const primary = primarySite ?? (site === DEFAULT_SITE || hasUnnamedSite ? DEFAULT_SITE : undefined)

  if (primary === site) return undefined
  if (primary !== undefined) return wait(`a node of the primary site '${primary}' to form the cluster`)
  return wait(
    `cluster_formation.primary_site to be set, because these peers are in another site: ${namesOf(otherSite)}`,
  )
}

function wait(text: string): FormationStep {
  return { kind: 'wait', text }
}

function namesOf(peers: readonly { readonly name: NodeName }[]): string {
  return peers.map(({ name }) => name).join(', ')
}
