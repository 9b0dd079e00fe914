/**
 * Builds advice for the operator of a cluster without a quorum: start the missing voters or, if they are lost
 * permanently, force the disc node with the most recent log to continue without them. While there is no leader, it
 * polls the reachable disc nodes for their log positions.
 */
import type { NodeId, NodeName } from '@warren/kernel'
import type { ClusterHost } from '../host/cluster-host.ts'
import { POSITION, type PositionAnswer } from '../protocol/partition-messages.ts'

/** Elections and the start of a new lineage take less than this. */
const STUCK_MS = 5_000
const ASK_AGAIN_MS = 5_000
const ASK_TIMEOUT_MS = 2_000

type Candidate = PositionAnswer & { readonly name: NodeName }

export class QuorumLossAdvice {
  readonly #host: ClusterHost
  readonly #isPair: () => boolean
  #leaderlessSinceMs: number | undefined = undefined
  #askAtMs = 0
  #text: string | undefined = undefined

  constructor(host: ClusterHost, isPair: () => boolean) {
    this.#host = host
    this.#isPair = isPair
  }

  /** Undefined while the cluster has a quorum or may regain it by itself. */
  get text(): string | undefined {
    return this.#text
  }

  /** `own` returns the position of the local log. */
  tick(nowMs: number, own: () => PositionAnswer): void {
    // A forced start is no remedy for a standby member, or once another site was promoted.
    const { self, promotions, isStandby } = this.#host
    if (this.#host.hasLeader() || isStandby(self.id) || promotions.isOutranked) {
      this.#leaderlessSinceMs = undefined
      this.#text = undefined
      return
    }
    this.#leaderlessSinceMs ??= nowMs
    if (nowMs - this.#leaderlessSinceMs < STUCK_MS || nowMs < this.#askAtMs) return
    this.#askAtMs = nowMs + ASK_AGAIN_MS
    this.#survey(own())
  }

  #survey(own: PositionAnswer): void {
    const { self, metadata } = this.#host
    const candidates: Candidate[] = self.role === 'disc' ? [{ ...own, name: self.name }] : []
    let missing = 1
    const answered = (): void => {
      missing -= 1
      if (missing === 0 && this.#leaderlessSinceMs !== undefined) this.#tell(furthest(candidates))
    }
    for (const { id, name, role } of metadata.members()) {
      if (role !== 'disc' || id === self.id || !this.#host.canReach(id)) continue
      missing += 1
      this.#host.query(id, { ...POSITION, timeoutMs: ASK_TIMEOUT_MS }, undefined, (position) => {
        if (position?.lineage === own.lineage) candidates.push({ ...position, name })
        answered()
      })
    }
    answered()
  }

  /** Uses the voters of the most recent log, because the local configuration may be outdated. */
  #tell(survivor: Candidate | undefined): void {
    const { self, node, metadata, log } = this.#host
    const voters = survivor?.voters ?? (node.configuration.voters as readonly NodeId[])
    const unreachable = voters.filter((id) => id !== self.id && !this.#host.canReach(id))
    const needed = Math.floor(voters.length / 2) + 1 - (voters.length - unreachable.length)
    const names = unreachable.map((id) => metadata.member(id)?.name ?? id)
    const others = unreachable
      .filter((id) => this.#host.isOfOtherVersion(id))
      .map((id) => metadata.member(id)?.name ?? id)
    const help =
      others.length > 0 ? sameVersionText(others) : quorumLossAdviceText(names, needed, survivor?.name, this.#isPair())
    // A node that is joining or rejoining has no voters until it receives a log, and cannot be forced to start.
    const text = voters.length > 0 && needed > 0 ? help : undefined
    if (text !== undefined && text !== this.#text)
      log.warn('no metadata quorum: declarations and other changes will fail', { help: text })
    this.#text = text
  }
}

/** The missing nodes are running, so a forced start would split the cluster in two. */
function sameVersionText(names: readonly string[]): string {
  const runs = names.length === 1 ? 'runs' : 'run'
  return `${names.join(' and ')} ${runs} with another version of Warren: stop all nodes, then start all of them with the same one`
}

/** `needed` is how many of the `missing` nodes must start. */
export function quorumLossAdviceText(
  missing: readonly string[],
  needed: number,
  survivor: NodeName | undefined,
  isPair = false,
): string {
  const start =
    needed === missing.length ? `start ${missing.join(' and ')}` : `start ${needed} of ${missing.join(', ')}`
  if (survivor === undefined) return start
  // In a pair, an unreachable node may be serving clients.
  if (isPair) return `${start}, or, if you are sure that it is not running, run 'ctl -n ${survivor} force_boot'`
  const gone = missing.length === 1 ? 'if it is permanently lost' : 'if they are permanently lost'
  return `${start}, or, ${gone}, run 'ctl -n ${survivor} force_boot'`
}

/** The candidate with the most recent log. Ties are broken by name, so that all nodes give the same advice. */
function furthest(candidates: readonly Candidate[]): Candidate | undefined {
  const [best] = candidates.toSorted((a, b) => {
    return b.term - a.term || b.index - a.index || (a.name < b.name ? -1 : 1)
  })
  return best
}
