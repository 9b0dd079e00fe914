/** The sites and the episodes of one seed of the standby workload. */
import type { PartitionHandling } from '@warren/cluster'
import type { MemberRole } from '@warren/model'
import type { World } from '../../world/world.ts'

/** `standby` includes the link between the sites. */
export type FaultScope = 'none' | 'standby' | 'both'

/** The standby site is away or in trouble, while the primary site has no fault. */
export interface Outage {
  readonly kind: 'outage'
}

export interface Switchover {
  readonly kind: 'switchover'
  readonly faults: FaultScope
  /** Whether the operator tries to cancel it at a random time. */
  readonly isCancelled: boolean
}

export interface Disaster {
  readonly kind: 'disaster'
  /** The faults before the disaster. */
  readonly faults: FaultScope
  /** A site that is only cut off keeps confirming messages. */
  readonly primary: 'dead' | 'cutOff'
  /** How the link behaves before the disaster. If it fails in parts, some queues are copied for longer than others. */
  readonly link: 'works' | 'failsInParts' | 'carriesSwitchover'
  /** The faults from the promotion until the old site's messages are republished. */
  readonly laterFaults: FaultScope
  readonly savedMessages: 'republish' | 'discard'
}

export type Episode = Outage | Switchover | Disaster

export interface StandbyPlan {
  /** The roles of the nodes of the site that is the primary at first, and of the other one. */
  readonly roles: readonly [readonly MemberRole[], readonly MemberRole[]]
  readonly partitionHandling: PartitionHandling
  /** One way. */
  readonly latencyMs: number
  readonly coversAllVhosts: boolean
  /** Whether the queues have a backlog when the standby site joins. The first episode then meets the first copy. */
  readonly hasBacklog: boolean
  /** Whether the standby members have no disk space to spare for settled messages. */
  readonly isStandbyDiskTight: boolean
  readonly episodes: readonly Episode[]
}

const SITES: readonly (readonly MemberRole[])[] = [
  ['disc'],
  ['disc'],
  ['disc', 'disc'],
  ['disc'],
  ['disc', 'disc'],
  ['disc', 'ram'],
  ['disc', 'disc', 'disc'],
  ['disc', 'disc', 'disc'],
  ['disc', 'disc', 'ram'],
]

export function drawStandbyPlan(world: World): StandbyPlan {
  const roles = [world.pick(SITES) ?? [], world.pick(SITES) ?? []] as const
  // By default the nodes of a pair continue alone, which gives up guarantees that have nothing to do with the standby.
  const hasPair = roles.some((site) => site.filter((role) => role === 'disc').length === 2)
  return {
    roles,
    partitionHandling: { kind: hasPair || world.chance(0.3) ? 'pauseMinority' : 'auto' },
    latencyMs: world.pick([0, 5, 40]) ?? 0,
    coversAllVhosts: world.chance(0.6),
    hasBacklog: world.chance(0.4),
    isStandbyDiskTight: world.chance(0.25),
    episodes: drawEpisodes(world),
  }
}

function drawEpisodes(world: World): readonly Episode[] {
  const scope = (): FaultScope => world.pick<FaultScope>(['none', 'standby', 'both', 'both']) ?? 'none'
  const outage = (): Outage => ({ kind: 'outage' })
  const switchover = (): Switchover => ({ kind: 'switchover', faults: scope(), isCancelled: world.chance(0.2) })
  const disaster = (): Disaster => ({
    kind: 'disaster',
    faults: scope(),
    primary: world.chance(0.5) ? 'dead' : 'cutOff',
    link: world.chance(0.12) ? 'carriesSwitchover' : world.chance(0.7) ? 'failsInParts' : 'works',
    laterFaults: world.chance(0.6) ? 'none' : scope(),
    savedMessages: world.chance(0.8) ? 'republish' : 'discard',
  })

  const stories = [
    [disaster],
    [disaster],
    [outage, disaster],
    [disaster, switchover],
    [switchover, disaster],
    [disaster, disaster],
    [disaster],
    [outage],
    [switchover],
    [disaster],
    [disaster],
    [outage],
    [switchover],
    [switchover],
    [switchover, switchover],
  ]
  return (world.pick(stories) ?? []).map((draw) => draw())
}
