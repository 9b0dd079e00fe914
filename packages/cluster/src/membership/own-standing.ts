/** Tracks this node's status in the cluster: caught up, announced, or declared down or removed while it still runs. */
import type { Log } from '@warren/kernel'
import { DEFAULT_SITE, isMemberLive, type Metadata } from '@warren/model'
import type { LocalMember } from '../interfaces/metadata-access.ts'
import { subscribe, type Unsubscribe } from '../interfaces/subscription.ts'

interface OwnStandingOptions {
  readonly self: LocalMember
  readonly metadata: () => Metadata
  readonly log: Log
}

export class OwnStanding {
  readonly #options: OwnStandingOptions
  readonly #listeners = new Set<(reason: DeclaredDown) => void>()
  /** `declaredDown` is final: the node continues only as a new incarnation. A node that may return stays `announced`. */
  #state: 'catchingUp' | 'caughtUp' | 'announced' | 'declaredDown' = 'catchingUp'
  #isStandby = false
  /** Identifies the last change of the primary site before the node caught up. */
  #siteChangedAt: number | undefined = undefined
  #isRemoved = false
  #isStopping = false

  constructor(options: OwnStandingOptions) {
    this.#options = options
  }

  /** Whether the node has caught up and has not been declared down since. */
  get isStarted(): boolean {
    return this.#state === 'caughtUp' || this.#state === 'announced'
  }

  /** Whether the node has announced itself and has not been declared down since. */
  get isAnnounced(): boolean {
    return this.#state === 'announced'
  }

  /** Whether the node was a standby member when it caught up. Such a node is never announced. */
  get isStandby(): boolean {
    return this.#isStandby
  }

  /** Whether the node is no longer a member of its lineage, so that it need not announce its stop. */
  get isRemoved(): boolean {
    return this.#isRemoved
  }

  caughtUp(): void {
    if (this.#state !== 'catchingUp') return
    const { self, log } = this.#options
    const metadata = this.#options.metadata()
    const record = metadata.member(self.id)
    this.#state = 'caughtUp'
    this.#isStandby = record?.isStandby === true
    this.#siteChangedAt = metadata.sites.lastChange?.begunAt

    const configured = self.site ?? DEFAULT_SITE
    if (record === undefined || record.site === configured) return
    log.warn('cluster_site ignored: a node stays in the site in which it joined the cluster', {
      configured,
      site: record.site,
      help: 'to move the node to another site, reset it and join the cluster again',
    })
  }

  announced(): void {
    if (this.#state !== 'declaredDown') this.#state = 'announced'
  }

  /** Called when the node abandons its lineage. */
  leaves(): void {
    this.#isRemoved = true
  }

  /** Suppresses further notifications, because a stopping node expects to be declared down. */
  stop(): void {
    this.#isStopping = true
  }

  onDeclaredDown(listener: (reason: DeclaredDown) => void): Unsubscribe {
    return subscribe(this.#listeners, listener)
  }

  membersChanged(): void {
    const { id, incarnation } = this.#options.self
    const metadata = this.#options.metadata()
    const record = metadata.member(id)
    // LEARNER-5. A snapshot can skip two changes, after which the role is the same but every queue has moved.
    const hasSiteChanged = metadata.sites.lastChange?.begunAt !== this.#siteChangedAt
    const command = metadata.unfinished?.command
    // A member is down during its own removal, which is no failure.
    const isBeingRemoved = command?.kind === 'removeMember' && command.id === id
    if (record === undefined || isBeingRemoved) this.declareDown('removed')
    else if (hasSiteChanged) this.declareDown('siteChanged')
    else if (this.#isStandby && record.incarnation > incarnation)
      this.declareDown('down') // The metadata has a later incarnation, so this data directory is an older copy.
    else if (this.isAnnounced && !(isMemberLive(record) && record.incarnation === incarnation)) this.declareDown('down')
  }

  declareDown(reason: DeclaredDown): void {
    if (!this.isStarted || this.#isStopping) return
    this.#state = 'declaredDown'
    this.#isRemoved = reason === 'removed' || reason === 'nameTaken' || reason === 'diverged'
    const { incarnation } = this.#options.self
    if (reason !== 'siteChanged') this.#options.log.error('this node was declared down', { reason, incarnation })
    for (const listener of this.#listeners) listener(reason)
  }
}

/**
 * `down`: the node was unreachable for too long. `removed`: it is no longer a member. `siteChanged`: another site has
 * become the primary one, so the node must restart in its new role. `diverged`: see DIVERGENCE-4. `nameTaken`: the
 * winning side of a partition has another member of its name.
 */
export type DeclaredDown = 'down' | 'removed' | 'nameTaken' | 'siteChanged' | 'diverged'
