/** Which site was the primary when, and when it had faults. The checks apply each promise exactly where it is made. */
import { present, type VhostName } from '@warren/kernel'
import type { Metadata, SiteChange, SitesRecord } from '@warren/model'
import type { World } from '../../world/world.ts'

/** The time for which one site is the primary. After a promotion, the tenure of the old site may continue for a while. */
export interface Tenure {
  readonly number: number
  readonly site: string
  readonly parent: Tenure | undefined
  /** Undefined for the first tenure, and for one that a switchover began. */
  readonly promotion: Promotion | undefined
}

export interface Promotion {
  /** It has completed a switchover. The new site already had every message, and marks none as redelivered. */
  readonly completesSwitchover: boolean
  /** The true time that the reported lag stands for. Minus infinity if the first copy was not complete. */
  readonly copiedUntilMs: number
  /** The vhosts that the standby site copied. Undefined means all. */
  readonly vhosts: readonly VhostName[] | undefined
  /** The time of the operator's command to republish the messages that only the old site had. */
  republishedAtMs: number | undefined
}

/** The time and place at which a client learned something. */
export interface Moment {
  readonly tenure: Tenure
  readonly atMs: number
}

/** A set of periods of time, of which the last may be open. */
class Periods {
  readonly #periods: { readonly fromMs: number; toMs: number }[] = []

  get isOpen(): boolean {
    return this.#periods.at(-1)?.toMs === Number.POSITIVE_INFINITY
  }

  open(nowMs: number): void {
    if (!this.isOpen) this.#periods.push({ fromMs: nowMs, toMs: Number.POSITIVE_INFINITY })
  }

  close(nowMs: number): void {
    const last = this.#periods.at(-1)
    if (last !== undefined && this.isOpen) last.toMs = nowMs
  }

  overlaps(fromMs: number, toMs: number): boolean {
    return this.#periods.some((period) => period.fromMs <= toMs && period.toMs >= fromMs)
  }
}

export class SiteHistory {
  /** From a fault in the primary site until that site has recovered. */
  readonly failures = new Periods()
  /** From the pause of a switchover, or from a promotion, until the primary site has all its replicas and votes. */
  readonly transitions = new Periods()
  /** When a fault last began or ended in either site, or on the link. */
  lastFaultMs = Number.NEGATIVE_INFINITY
  current: Tenure
  /** Called when a node first applies a change of the primary site. */
  onTenure: (tenure: Tenure, metadata: Metadata) => void = () => {}
  /** Returns the lag that the operator was shown in the tenure that ends, as in `Promotion`. */
  takeReportedLag: () => number = () => Number.NEGATIVE_INFINITY
  readonly #world: World
  /** By `keyOf`. */
  readonly #tenures = new Map<string, Tenure>()
  #promotions = 0

  constructor(world: World, firstSite: string) {
    this.#world = world
    this.current = { number: 0, site: firstSite, parent: undefined, promotion: undefined }
    this.#tenures.set(keyOf(undefined), this.current)
  }

  /** The tenure that a node's metadata shows. Must be called with each state that a node applies. */
  tenureOf(metadata: Metadata): Tenure {
    const { sites } = metadata
    const key = keyOf(sites.lastChange)
    const known = this.#tenures.get(key)
    if (known !== undefined) return known

    // The old site can finish a switchover of which the promoted site never learned.
    const isObsolete = sites.promotions < this.#promotions
    if (isObsolete) return { ...present(this.current.parent, 'a promotion has ended a tenure'), site: sites.primary }

    this.#promotions = sites.promotions
    const promotion = this.#promotionOf(sites, this.takeReportedLag())
    const tenure = { number: this.#tenures.size, site: sites.primary, parent: this.current, promotion }
    this.#world.note('tenure', tenure.number, tenure.site, promotion === undefined ? 'switchover' : { ...promotion })
    this.#tenures.set(key, tenure)
    this.current = tenure
    this.transitions.open(this.#world.nowMs)
    this.onTenure(tenure, metadata)
    return tenure
  }

  now(tenure: Tenure): Moment {
    return { tenure, atMs: this.#world.nowMs }
  }

  /** Whether the primary site had no fault and no change of role between the two times. */
  isSteady(fromMs: number, toMs: number): boolean {
    return !this.failures.overlaps(fromMs, toMs) && !this.transitions.overlaps(fromMs, toMs)
  }

  #promotionOf({ lastChange, vhosts }: SitesRecord, reportedMs: number): Promotion | undefined {
    if (lastChange?.isPromoted !== true) return undefined

    // A switchover has copied all vhosts completely, whatever the lag was.
    const copied = lastChange.isPlanned
      ? { copiedUntilMs: this.#world.nowMs, vhosts: undefined }
      : { copiedUntilMs: reportedMs, vhosts }
    return { completesSwitchover: lastChange.isPlanned, ...copied, republishedAtMs: undefined }
  }
}

/** A promotion that completes a switchover keeps its `begunAt`, but begins a tenure of its own in the same site. */
function keyOf(change: SiteChange | undefined): string {
  return `${change?.begunAt ?? 0} ${change?.isPromoted ?? false}`
}

/** The promotions after `earlier`, up to the one that began `later`. */
export function promotionsBetween(earlier: Tenure, later: Tenure): readonly Promotion[] {
  const promotions: Promotion[] = []
  for (let at: Tenure | undefined = later; at !== undefined && at.number > earlier.number; at = at.parent)
    if (at.promotion !== undefined) promotions.push(at.promotion)
  return promotions
}

export function covers({ vhosts }: Promotion, vhost: VhostName): boolean {
  return vhosts?.includes(vhost) ?? true
}

/** Whether a change in `vhost` that was complete at `moment` must still be in effect in `tenure`. */
export function holdsIn(tenure: Tenure, moment: Moment, vhost: VhostName): boolean {
  if (moment.tenure.number > tenure.number) return false
  const wasCopied = (promotion: Promotion): boolean => moment.atMs < promotion.copiedUntilMs && covers(promotion, vhost)
  return promotionsBetween(moment.tenure, tenure).every(wasCopied)
}
