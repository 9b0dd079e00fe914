/**
 * The forced promotion of a standby site (decision 0069). The node that receives the request collects the views of its
 * site, and passes the request to the node with the longest log. That node collects the views again, and decides.
 *
 * PROMOTE-3 No promotion starts while a running node of the other site responds to a reachable node of this site. A
 * node that responds only to refuse the cookie, the TLS settings or the version may be running, and so counts too.
 * PROMOTE-4 Only the reachable disc node with the longest log starts the lineage, and it keeps its uncommitted entries.
 * No reachable replica has then seen a queue or an epoch that the new lineage lacks. A node that was unreachable and has
 * a longer log gives up its later epochs when it follows, like the losing side of a partition (PLAN-3).
 * PROMOTE-5 Concurrent and repeated requests give one promotion. They all reach the same node, which starts no lineage
 * while one is pending, or while it knows of a promotion that it has yet to follow.
 * PROMOTE-8 A promotion counts one more than any promotion that its starter knows of. With equal counts, two sites
 * would both keep serving when they meet, because each forgets the changes that only its standby members lack.
 *
 * The promotion is one Raft entry on one node. After a crash before its sync nothing has changed, and after a later
 * crash the next start applies it. The other nodes follow as in partition-merge.ts.
 */
import { fail, type NodeId, ok } from '@warren/kernel'
import {
  drawLineage,
  historyPointOf,
  type MemberRecord,
  type Metadata,
  parseActor,
  promotionLosses,
} from '@warren/model'
import type { ClusterHost } from '../host/cluster-host.ts'
import type { Peer } from '../interfaces/control.ts'
import { MEMBERSHIP } from '../protocol/membership-messages.ts'
import { POSITION, type PositionAnswer } from '../protocol/partition-messages.ts'
import {
  PROMOTE,
  type PromotionReport,
  type PromotionRequest,
  type PromotionResult,
  SITE_VIEW,
  type SiteStanding,
  type SiteView,
} from '../protocol/promotion-messages.ts'
import { answerPeers, nonMemberQuestion } from '../protocol/request-type.ts'
import { hasShorterLog } from './side-election.ts'
import { reachesMajority } from './side-rules.ts'

/**
 * The starter of a promotion restarts its application, and is unreachable meanwhile. A node that still cannot follow
 * after this long may be promoted itself, because the promoted nodes may be lost too.
 */
const FOLLOW_WAIT_MS = 30_000
/** Enough for the handshakes with a distant site, and less than the timeout of `SITE_VIEW`. */
const PROBE_TIMEOUT_MS = 2000
/** The most empty queues that a report names. */
const NAMED_QUEUES_MAX = 100

type Done = (result: PromotionResult) => void
type Views = ReadonlyMap<NodeId, SiteView>

export class SitePromotion {
  readonly #host: ClusterHost
  readonly #position: () => PositionAnswer
  #outrankedSinceMs: number | undefined = undefined

  constructor(host: ClusterHost, position: () => PositionAnswer) {
    this.#host = host
    this.#position = position
    answerPeers(host.requests, SITE_VIEW, (_question, answer) => this.#ownView((view) => answer(ok(view))))
    answerPeers(host.requests, PROMOTE, (request, answer) => {
      this.#handle(request, false, (result) => answer(ok(result)))
    })
  }

  tick(nowMs: number): void {
    this.#outrankedSinceMs = this.#host.promotions.isOutranked ? (this.#outrankedSinceMs ?? nowMs) : undefined
  }

  /** `promoted` means that the lineage has begun. It takes effect once the starter has synced it. */
  request(request: PromotionRequest, done: Done): void {
    this.#handle(request, true, done)
  }

  #handle(request: PromotionRequest, mayForward: boolean, done: Done): void {
    const host = this.#host
    this.#collectViews((views) => {
      if (views === undefined) return done(unavailable('a node of this site did not respond'))

      const latest = latestOf(views)
      // A node that follows a promotion has no log until the starter has restarted.
      const mayFollow = host.self.role === 'disc' && host.promotions.own > 0
      if (latest === undefined && mayFollow) return done(unavailable('no reachable disc node has the metadata yet'))
      if (latest === undefined) return done(fail({ kind: 'noDiscNode' }))

      const [starter, { standing, promotions }] = latest
      if (standing === 'primary') {
        return done(promotions > 0 ? ok({ kind: 'alreadyPromoted' }) : fail({ kind: 'notStandby' }))
      }

      const answering = [...views.values()].flatMap((view) => view.answering).filter(({ id }) => !views.has(id))
      const nodes = [...new Set(answering.map(({ name }) => name))].sort()
      const mismatch = answering.find((node) => node.mismatch !== undefined)?.mismatch
      if (nodes.length > 0) return done(fail({ kind: 'primaryAnswers', nodes, mismatch })) // PROMOTE-3

      if (starter === host.self.id) return done(this.#decide(request, views))
      if (!mayForward) return done(unavailable('another node has a longer log'))
      return host.query(starter, PROMOTE, request, (result) => {
        done(result ?? unavailable('the node with the longest log did not respond'))
      })
    })
  }

  /** Runs on the node with the longest log. */
  #decide({ isForced, isDryRun, actor }: PromotionRequest, views: Views): PromotionResult {
    const host = this.#host
    // PROMOTE-5. The standing is read again, because another request may have ended while the views were collected.
    const isChanging =
      this.#standing() !== 'standby' || [...views.values()].some((view) => view.standing === 'changing')
    if (isChanging) return unavailable('the primary site is changing')

    const unreachable = [...host.metadata.allMembers()].filter(
      ({ id, site }) => site === host.ownSite() && !views.has(id),
    )
    const report = reportOf(host, views, unreachable)
    if (isDryRun) return ok({ kind: 'dryRun', report })
    if (!isForced) return fail({ kind: 'notForced', report })

    const lineage = drawLineage(host.random, host.metadata.lineages)
    const { emptyQueues: _names, ...figures } = report
    host.log.warn('forced promotion: this site becomes the primary site', {
      from: host.lineage,
      to: lineage,
      ...figures,
    })
    // The actor is parsed because it may come from another node.
    host.promoteSite(lineage, idsOf(unreachable), { actor: parseActor(actor) })
    return ok({ kind: 'promoted', report })
  }

  /** Reports the views of this site's reachable nodes, or undefined if one of its members has not responded. */
  #collectViews(done: (views: Views | undefined) => void): void {
    const host = this.#host
    const asked = host.peers().filter(({ id }) => host.vitals(id) !== undefined && !isInOtherSite(host, id))
    const views = new Map<NodeId, SiteView>()
    let missing = asked.length + 1
    let isComplete = true

    const received = (id: NodeId, view: SiteView | undefined): void => {
      if (view?.site === host.ownSite()) views.set(id, view)
      if (view === undefined && host.metadata.member(id) !== undefined) isComplete = false
      missing -= 1
      if (missing === 0) done(isComplete ? views : undefined)
    }
    for (const { id } of asked) host.query(id, SITE_VIEW, undefined, (view) => received(id, view))
    this.#ownView((view) => received(host.self.id, view))
  }

  #ownView(done: (view: SiteView) => void): void {
    const host = this.#host
    const { readLag = (read) => read(undefined) } = host
    const report = (answering: readonly Peer[], lag: SiteView['lag']): void => {
      const mayStart = host.self.role === 'disc' && host.isWhole() && host.isMember()
      done({
        site: host.ownSite(),
        name: host.self.name,
        standing: this.#standing(),
        promotions: host.promotions.own,
        position: mayStart ? this.#position() : undefined,
        answering: answering.map(({ id, name }) => ({ id, name, mismatch: host.mismatch(id) })),
        lag,
      })
    }
    this.#probeOtherSite((answering) => readLag((lag) => report(answering, lag)))
  }

  /** Sends requests instead of trusting the heartbeats, which count a lost node as reachable for several seconds. */
  #probeOtherSite(done: (answering: readonly Peer[]) => void): void {
    const host = this.#host
    const probed = host.peers().filter(({ id }) => isServingInOtherSite(host, id) || isMismatchedInOtherSite(host, id))
    const answering: Peer[] = []
    let missing = probed.length
    if (missing === 0) host.timers.soon(() => done(answering))

    for (const peer of probed) {
      probe(host, peer, (hasResponded) => {
        if (hasResponded) answering.push(peer)
        missing -= 1
        if (missing === 0) done(answering)
      })
    }
  }

  #standing(): SiteStanding {
    const host = this.#host
    const { metadata, promotions, clock, isStandby } = host
    if (host.isApplyingMembers() || host.isReplaying()) return 'changing'

    const isPrimary = !isStandby(host.self.id) && host.standbyVoters().length === 0
    if (isPrimary && !promotions.isOutranked) return 'primary'

    // PROMOTE-3 and PROMOTE-5 both depend on heartbeats, which a node that has just started may lack.
    if (host.awaitsHeartbeats(metadata.allMembers())) return 'changing'
    if (promotions.isOutranked) {
      const waitedMs = clock.nowMs() - (this.#outrankedSinceMs ?? clock.nowMs())
      return waitedMs < FOLLOW_WAIT_MS ? 'changing' : 'standby'
    }

    // After a switchover the votes move to this site by themselves, unless the former primary site is lost.
    return !isStandby(host.self.id) && reachesMajority(host) ? 'changing' : 'standby'
  }
}

function unavailable(text: string): PromotionResult {
  return fail({ kind: 'unavailable', text })
}

function isInOtherSite({ metadata, ownSite }: ClusterHost, id: NodeId): boolean {
  const member = metadata.member(id)
  return member !== undefined && member.site !== ownSite()
}

function isMismatchedInOtherSite(host: ClusterHost, id: NodeId): boolean {
  return isInOtherSite(host, id) && host.mismatch(id) !== undefined
}

/** PROMOTE-3. A mismatched peer has no usable lane, so it gets a connection of its own. */
function probe(host: ClusterHost, peer: Peer, done: (hasResponded: boolean) => void): void {
  if (host.mismatch(peer.id) === undefined) {
    host.query(peer.id, POSITION, undefined, (position) => done(position !== undefined))
    return
  }

  const question = nonMemberQuestion(MEMBERSHIP, { id: host.self.id })
  host.lanes.ask(peer, { ...question, expectedId: peer.id, timeoutMs: PROBE_TIMEOUT_MS }, (answer) => {
    done(answer.ok || answer.error.kind === 'cookieMismatch' || answer.error.kind === 'versionMismatch')
  })
}

/** A running non-member counts too: it may have joined the primary site after this node's last entry. */
function isServingInOtherSite(host: ClusterHost, id: NodeId): boolean {
  const vitals = host.vitals(id)
  if (vitals?.isRunning !== true || host.metadata.member(id)?.site === host.ownSite()) return false
  return (vitals.knownPromotions ?? 0) <= (vitals.promotions ?? 0) // An outranked node is no longer a primary node.
}

/** PROMOTE-4. Promotions come first, because the logs of two lineages say nothing about which of them wins. */
function latestOf(views: Views): readonly [NodeId, SiteView] | undefined {
  let latest: readonly [NodeId, SiteView] | undefined
  for (const [id, view] of views) {
    if (view.position !== undefined && (latest === undefined || isBehind(latest[1], view))) latest = [id, view]
  }
  return latest
}

function isBehind(one: SiteView, other: SiteView): boolean {
  if (one.position === undefined || other.position === undefined) return one.position === undefined
  if (one.promotions !== other.promotions) return one.promotions < other.promotions
  return hasShorterLog({ ...one.position, name: one.name }, { ...other.position, name: other.name })
}

function idsOf(members: readonly MemberRecord[]): readonly NodeId[] {
  return members.map(({ id }) => id)
}

/** O(queues). */
function reportOf(
  { metadata, ownSite, self }: ClusterHost,
  views: Views,
  unreachable: readonly MemberRecord[],
): PromotionReport {
  const site = ownSite()
  const { down, empty } = promotionLosses(metadata, self.id, idsOf(unreachable))
  const { assignedAt, primary, lastChange } = metadata.sites
  const times = [...views.values()].flatMap(({ lag }) => (lag?.assignedAt === assignedAt ? lag.confirmedBeforeMs : []))
  return {
    site,
    starter: self.name,
    confirmedBeforeMs: times.length === 0 ? undefined : Math.max(...times),
    isSwitchedOver: primary === site && lastChange?.isPlanned === true,
    isFormerPrimary: primary !== site && isUnchangedSinceSwitchover(metadata),
    unreachableNodes: unreachable.map(({ name }) => name),
    downQueueCount: down.length,
    emptyQueueCount: empty.length,
    emptyQueues: empty.slice(0, NAMED_QUEUES_MAX).map(({ vhost, name }) => ({ vhost, name })),
  }
}

/** Whether the standby replicas are still the leaders that the last switchover has replaced. */
function isUnchangedSinceSwitchover(metadata: Metadata): boolean {
  const { lastChange, assignedAt } = metadata.sites
  if (lastChange === undefined || lastChange.isPromoted) return false
  return historyPointOf(metadata, lastChange.begunAt).index === assignedAt
}
