/**
 * The first node of a new cluster logs a link that creates one administrator from any host. Otherwise that would need a
 * shell on the node, because guest may log in only from localhost.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto'
import type { NodeId } from '@warren/kernel'
import type { AppControl } from '@warren/operations'

/** Relative to the console's URL, and followed by `?key=`. */
export const INVITATION_PATH = '/first-administrator'
const HOLDS_MS = 30 * 60_000
const GUEST = 'guest'

export class Invitation {
  readonly key = randomBytes(24).toString('base64url')
  readonly endsAtMs = Date.now() + HOLDS_MS
  readonly #founder: NodeId
  #isTaken = false

  /** `founder` is the node that issues the link. */
  constructor(founder: NodeId) {
    this.#founder = founder
  }

  /** False once an administrator other than guest exists, or the node has joined another cluster. */
  holds(app: AppControl, key: string): boolean {
    const [given, right] = [Buffer.from(key), Buffer.from(this.key)]
    if (given.length !== right.length || !timingSafeEqual(given, right)) return false
    return !this.#isTaken && Date.now() < this.endsAtMs && isFresh(app, this.#founder)
  }

  /** Returns false if another request is already using the link. */
  take(): boolean {
    if (this.#isTaken) return false
    this.#isTaken = true
    return true
  }

  /** Makes the link usable again after creating the user has failed. */
  giveBack(): void {
    this.#isTaken = false
  }
}

/** Whether this node founded the cluster, and guest is still the only administrator. */
export function isFresh({ metadata }: AppControl, founder: NodeId): boolean {
  const [oldest] = [...metadata.members()]
  const administrators = [...metadata.users()].filter(({ tags }) => tags.includes('administrator'))
  return oldest?.id === founder && administrators.every(({ name }) => name === GUEST)
}
