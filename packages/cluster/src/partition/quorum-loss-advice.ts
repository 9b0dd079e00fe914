/**
 * What an operator can do for a cluster that decides nothing: start those whose votes are missing or, if they are gone for good, have the
 * disc node that knows most go on without them. Looked up while there is no leader, by asking those that are heard how far their logs go.
 */
import type { NodeId, NodeName } from '@warren/kernel'
import type { ClusterHost } from '../host/cluster-host.ts'
import { encodeJson } from '../protocol/membership-messages.ts'
import { decodePositionAnswer, POSITION, type PositionAnswer } from '../protocol/partition-messages.ts'

/** Elections, and sides that go on by themselves, are over by then. */
const STUCK_MS = 5_000
const ASK_AGAIN_MS = 5_000
const ASK_TIMEOUT_MS = 2_000

type Candidate = PositionAnswer & { readonly name: NodeName }

export class QuorumLossAdvice {
  readonly #host: ClusterHost
  #leaderlessSinceMs: number | undefined = undefined
  #askAtMs = 0
  #text: string | undefined = undefined

  constructor(host: ClusterHost) {
    this.#host = host
  }

  /** In words, with the commands; undefined while the cluster decides, or may yet by itself. */
  get text(): string | undefined {
    return this.#text
  }

  /** `own`: how far this node's log goes. */
  tick(nowMs: number, own: () => PositionAnswer): void {
    if (this.#host.hasLeader()) {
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
      if (role !== 'disc' || id === self.id || !this.#host.hears(id)) continue
      missing += 1
      const query = { name: POSITION, payload: encodeJson({}), decode: decodePositionAnswer, timeoutMs: ASK_TIMEOUT_MS }
      this.#host.query(id, query, (position) => {
        if (position?.lineage === own.lineage) candidates.push({ ...position, name })
        answered()
      })
    }
    answered()
  }

  /** Whoever knows most knows best whose votes it takes. */
  #tell(survivor: Candidate | undefined): void {
    const { self, node, metadata, log } = this.#host
    const voters = survivor?.voters ?? (node.configuration.voters as readonly NodeId[])
    const silent = voters.filter((id) => id !== self.id && !this.#host.hears(id))
    const needed = Math.floor(voters.length / 2) + 1 - (voters.length - silent.length)
    const names = silent.map((id) => metadata.member(id)?.name ?? id)
    const others = silent.filter((id) => this.#host.isOfOtherVersion(id)).map((id) => metadata.member(id)?.name ?? id)
    const help = others.length > 0 ? sameVersionText(others) : quorumLossAdviceText(names, needed, survivor?.name)
    const text = needed > 0 ? help : undefined
    if (text !== undefined && text !== this.#text) log.warn('the cluster decides nothing', { help: text })
    this.#text = text
  }
}

/** They run: to force a start beside them would be to make two clusters of one. */
function sameVersionText(names: readonly string[]): string {
  const runs = names.length === 1 ? 'runs' : 'run'
  return `${names.join(' and ')} ${runs} with another version of Warren: stop all nodes, then start all of them with the same one`
}

/** `needed` of `missing` have to start. */
export function quorumLossAdviceText(
  missing: readonly string[],
  needed: number,
  survivor: NodeName | undefined,
): string {
  const start =
    needed === missing.length ? `start ${missing.join(' and ')}` : `start ${needed} of ${missing.join(', ')}`
  if (survivor === undefined) return start
  const gone = missing.length === 1 ? 'if it is gone for good' : 'if they are gone for good'
  return `${start}, or, ${gone}, run 'ctl -n ${survivor} force_boot'`
}

/** The first by name of equal ones, so that all name the same. */
function furthest(candidates: readonly Candidate[]): Candidate | undefined {
  const [best] = candidates.toSorted((a, b) => {
    return b.term - a.term || b.index - a.index || (a.name < b.name ? -1 : 1)
  })
  return best
}
