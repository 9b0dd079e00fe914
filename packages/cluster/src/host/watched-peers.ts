/** Chooses the peers whose exit this node must be able to prove, and has the lanes watch them (exit-evidence.ts). */
import type { MemberRecord } from '@warren/model'
import type { ClusterHost } from './cluster-host.ts'

/**
 * EXIT-4. Whether this node, as the Raft leader, needs more than a refused connection to know that the member has exited.
 * No firewall separates the nodes of one group.
 */
export function needsExitEvidence({ self }: ClusterHost, { firstNode }: MemberRecord): boolean {
  return self.role === 'disc' && firstNode !== self.name
}

export class WatchedPeers {
  readonly #host: ClusterHost
  #watched = ''

  constructor(host: ClusterHost) {
    this.#host = host
  }

  /** With the rules of a pair, the ram nodes watch the disc nodes too (PAIR-6). */
  tick(isPair: boolean): void {
    const { self, metadata, lanes, isStandby } = this.#host
    const isWatched = (member: MemberRecord): boolean =>
      member.id !== self.id && (needsExitEvidence(this.#host, member) || (isPair && member.role === 'disc'))
    const watched = isStandby(self.id)
      ? []
      : metadata
          .members()
          .filter(isWatched)
          .map(({ id }) => id)
    const key = watched.join()
    if (key !== this.#watched) lanes.watchExits(watched)
    this.#watched = key
  }
}
