/** The sites and the episodes of one seed of the standby workload. */
import type { PartitionHandling } from '@warren/cluster'
import type { MemberRole } from '@warren/model'
import type { World } from '../../world/world.ts'

/** `standby` includes the link between the sites. */
export type FaultScope = 'none' | 'standby' | 'both'

/** The standby site is away or in trouble, while the primary site has no fault. */
export interface Outage {
  readonly kind: 'outage'
  readonly lastsDay: boolean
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
  /** Whether the old site returns only after a day. */
  readonly lastsDay: boolean
  /** A node that never returns. The operator removes it before or after the old site's return. */
  readonly lostNode?: { readonly site: 'old' | 'new'; readonly removal: 'before' | 'after' }
}

/** A node fails for good, and is removed. A `newPrimary` fails just after a switchover to its site. */
export interface Removal {
  readonly kind: 'removal'
  /** `logFiles`: a primary node stays a member, and only its message log is removed. */
  readonly node: 'primary' | 'standby' | 'newPrimary' | 'logFiles'
}

export type Episode = Outage | Switchover | Disaster | Removal

export interface StandbyPlan {
  /** The roles of the nodes of the site that is the primary at first, and of the other one. */
  readonly roles: readonly [readonly MemberRole[], readonly MemberRole[]]
  readonly partitionHandling: PartitionHandling
  /** One way. */
  readonly latencyMs: number
  /** Whether clients pass work through the queues. Otherwise there are only the loss probes, and nodes may be removed. */
  readonly hasWork: boolean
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

/** These keep their quorum without their ram node, or else without any one node. */
const REDUNDANT_SITES: typeof SITES = [
  ['disc', 'ram'],
  ['disc', 'disc', 'disc'],
  ['disc', 'disc', 'disc'],
]

export function drawStandbyPlan(world: World): StandbyPlan {
  const hasWork = world.chance(0.4)
  const episodes = drawEpisodes(world, hasWork)
  const shrinking = shrinkingSite(episodes)
  const drawSite = (site: number) => world.pick(site === shrinking ? REDUNDANT_SITES : SITES) ?? []
  const roles = [drawSite(0), drawSite(1)] as const
  // By default the nodes of a pair continue alone, which gives up guarantees that have nothing to do with the standby.
  const hasPair = shrinking !== undefined || roles.some((site) => site.filter((role) => role === 'disc').length === 2)
  return {
    roles,
    partitionHandling: { kind: hasPair || world.chance(0.3) ? 'pauseMinority' : 'auto' },
    latencyMs: world.pick([0, 5, 40]) ?? 0,
    hasWork,
    coversAllVhosts: shrinking !== undefined || world.chance(0.6),
    hasBacklog: world.chance(0.4),
    isStandbyDiskTight: world.chance(0.25),
    episodes,
  }
}

/** The position of the site that must continue with one node less. Only the first episode removes a node. */
function shrinkingSite([first]: readonly Episode[]): number | undefined {
  if (first?.kind === 'removal') return { primary: 0, newPrimary: 1, standby: undefined, logFiles: 0 }[first.node]
  return first?.kind === 'disaster' && first.lostNode !== undefined
    ? { old: 0, new: 1 }[first.lostNode.site]
    : undefined
}

function drawEpisodes(world: World, hasWork: boolean): readonly Episode[] {
  const scope = (): FaultScope => world.pick<FaultScope>(['none', 'standby', 'both', 'both']) ?? 'none'
  const outage = (): Outage => ({ kind: 'outage', lastsDay: world.chance(0.3) })
  const switchover = (): Switchover => ({ kind: 'switchover', faults: scope(), isCancelled: world.chance(0.2) })
  const disaster = (): Disaster => ({
    kind: 'disaster',
    faults: scope(),
    primary: world.chance(0.5) ? 'dead' : 'cutOff',
    link: world.chance(0.12) ? 'carriesSwitchover' : world.chance(0.7) ? 'failsInParts' : 'works',
    laterFaults: world.chance(0.6) ? 'none' : scope(),
    savedMessages: world.chance(0.8) ? 'republish' : 'discard',
    lastsDay: world.chance(0.25),
  })
  const removal = (node: Removal['node']) => (): Removal => ({ kind: 'removal', node })
  const lastingDisaster = (): Disaster => ({
    ...disaster(),
    faults: 'none',
    primary: 'dead',
    link: 'works',
    laterFaults: 'none',
    lostNode: { site: world.chance(0.5) ? 'old' : 'new', removal: world.chance(0.5) ? 'before' : 'after' },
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
  const storiesWithRemovals = [
    [removal('primary')],
    [removal('logFiles')],
    [removal('primary'), disaster],
    [removal('primary'), switchover],
    [removal('standby'), disaster],
    [removal('newPrimary')],
    [removal('newPrimary')],
    [lastingDisaster],
    [lastingDisaster],
    [lastingDisaster],
  ]
  return (world.pick<readonly (() => Episode)[]>(hasWork ? stories : [...stories, ...storiesWithRemovals]) ?? []).map(
    (draw) => draw(),
  )
}
