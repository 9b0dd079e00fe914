/**
 * The first node of a new cluster logs a link that creates one administrator from any host. Otherwise that would need a
 * shell on the node, because guest may log in only from localhost.
 */
import { randomBytes, timingSafeEqual } from 'node:crypto'
import type { NodeId } from '@warren/kernel'
import type { AppControl } from '@warren/operations'

/** Relative to the console's URL, and followed by `?key=`. */
export const SETUP_PATH = '/first-administrator'
const VALID_MS = 30 * 60_000
const GUEST = 'guest'

export class SetupLink {
  readonly key = randomBytes(24).toString('base64url')
  readonly endsAtMs = Date.now() + VALID_MS
  readonly #founder: NodeId
  #isClaimed = false

  /** `founder` is the node that issues the link. */
  constructor(founder: NodeId) {
    this.#founder = founder
  }

  /** False once an administrator other than guest exists, or the node has joined another cluster. */
  isValid(app: AppControl, key: string): boolean {
    const [given, expected] = [Buffer.from(key), Buffer.from(this.key)]
    if (given.length !== expected.length || !timingSafeEqual(given, expected)) return false
    return !this.#isClaimed && Date.now() < this.endsAtMs && needsAdministrator(app, this.#founder)
  }

  /** Returns false if another request is already using the link. */
  claim(): boolean {
    if (this.#isClaimed) return false
    this.#isClaimed = true
    return true
  }

  /** Makes the link usable again after creating the user has failed. */
  release(): void {
    this.#isClaimed = false
  }
}

/** Whether this node founded the cluster, and guest is still the only administrator. */
export function needsAdministrator({ metadata }: AppControl, founder: NodeId): boolean {
  const [oldest] = [...metadata.allMembers()]
  const administrators = [...metadata.users()].filter(({ tags }) => tags.includes('administrator'))
  return oldest?.id === founder && administrators.every(({ name }) => name === GUEST)
}
